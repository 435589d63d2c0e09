import type { PolicyOptions } from '../../actors/domain/policy-options.ts'
import type { Address } from '../../actors/domain/address.ts'
import type { TroubleVerdict, WavePlan, WaveReach } from '../../actors/domain/cohort.ts'
import type { Counts } from '../../actors/domain/counts.ts'
import type { ActorEvent } from '../../actors/domain/instruction.ts'
import type { Losses } from '../../actors/domain/places.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import type { ComparisonNote, ComparisonRecord } from './comparison-record.ts'
import type { RequestRecord, RequestResult, WatchResult } from './request-record.ts'

/** The inputs of a policy's decisions: its options, the latest counts and the results of its requests. */
export interface PolicyContext {
  readonly group: string
  readonly revision: Revision
  /** The offer upgrade that executes the intents. Absent if the rollout of `group` does. */
  readonly steers?: Address<'upgrade'>
  /** Options with defaults applied. Durations stay as written. */
  readonly options: PolicyOptions
  readonly counts: Counts
  /**
   * The same counts, only for nodes on which processes read the group. If such nodes exist, these counts decide.
   * Absent before fold version 6.
   */
  readonly programs?: Counts
  /** Number of offers in this rollout, including those of earlier policies. Absent before the first. */
  readonly offers?: number
  /** Number of offers by this policy, which is its current wave. */
  readonly wave?: number
  /** The progress of the nodes that were offered the candidate. Null until a new offer's nodes are selected. */
  readonly offered?: Counts | null
  readonly offeredPrograms?: Counts
  /** The rollout's verdict on the nodes in trouble. Absent if the counts alone decide. */
  readonly trouble?: TroubleVerdict | undefined
  /** The value of `progressSteps` at the last `mark-progress`. Absent before the first. */
  readonly heard?: number | undefined
  /** The reason of the last `pause`, until `resume`. */
  readonly pauseReason?: string | undefined
  readonly verdict?: ChecksVerdict | null | undefined
  /** The human-readable result of each check. */
  readonly findings?: readonly string[] | undefined
  /** The record of the last check, if that was a `check-requests`. */
  readonly requestsSeq?: number | undefined
  /** When `check-requests` next runs the option `checks` too. */
  readonly checksDueMs?: number | undefined
  readonly requests?: RequestRecord
  readonly comparisons?: ComparisonRecord
  /** What the current wave's selection found. Only a policy with `skipEmptyWaves` receives it. */
  readonly reach?: WaveReach | undefined
  /** As in `RolloutContext`. */
  readonly mayRepeatWaves?: true
  /** The counts omit the nodes that cannot answer an urgent change. */
  readonly isUrgent?: true
  /** Set with `isUrgent`. It includes the omitted nodes, so that they do not shrink the share that may fail. */
  readonly groupSize?: number
  /** Set if the number of waves depends on the nodes. Null until a new offer's nodes are selected. */
  readonly plan?: Pick<WavePlan, 'kind' | 'next'> | null | undefined
  /** The number of waves before the first one that had a node. */
  readonly emptyFirstWaves?: number
  readonly calendar?: CalendarStatus | null | undefined
  /** Absent in a rollout without waves, and before fold version 20. */
  readonly losses?: Losses | undefined
  /** Set while the policy may not advance, because its wave lost nodes. */
  readonly gate?: ClosedGate | undefined
}

export interface ClosedGate {
  /** How long the gate stays closed after the wave is whole again, unless agents measure the bake. */
  readonly rebakeMs: number
  /** That time applies even if agents measure the bake. See `lateExits` in `Losses`. */
  readonly isOutliving?: true
  /** That time is running, and a minor loss does not restart it. */
  readonly isRebaking?: true | undefined
  /** The events on which the policy would have advanced, with at most one of each type. */
  readonly deferred: readonly ActorEvent[]
  /** The latest facts, if the policy would have advanced on them. */
  readonly facts?: ActorEvent | undefined
  /** The policy paused at its timeout while the gate was closed, so the gate may resume it. */
  readonly isTimedOut: boolean
  /** The gate has deferred an event at some time, which started its timeout. */
  readonly hasDeferred?: true
}

/** `unknown` means that there was no data to evaluate. It does not count as healthy. */
export type ChecksVerdict = 'passed' | 'failed' | 'inconclusive' | 'unknown'

export interface CalendarStatus {
  readonly open: boolean
  /** Time until the next calendar check. */
  readonly waitMs: number
  /** Why the calendar is closed. */
  readonly reason: string | null
}

export interface Facts {
  readonly type: 'FACTS'
  readonly counts: Counts
  readonly programs?: Counts
  /** The counts of the cohort, and the offer that they belong to. */
  readonly offered?: {
    readonly offer: number
    readonly counts: Counts
    readonly programs?: Counts
    readonly plan?: Pick<WavePlan, 'kind' | 'next'>
  }
  readonly losses?: Losses
  readonly trouble?: TroubleVerdict
  /** Nodes have just taken open places. */
  readonly isRefilled?: true
  readonly reach?: WaveReach
}

/**
 * The events that a policy receives. Admin controls carry `expectsReply`, and a state that does not handle one rejects
 * it by name.
 */
export type PolicyEvent =
  | Facts
  | {
      readonly type: 'CHECKED'
      readonly verdict: ChecksVerdict
      readonly findings: readonly string[]
      readonly requests?: RequestResult
      readonly comparisons?: readonly ComparisonNote[]
    }
  | ({ readonly type: 'CALENDAR' } & CalendarStatus)
  | { readonly type: 'PAUSE' }
  | { readonly type: 'RESUME' }
  | { readonly type: 'PROMOTE' }
  | { readonly type: 'ABORT' }

declare module '../../actors/domain/instruction.ts' {
  interface Events {
    readonly 'policy-run':
      | PolicyEvent
      | { readonly type: 'REQUESTS_WATCHED'; readonly result: WatchResult }
      | { readonly type: 'STALLED'; readonly isStalled: boolean }
  }
  interface Inputs {
    readonly 'policy-run': Pick<
      PolicyContext,
      | 'group'
      | 'revision'
      | 'steers'
      | 'options'
      | 'counts'
      | 'programs'
      | 'offers'
      | 'mayRepeatWaves'
      | 'isUrgent'
      | 'groupSize'
    >
  }
}
