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

export interface TransitionConfig<Names extends ConfigNames = ConfigNames, Target = string> {
  readonly target?: Target | readonly Target[]
  readonly guard?: NamedRef<Names['guard']>
  readonly actions?: Actions<Names>
  readonly reenter?: boolean
  /** Diagrams prefer this transition for their normal path. It has no effect on behaviour. */
  readonly meta?: { readonly isNormal: true }
  readonly description?: string
}

export type Transitions<Names extends ConfigNames = ConfigNames, Target = string> =
  | Target
  | TransitionConfig<Names, Target>
  | readonly TransitionConfig<Names, Target>[]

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
  /** The fold version of the current record. */
  readonly fold: number
  readonly context: Context
  update(fields: Partial<Context>): void
  /** Runs the statechart on an event. If `accepts` refuses the instructions, discards the step and returns false. */
  deliver(event: ActorEvent, accepts?: (instructions: readonly Instruction[]) => boolean): boolean
  /** Returns the instructions that an event would cause. */
  preview(event: ActorEvent): readonly Instruction[]
  /** Returns whether an active state has a transition for this event type, whatever its guard. */
  listensTo(type: string): boolean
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
  /** Such an actor displaces no other: the last `retain` of the others also stay. */
  readonly isMinor?: (context: Context) => boolean
  /** Receives each event in place of the config. It enforces rules on a config that users write. */
  readonly intercept?: (actor: StepControl<Context>, event: ActorEvent) => void
}

/** A statechart with its context type erased. The registry passes it only its own contexts. */
export type AnyStatechart = Statechart<never>

/** A statechart whose type lists the paths of its states. `statePath` does not exist at run time. */
export type StatechartWith<Path extends string> = AnyStatechart & { readonly statePath?: Path }

/** The type of a field, or a type without keys if the field is absent. */
type Field<State, Key extends string> = Key extends keyof State ? State[Key] : unknown

/** The paths of the states below a state, such as `rolling` and `rolling.paused`. */
type PathsBelow<State> = State extends { readonly states: infer Children }
  ? { [Name in keyof Children & string]: Name | `${Name}.${PathsBelow<Children[Name]>}` }[keyof Children &
      string]
  : never

/** The fields of the event that a guard or action declares. It declares none if its event has no type annotation. */
type FieldsRead<Fn> = Fn extends (context: never, event: infer Event, params: never) => unknown
  ? [Event] extends [never]
    ? unknown
    : Omit<Event, 'type'> & Stamped
  : never

/** The names of the functions that find all their fields in an event. */
type Accepting<Functions, Event> = {
  [Name in keyof Functions & string]: [Event] extends [FieldsRead<Functions[Name]>] ? Name : never
}[keyof Functions & string]

/** The parts of a statechart that its config refers to. */
interface Parts {
  readonly event: { readonly type: string }
  readonly guards: object
  readonly updates: object
  readonly instructions: object
  readonly delay: string
}

/** The guards and actions that can handle an event. */
interface NamesFor<Chart extends Parts, Event> extends ConfigNames {
  readonly guard: Accepting<Chart['guards'], Event>
  readonly action: Accepting<Chart['updates'], Event> | Accepting<Chart['instructions'], Event>
}

/** The events that can have this type. An actor of unknown kind has untyped events, which satisfy every function. */
type Received<Event extends Parts['event'], Type> = Event extends unknown
  ? string extends Event['type']
    ? never
    : Type extends Event['type']
      ? Event & Stamped
      : never
  : never

/**
 * The type that a state must have, given the keys that it was written with. A target is a sibling or a `.child`. Only
 * `on` determines the event, so the guards and actions in other places may require only its stamp.
 */
interface CheckedState<
  Chart extends Parts,
  State,
  Sibling,
  Target = Sibling | `.${PathsBelow<State>}`,
> extends Pick<StateConfig, 'type' | 'description'> {
  readonly initial?: keyof Field<State, 'states'>
  readonly states?: {
    readonly [Name in keyof Field<State, 'states'>]: CheckedState<
      Chart,
      Field<State, 'states'>[Name],
      PathsBelow<State>
    >
  }
  readonly on?: {
    readonly [Type in keyof Field<State, 'on'>]: Type extends Chart['event']['type']
      ? Transitions<NamesFor<Chart, Received<Chart['event'], Type>>, Target>
      : { readonly unknownEvent: Type }
  }
  readonly after?: Table<Chart['delay'], Transitions<NamesFor<Chart, Stamped>, Target>>
  readonly always?: Transitions<NamesFor<Chart, Stamped>, Target>
  readonly entry?: Actions<NamesFor<Chart, Stamped>>
  readonly exit?: Actions<NamesFor<Chart, Stamped>>
}

/** Infers `Written` from a value, and checks the value against `Expected`. An intersection would allow unknown keys. */
type InferThenCheck<Written, Expected> = [Written] extends [never] ? Written : NoInfer<Expected>

/**
 * Type-checks a statechart and erases its context type, so that the registry can store all kinds together. `kind`
 * selects the events and the input. The config may name only its own states, and the keys of `guards`, `updates`,
 * `instructions` and `delays`.
 *
 * It takes two calls, because TypeScript infers no type argument in a call that states one.
 */
export function defineStatechart<Context>() {
  return <
    Kind extends string,
    Config,
    Guards extends Statechart<Context>['guards'],
    Updates extends Statechart<Context>['updates'],
    Instructions extends Statechart<Context>['instructions'],
    Delay extends string = never,
  >(
    chart: Pick<Statechart<Context>, 'name' | 'sinceFold' | 'retain' | 'isMinor' | 'intercept'> & {
      readonly kind: Kind
      readonly initialContext: (input: NoInfer<InputOf<Kind>>, at: Stamp, self: Address) => Context
      readonly config: InferThenCheck<
        Config,
        CheckedState<
          {
            event: EventOf<Kind>
            guards: Guards
            updates: Updates
            instructions: Instructions
            delay: Delay
          },
          Config,
          never
        >
      >
      readonly guards: Guards
      readonly updates: Updates
      readonly instructions: Instructions
      readonly delays?: Readonly<Record<Delay, (context: Context) => number>>
    },
  ): StatechartWith<PathsBelow<Config>> => chart as unknown as AnyStatechart
}
