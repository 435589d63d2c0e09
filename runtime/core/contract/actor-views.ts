import type { Address } from '../../../actors/vocabulary/address.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Json } from '../../journal/json-of.ts'

export interface ActorView {
  readonly address: Address
  readonly kind: string
  /** For display: `rolling.paused`, `lifecycle.operating + liveness.alive`. */
  readonly state: string
  /** The statechart and version that it was spawned with: `job@1`. */
  readonly machine: string
  /** True if the actor has finished but is still readable. */
  readonly ended: boolean
  /** The number of armed journaled timers. */
  readonly timers: number
  /** The sequence number of the record that last changed it. */
  readonly changedSeq: number
}

export interface TimerView {
  readonly id: string
  /** The due time, in milliseconds of journal time. */
  readonly dueMs: number
  readonly event: string
}

/** An actor with its full context. Digests of secrets are redacted. */
export interface ActorDetailView extends Omit<ActorView, 'timers'> {
  /** The statechart's state value: a name, or nested names. */
  readonly value: Json
  readonly context: Json
  readonly timers: readonly TimerView[]
}

/** An actor at one journal position, with its statechart. */
export interface ActorAtView extends ActorDetailView {
  /** `TIMELINE-SEQ` of the state it was read from. */
  readonly index: string
  /** The statechart as data, for drawing. */
  readonly chart: CborValue
}
