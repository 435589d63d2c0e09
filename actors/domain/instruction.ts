import type { Address } from './address.ts'
import type { CborValue } from './canonical/cbor-value.ts'
import type { ErrorCode } from './errors/index.ts'
import type { OutputType } from './output-type.ts'

/** A plain-data message to an actor: a fact (`ROLLOUT_SETTLED`) or a command (`PAUSE`). */
export interface ActorEvent {
  readonly type: string
  readonly [field: string]: CborValue | undefined
}

/** The sequence number and times of a record. */
export interface RecordTime {
  readonly seq: number
  /** Journal time, which advances only while a leader is running. */
  readonly timeMs: number
  /** The leader's wall clock, for calendars and display. */
  readonly wallMs: number
}

/** The record that is being folded. It is an actor's only clock. */
export interface Stamp extends RecordTime {
  /** The record's fold version, for actors that outlive upgrades. */
  readonly fold: number
}

/** The error returned to the sender of an input. */
export interface InputRefusal {
  readonly code: ErrorCode
  readonly message: string
  readonly details?: Readonly<Record<string, CborValue>>
}

/** The work that actors request from the leader. Each kind has a `StepExecutor`. */
export type EffectKind =
  | 'bulletin'
  | 'calendar'
  | 'census'
  | 'silence'
  | 'check'
  | 'cohort'
  | 'compile'
  | 'hidden-keys'
  | 'restart-keys'
  | 'notice'
  | 'replan'
  | 'upstream-trouble'
  | 'webhook'

/**
 * A statechart's request to the kernel, and its only output. The kernel executes instructions while it folds the
 * input. The exception is `effect`, which enters the outbox and runs after the record is durable.
 */
export type Instruction =
  | { readonly do: 'tell'; readonly to: Address; readonly event: ActorEvent }
  /** `chart` selects the statechart and version. It defaults to the newest for the address's kind. */
  | { readonly do: 'spawn'; readonly address: Address; readonly input: CborValue; readonly chart?: string }
  | { readonly do: 'stop'; readonly address: Address }
  /** Removes every actor under a prefix (`sub/payments/`) without notifying them. */
  | { readonly do: 'stop-below'; readonly prefix: string }
  | { readonly do: 'reply'; readonly body: CborValue }
  | { readonly do: 'refuse'; readonly refusal: InputRefusal }
  | { readonly do: 'emit'; readonly event: string; readonly data: Readonly<Record<string, CborValue>> }
  | { readonly do: 'effect'; readonly key: string; readonly kind: EffectKind; readonly data: CborValue }
  /** Runs a system command on the state at this moment, for a result that depends on other actors. */
  | { readonly do: 'call'; readonly route: 'record-verdict'; readonly body: CborValue }
  | { readonly do: 'effect-done'; readonly key: string }
  /** Consumes a due timer and delivers its event to the actor. Only the kernel's own command issues this. */
  | { readonly do: 'fire'; readonly address: Address; readonly timer: string }
  /** Postpones the timers of every actor under a prefix by the time elapsed since `sinceMs`. */
  | { readonly do: 'postpone'; readonly prefix: string; readonly sinceMs: number }

/** The events that each actor kind receives. An actor adds its kind with `declare module`. See `README.md`. */
export interface Events {}

/** The input that each actor kind is spawned with. An actor adds its kind as it does for `Events`. */
export interface Inputs {}

/** An address of unknown kind, such as a plain `Address`, accepts any event and any input. */
export type EventOf<Kind extends string> = Kind extends keyof Events ? Events[Kind] : ActorEvent
export type InputOf<Kind extends string> = Kind extends keyof Inputs ? Inputs[Kind] : CborValue

/** With `expectsReply`, the kernel refuses the input if the actor does not handle the event. */
export function send<Kind extends string>(
  to: Address<Kind>,
  event: NoInfer<EventOf<Kind>> & { readonly expectsReply?: boolean },
): Instruction {
  return { do: 'tell', to, event: event as ActorEvent }
}

export function spawn<Kind extends string>(
  address: Address<Kind>,
  input: NoInfer<InputOf<Kind>>,
  chart?: string,
): Instruction {
  const instruction = { do: 'spawn', address, input: input as CborValue } as const
  return chart === undefined ? instruction : { ...instruction, chart }
}

export function emit(event: OutputType, data: Readonly<Record<string, CborValue>>): Instruction {
  return { do: 'emit', event, data }
}
