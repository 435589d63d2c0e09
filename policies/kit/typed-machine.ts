import type { policyGuards } from '../vocabulary/guards.ts'
import type { policyIntents } from '../vocabulary/intents.ts'
import type { POLICY_EVENTS } from './check-machine.ts'

/** The vocabulary as types. They derive from its tables, so editors complete a new guard or action automatically. */

type Operator = 'and' | 'or' | 'not'

/** A name in a table, with the parameters of its function. */
type Reference<Table> = {
  [Name in keyof Table]: Table[Name] extends (...given: infer Given) => unknown
    ? Given extends [unknown, unknown, infer Params]
      ? { readonly type: Name; readonly params: Params }
      : Name | { readonly type: Name }
    : never
}[keyof Table]

export type Guard =
  | Reference<Omit<typeof policyGuards, Operator>>
  | { readonly and: readonly Guard[] }
  | { readonly or: readonly Guard[] }
  | { readonly not: Guard }

export type Action = Reference<typeof policyIntents> | 'forget' | 'mark-progress' | 'listen' | 'observe'

export type EventName = (typeof POLICY_EVENTS)[number]

type Actions = Action | readonly Action[]
type Duration =
  | `${number}${string}${'ms' | 's' | 'm' | 'h' | 'd'}`
  | `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`

interface Transition<Target> {
  readonly target?: Target
  readonly guard?: Guard
  readonly actions?: Actions
  readonly reenter?: boolean
  readonly description?: string
  readonly meta?: unknown
}

type Transitions<Target> = Target | Transition<Target> | readonly Transition<Target>[]

type Inner<State> = State extends { readonly states: infer States } ? States : unknown
type Names<State> = keyof Inner<State> & string

/** The relative paths of all descendants of a state. */
type Paths<State> =
  string extends Names<State>
    ? string
    : { [Name in Names<State>]: Name | `${Name}.${Paths<Inner<State>[Name]>}` }[Names<State>]

/** The targets that start with the ID of a descendant. */
type ByInnerId<State> =
  string extends Names<State>
    ? `#${string}`
    : { [Name in Names<State>]: ById<Inner<State>[Name]> }[Names<State>]
type ById<State> =
  | (State extends { readonly id: infer Id extends string } ? `#${Id}` | `#${Id}.${Paths<State>}` : never)
  | ByInnerId<State>

type IdOfRoot<Machine> = Machine extends { readonly id: infer Id extends string } ? Id : '(machine)'

/** `Siblings` are the sibling paths, `Anywhere` the targets with an ID, and `Option` the names in `with`. */
interface TypedState<
  State,
  Siblings,
  Anywhere,
  Option extends string,
  Target = Siblings | Anywhere | `.${Paths<State>}`,
> {
  readonly id?: string
  /** What the state waits for. Users see this text as the reason for the wait. */
  readonly description?: string
  readonly type?: 'final' | 'parallel'
  readonly initial?: Names<State>
  readonly states?: {
    readonly [Name in keyof Inner<State>]: TypedState<Inner<State>[Name], Paths<State>, Anywhere, Option>
  }
  readonly entry?: Actions
  readonly exit?: Actions
  /** Eventless transitions. The first one whose guard passes runs immediately. */
  readonly always?: Transitions<Target>
  readonly on?: { readonly [Event in EventName]?: Transitions<Target> }
  /** Each key is a duration, a number of milliseconds, or the name of a duration option. */
  readonly after?: {
    readonly [Delay in Duration | number | Option | 'calendar' | 'bakeTimeout']?: Transitions<Target>
  }
  readonly tags?: string | readonly string[]
  readonly meta?: unknown
}

/** Restricts a config with the states and IDs of `Machine` to vocabulary names and existing targets. */
export type TypedMachine<Machine, Option extends string> = TypedState<
  Machine,
  never,
  `#${IdOfRoot<Machine>}.${Paths<Machine>}` | ByInnerId<Machine>,
  Option
>
