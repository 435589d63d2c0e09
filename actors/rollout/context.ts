import type { Amount, CohortSelection, Cohort, ProcessTally, WaveRequest } from '../domain/cohort.ts'
import type { Digest } from '../domain/canonical/digest.ts'
import type { Counts, CountedNode } from '../domain/counts.ts'
import type { ResolvedPolicy } from '../domain/group-plan.ts'
import type { Excuse, ProcessFault } from '../domain/node-condition.ts'
import type { Departure, Losses, Place } from '../domain/places.ts'
import type { Revision } from '../domain/revision.ts'
import type { OutcomeCode } from '../domain/process-outcome.ts'

/** What a rollout knows about the members that went offline. */
export interface Roster {
  /** The records in which the rollout and its current wave began. */
  readonly startedSeq: number
  readonly waveSeq: number
  /** The members of the waves that have passed. */
  readonly passed: Cohort['members']
  readonly places: readonly Place[]
  readonly losses: Losses
  /** The rollout has lost a node at some time. */
  readonly hasLost: boolean
  /** Some node has finished a bake. */
  readonly hasBaked: boolean
  /** As in `CohortSelection`. */
  readonly awaited?: readonly string[] | undefined
  readonly awaitsAffected?: true | undefined
  readonly isDepleted?: true | undefined
  readonly followsLoss?: true
  /** A user resumed the rollout, so the losses of earlier rollouts do not hold it. */
  readonly isResumed?: true
}

/** How a mitigation judges its nodes (`mitigation.ts`). */
export interface Mitigation {
  /** The rollout's counts without the nodes that cannot answer. */
  readonly counts: Counts
  readonly programs: Counts
  readonly faults: readonly FaultSpread[]
  /** The services that only some online nodes ran at the start, without `newcomers`. Since fold version 32. */
  readonly partialServices?: readonly { readonly process: string; readonly nodes: number }[]
  /** The number of counted nodes on which a listener rejects the values. */
  readonly rejections: number
  /** The number of excused nodes on which a hung process keeps the undone values. */
  readonly hung: number
  /** The excused nodes on which a paused workload keeps the earlier values. They fail the job. */
  readonly paused?: readonly string[]
  /** Only an urgent change has one, shortly after its start. */
  readonly census?: ProcessTally & SkippedNodes
}

/** The live nodes that an urgent change does not wait for, sorted. */
export interface SkippedNodes {
  /** They had no link at its start. */
  readonly unlinked: readonly string[]
  readonly silent?: readonly string[]
}

/** The state of the checks for silent nodes (`silence.ts`). */
export interface Silence {
  /** The sum of the timers that have expired. */
  readonly waitedMs: number
  /** The delay of the running timer. */
  readonly timerMs?: number | undefined
  /** The silent nodes that an urgent change cannot skip, once all others have answered. */
  readonly stalling?: readonly string[] | undefined
  /** The nodes that became unreachable while they applied an urgent change, if they are too many to skip. */
  readonly victims?: readonly string[] | undefined
  /** The number of nodes that an undo awaited at its first check, or at its last deadline. */
  readonly awaited?: number
}

export interface SilenceCheck extends Pick<Silence, 'stalling' | 'victims'> {
  /** Set if the skipped nodes have changed. */
  readonly result?: CensusResult
  readonly recheckMs?: number
  /** An urgent job waits for this undo, which awaits only silent nodes, or for this change, which has `victims`. */
  readonly mustGiveWay?: boolean
}

export type CensusResult = Required<Pick<Mitigation, 'counts' | 'programs' | 'census'>>

export interface FaultSpread extends ProcessFault {
  /** Some node had the fault before the mitigation. */
  readonly isOld: boolean
  readonly newNodes: number
  /** The online nodes that have responded, and still have the fault from before. Since fold version 32. */
  readonly oldNodes?: number
  /** Those of them that `programs` omits, because no process can start there. */
  readonly emptyNodes?: number
  /** The old nodes were two thirds of the service's nodes at some time. */
  readonly isGeneral?: true
}

