import type { policyGuards } from '../vocabulary/guards.ts'
import type { policyIntents } from '../vocabulary/intents.ts'
import type { POLICY_EVENTS } from './check-machine.ts'

/** The vocabulary as types. They follow from its tables, so a new guard or action is completed without more ado. */

type Operator = 'and' | 'or' | 'not'

/** A name of a table, with the parameters that its function takes. */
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

/** Every state below one, by its path from there. */
type Paths<State> =
  string extends Names<State>
    ? string
    : { [Name in Names<State>]: Name | `${Name}.${Paths<Inner<State>[Name]>}` }[Names<State>]

/** The targets that begin with the id of a state below this one. */
type ByInnerId<State> =
  string extends Names<State>
    ? `#${string}`
    : { [Name in Names<State>]: ById<Inner<State>[Name]> }[Names<State>]
type ById<State> =
  | (State extends { readonly id: infer Id extends string } ? `#${Id}` | `#${Id}.${Paths<State>}` : never)
  | ByInnerId<State>

type IdOfRoot<Machine> = Machine extends { readonly id: infer Id extends string } ? Id : '(machine)'

/** `Beside` are the paths of its siblings, `Anywhere` the targets with an id, `Option` the names in `with`. */
interface TypedState<
  State,
  Beside,
  Anywhere,
  Option extends string,
  Target = Beside | Anywhere | `.${Paths<State>}`,
> {
  readonly id?: string
  /** What it waits for: people read it as the reason of a wait. */
  readonly description?: string
  readonly type?: 'final' | 'parallel'
  readonly initial?: Names<State>
  readonly states?: {
    readonly [Name in keyof Inner<State>]: TypedState<Inner<State>[Name], Paths<State>, Anywhere, Option>
  }
  readonly entry?: Actions
  readonly exit?: Actions
  /** The first that may be taken is taken at once. */
  readonly always?: Transitions<Target>
  readonly on?: { readonly [Event in EventName]?: Transitions<Target> }
  /** By a duration, a number of milliseconds, or the name of an option that holds a duration. */
  readonly after?: {
    readonly [Delay in Duration | number | Option | 'calendar' | 'bakeTimeout']?: Transitions<Target>
  }
  readonly tags?: string | readonly string[]
  readonly meta?: unknown
}

/** What a machine with the states and ids of `Machine` may say: names of the vocabulary, and targets that exist. */
export type TypedMachine<Machine, Option extends string> = TypedState<
  Machine,
  never,
  `#${IdOfRoot<Machine>}.${Paths<Machine>}` | ByInnerId<Machine>,
  Option
>
