import type { Address } from '../../actors/vocabulary/address.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { Counts } from '../../actors/vocabulary/counts.ts'
import type { Revision } from '../../actors/vocabulary/revision.ts'

/** What a policy decides on: its options, the latest counters, and what it asked for. */
export interface PolicyContext {
  readonly group: string
  readonly revision: Revision
  /** The upgrade of an offer that carries out its intents; left out where that is the rollout of `group`. */
  readonly steers?: Address
  /** Options with every default filled in; durations as written. */
  readonly options: Readonly<Record<string, CborValue>>
  readonly counts: Counts
  /**
   * The same of those nodes alone where programs read the group: they decide, wherever there is one. Left out in
   * rollouts of fold versions below 6.
   */
  readonly programs?: Counts
  /** Offers that the rollout has seen, those of earlier policies included; left out before the first. */
  readonly offers?: number
  /** Offers of this policy so far: the wave that it is in. */
  readonly wave?: number
  /** How far those have come that were offered the candidate; null until the nodes of a new offer are chosen. */
  readonly offered?: Counts | null
  readonly offeredPrograms?: Counts
  /** How far the nodes had come at the last `listen`, as `stepsOf` counts; left out before the first. */
  readonly heard?: number | undefined
  /** The reason of the last `pause`, until `resume`. */
  readonly pauseReason?: string | undefined
  readonly verdict?: ChecksVerdict | null | undefined
  /** What each check found, as people read it. */
  readonly findings?: readonly string[] | undefined
  readonly calendar?: CalendarAnswer | null | undefined
}

/** `unknown`: there was nothing to judge. That is not healthy. */
export type ChecksVerdict = 'passed' | 'failed' | 'inconclusive' | 'unknown'

export interface CalendarAnswer {
  readonly open: boolean
  /** How long until it is worth asking again. */
  readonly waitMs: number
  /** Why it is closed. */
  readonly reason: string | null
}

export interface Facts {
  readonly type: 'FACTS'
  readonly counts: Counts
  readonly programs?: Counts
  /** Of the nodes that were offered it, and after which offer. */
  readonly offered?: { readonly offer: number; readonly counts: Counts; readonly programs?: Counts }
}

/** What reaches a policy. Admins' controls carry `expectsReply`: a state that does not take one refuses it by name. */
export type PolicyEvent =
  | Facts
  | { readonly type: 'CHECKED'; readonly verdict: ChecksVerdict; readonly findings: readonly string[] }
  | ({ readonly type: 'CALENDAR' } & CalendarAnswer)
  | { readonly type: 'PAUSE' }
  | { readonly type: 'RESUME' }
  | { readonly type: 'PROMOTE' }
  | { readonly type: 'ABORT' }
