import type { Address } from './address.ts'
import type { CborValue } from './canonical/cbor-value.ts'
import type { Instruction, Stamp } from './instruction.ts'

/** A reference to a guard or action by name, with optional constant parameters. */
export type NamedRef =
  | string
  | { readonly type: string; readonly params?: Readonly<Record<string, CborValue>> }

export interface TransitionConfig {
  readonly target?: string | readonly string[]
  readonly guard?: NamedRef
  readonly actions?: NamedRef | readonly NamedRef[]
  readonly reenter?: boolean
  readonly description?: string
}

type Transitions = string | TransitionConfig | readonly TransitionConfig[]

/**
 * A state of a statechart. This is the plain-data subset of XState's machine config: no functions, invokes or history.
 */
export interface StateConfig {
  readonly type?: 'parallel' | 'final'
  readonly initial?: string
  readonly states?: Readonly<Record<string, StateConfig>>
  readonly on?: Readonly<Record<string, Transitions>>
  readonly after?: Readonly<Record<string, Transitions>>
  readonly always?: Transitions
  readonly entry?: NamedRef | readonly NamedRef[]
  readonly exit?: NamedRef | readonly NamedRef[]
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
type Instruct<Context> = (
  context: Context,
  event: never,
  params: never,
) => Instruction | readonly Instruction[]

/**
 * A statechart as data, with its named guards, context updates and instructions. It is pure: the same context and
 * event produce the same result. Never edit a statechart once a journal may contain actors created from it. Add a new
 * `version` instead.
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
  readonly instructions: Readonly<Record<string, Instruct<Context>>>
  /** Named delays of `after`, in milliseconds of journal time. */
  readonly delays?: Readonly<Record<string, (context: Context) => number>>
  /** Number of stopped actors of this kind that stay readable. Older ones remain only in the journal. Defaults to 0. */
  readonly retain?: number
}

/** A statechart with its context type erased. The registry passes it only its own contexts. */
export type AnyStatechart = Statechart<never>

/** Type-checks a statechart and erases its context type, so that the registry can store all kinds together. */
export function defineStatechart<Context>(chart: Statechart<Context>): AnyStatechart {
  return chart as unknown as AnyStatechart
}