export interface RolloutContext {
  readonly group: string
  readonly revision: Revision
  readonly digest: Digest
  /** The digests that nodes report for a revision with overrides. */
  readonly bundles?: readonly Digest[]
  readonly kind: string
  readonly job: string
  /** Null for restored content, which is committed from the start and needs no decision. */
  readonly policy: ResolvedPolicy | null
  readonly counts: Counts
  /** The same counts, only for nodes on which processes read the group. Absent before fold version 6. */
  readonly programs?: Counts
  /** The policy's intents so far: whether nodes should stage the candidate, and whether they should activate it. */
  readonly stage: boolean
  readonly activate: boolean
  readonly paused: boolean
  readonly committed: boolean
  readonly reason: string | null
  /** The first few nodes that rejected the revision, with their reasons. */
  readonly refusals: readonly string[]
  /** The distinct codes of all rejections. Absent before fold version 31. */
  readonly refusalCodes?: readonly OutcomeCode[]
  /** What the rollout still waited for at the timeout that rolled it back. */
  readonly blockers?: string
  readonly startedAtMs: number
  /** When the current policy first released the revision to nodes. Absent until then, and before fold version 5. */
  readonly offeredAtMs?: number | undefined
  /** The nodes that may receive the revision so far. Absent if all nodes may. */
  readonly cohort?: Cohort | undefined
  /** Absent after the commit, and in a rollout that began before fold version 20. */
  readonly roster?: Roster | undefined
  /** The nodes that were broken before the offer, sorted by name. The list stays after the rollout has ended. */
  readonly excused?: readonly Excuse[] | undefined
  /** As in `CohortSelection`. */
  readonly replaced?: readonly Revision[] | undefined
  /** The first few processes outside `spec.processes` that a wave did not wait for, each with its first node. */
  readonly skipped?: readonly { readonly process: string; readonly node: string }[]
  /** The members in trouble. After the commit, those that the failure budget tolerated. */
  readonly tolerated?: readonly string[]
  /** The commit did not wait for every member. */
  readonly hadOverdueNodes?: true
  /** Absent in a rollout that began before fold version 23, which ignores the fields next to a wave's `where`. */
  readonly mayRepeatWaves?: true
  /**
   * An earlier policy of this rollout may have activated the revision on some nodes. Set when the next policy takes
   * over.
   */
  readonly ran?: true
  /** As in `GroupPlan`. */
  readonly firstWave?: readonly string[] | 'all'
  /** The rollout is urgent, and a freeze does not hold it. */
  readonly passesFreeze?: true
  /** The rollout started paused. Its policy starts only when a user resumes it. */
  readonly awaitsResume?: true | undefined
  /** How long restored content may take to settle, if it differs from the default. */
  readonly settleMs?: number
  /** Set for restored content and urgent changes, since fold version 28. */
  readonly mitigation?: Mitigation
  /** Set if a user requested the restore. `from` is the first revision that had the undone values. */
  readonly undo?: { readonly from: Revision; readonly failureBudget: Amount }
  /** The undo waits only for hung or ended processes, which may still return. */
  readonly awaitsStuck?: true
  /** Set while an undo or an urgent change waits for nodes, since fold version 32. */
  readonly silence?: Silence | undefined
  /** The rollout stopped waiting for its silent nodes, because a later mitigation needed the group. */
  readonly gaveWay?: true
}

export type RolloutEvent =
  | {
      readonly type: 'SUB_CHANGED'
      readonly node: string
      readonly before: CountedNode | null
      readonly after: CountedNode | null
      readonly departure?: Departure
    }
  /** A process crashed again in a crash loop that predates the revision. */
  | { readonly type: 'CRASHED'; readonly node: string; readonly process: string; readonly times: number }
  /** The policy starts a wave. */
  | ({ readonly type: 'OFFER' } & WaveRequest)
  /** Central selected the nodes of the wave. */
  | ({ readonly type: 'CHOSEN' } & CohortSelection)
  /** Central counted the nodes of an urgent change. Without a result, every node must answer. */
  | { readonly type: 'COUNTED'; readonly result?: CensusResult }
  | { readonly type: 'WATCH_SILENCE' }
  | ({ readonly type: 'SILENCE_CHECKED' } & SilenceCheck)
  /** A later mitigation waits for a lock of the rollout's job. */
  | { readonly type: 'LOCK_WANTED' }
  /** An undo has taken the lock from an urgent change that lacks only silent nodes. */
  | { readonly type: 'GIVE_WAY'; readonly reason: string }
  | { readonly type: 'LABELLED' }
  /** A user decided that the candidate did not cause the loss of nodes. */
  | { readonly type: 'REFILL' }
  /** The policy hands the rollout to the policy in its `then`. */
  | { readonly type: 'PROCEED' }
  | { readonly type: 'STAGE' }
  | { readonly type: 'ACTIVATE' }
  | { readonly type: 'COMMIT' }
  /** Precedes the rollback that a timeout causes. */
  | { readonly type: 'TIMED_OUT'; readonly blockers: string }
  | { readonly type: 'ROLL_BACK'; readonly reason: string }
  /** The policy pauses the rollout, until `CONTINUE`. */
  | { readonly type: 'HOLD'; readonly reason: string }
  | { readonly type: 'CONTINUE' }
  /** A user resumes a rollout that started paused. */
  | { readonly type: 'START' }
  | { readonly type: 'FINISH' }
  | { readonly type: 'UNDO'; readonly reason: string; readonly isVerdict?: true }
  /** Ends the rollout for a later job: a candidate is rolled back, and a committed revision stays. */
  | { readonly type: 'WITHDRAW'; readonly reason: string }
  | { readonly type: 'SUPERSEDED' }
  /** Requests that the last `ROLLOUT_TRACKED` report be sent again. */
  | { readonly type: 'RECALL' }

export interface RolloutInput extends Pick<
  RolloutContext,
  | 'group'
  | 'revision'
  | 'digest'
  | 'bundles'
  | 'kind'
  | 'job'
  | 'policy'
  | 'firstWave'
  | 'passesFreeze'
  | 'awaitsResume'
  | 'settleMs'
  | 'excused'
  | 'undo'
> {
  readonly isMitigation?: true
  readonly partialServices?: NonNullable<Mitigation['partialServices']>
  readonly nodes: number
  readonly offline: number
  readonly programs?: Partial<Counts>
}

declare module '../domain/instruction.ts' {
  interface Events {
    readonly rollout: RolloutEvent
  }
  interface Inputs {
    readonly rollout: RolloutInput
  }
}
