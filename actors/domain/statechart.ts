import type { Address } from './address.ts'
import type { CborValue } from './canonical/cbor-value.ts'
import type { ActorEvent, EventOf, InputOf, Instruction, Stamp } from './instruction.ts'

/** The names that a config may use. By default, it may use any. */
export interface ConfigNames {
  readonly event: string
  readonly guard: string
  readonly action: string
  readonly delay: string
}

/** A reference to a guard or action by name, with optional constant parameters. */
export type NamedRef<Name extends string = string> =
  | Name
  | { readonly type: Name; readonly params?: Readonly<Record<string, CborValue>> }

type Actions<Names extends ConfigNames> = NamedRef<Names['action']> | readonly NamedRef<Names['action']>[]

export interface TransitionConfig<Names extends ConfigNames = ConfigNames> {
  readonly target?: string | readonly string[]
  readonly guard?: NamedRef<Names['guard']>
  readonly actions?: Actions<Names>
  readonly reenter?: boolean
  readonly description?: string
}

export type Transitions<Names extends ConfigNames = ConfigNames> =
  | string
  | TransitionConfig<Names>
  | readonly TransitionConfig<Names>[]

/** A table with some of the keys. The case without keys is separate, because the type `{}` accepts any object. */
type Table<Key extends string, Value> = [Key] extends [never]
  ? Readonly<Record<string, never>>
  : string extends Key
    ? Readonly<Record<string, Value>>
    : { readonly [Name in Key]?: Value }

/**
 * A state of a statechart. This is the plain-data subset of XState's machine config: no functions, invokes or history.
 */
export interface StateConfig<Names extends ConfigNames = ConfigNames> {
  readonly type?: 'parallel' | 'final'
  readonly initial?: string
  readonly states?: Readonly<Record<string, StateConfig<Names>>>
  readonly on?: Table<Names['event'], Transitions<Names>>
  readonly after?: Table<Names['delay'], Transitions<Names>>
  readonly always?: Transitions<Names>
  readonly entry?: Actions<Names>
  readonly exit?: Actions<Names>
  readonly description?: string
}

/** An event of one type as a statechart receives it, with the stamp of the current record. */
export type On<Event extends { readonly type: string }, Type extends Event['type']> = Extract<
  Event,
  { readonly type: Type }
> & { readonly at: Stamp }

/** Any event as a statechart receives it. */
export interface Stamped {
  readonly at: Stamp
}

// Each function declares its own event type. `never` lets those types differ within one table.
type Guard<Context> = (context: Context, event: never, params: never) => boolean
type Update<Context> = (context: Context, event: never, params: never) => Partial<Context>
type InstructionAction<Context> = (
  context: Context,
  event: never,
  params: never,
) => Instruction | readonly Instruction[]

/** An `after` of an active state. Its event has the ID as its type. */
export interface StateTimer {
  readonly id: string
  readonly delay: string
  readonly delayMs: number
}

/** An actor during one step, as its statechart's `intercept` sees it. */
export interface StepControl<Context> {
  readonly context: Context
  update(fields: Partial<Context>): void
  /** Runs the statechart on an event. If `accepts` refuses the instructions, discards the step and returns false. */
  deliver(event: ActorEvent, accepts?: (instructions: readonly Instruction[]) => boolean): boolean
  /** Returns the instructions that an event would cause. */
  preview(event: ActorEvent): readonly Instruction[]
  instruct(instruction: Instruction): void
  /** Starts or restarts a timer, whose event has the ID as its type. Null cancels it. */
  setTimer(id: string, delayMs: number | null): void
  stateTimers(): readonly StateTimer[]
}

/**
 * A statechart as data, with its named guards, context updates and instructions. It is pure: the same context and
 * event produce the same result. An edit must not change how stored records fold. Put new behaviour behind a fold
 * version or in a new `version`.
 */
export interface Statechart<Context> {
  /** The actor kind, as in its address. Policies use `policy-run`. */
  readonly kind: string
  /** `KIND@VERSION`, or `policy:NAME@VERSION` for a policy. */
  readonly name: string
  /** The first fold version that creates actors from this statechart. Defaults to 1. */
  readonly sinceFold?: number
  readonly config: StateConfig
  initialContext(input: CborValue, at: Stamp, self: Address): Context
  readonly guards: Readonly<Record<string, Guard<Context>>>
  readonly updates: Readonly<Record<string, Update<Context>>>
  readonly instructions: Readonly<Record<string, InstructionAction<Context>>>
  /** Named delays of `after`, in milliseconds of journal time. */
  readonly delays?: Readonly<Record<string, (context: Context) => number>>
  /** Number of stopped actors of this kind that stay readable. Older ones remain only in the journal. Defaults to 0. */
  readonly retain?: number
  /** Receives each event in place of the config. It enforces rules on a config that users write. */
  readonly intercept?: (actor: StepControl<Context>, event: ActorEvent) => void
}

/** A statechart with its context type erased. The registry passes it only its own contexts. */
export type AnyStatechart = Statechart<never>

/**
 * Type-checks a statechart and erases its types, so that the registry can store all kinds together. `kind` selects the
 * events and the input. The config may name only the keys of `guards`, `updates`, `instructions` and `delays`.
 *
 * It takes two calls, because TypeScript infers no type argument in a call that states one.
 */
export function defineStatechart<Context>() {
  return <
    Kind extends string,
    GuardName extends string,
    UpdateName extends string,
    InstructionName extends string,
    DelayName extends string = never,
  >(
    chart: Pick<Statechart<Context>, 'name' | 'sinceFold' | 'retain' | 'intercept'> & {
      readonly kind: Kind
      readonly initialContext: (input: NoInfer<InputOf<Kind>>, at: Stamp, self: Address) => Context
      readonly config: NoInfer<
        StateConfig<{
          event: EventOf<Kind>['type']
          guard: GuardName
          action: UpdateName | InstructionName
          delay: DelayName
        }>
      >
      readonly guards: Readonly<Record<GuardName, Guard<Context>>>
      readonly updates: Readonly<Record<UpdateName, Update<Context>>>
      readonly instructions: Readonly<Record<InstructionName, InstructionAction<Context>>>
      readonly delays?: Readonly<Record<DelayName, (context: Context) => number>>
    },
  ): AnyStatechart => chart as unknown as AnyStatechart
}
