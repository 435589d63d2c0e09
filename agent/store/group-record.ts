import type { BakeRules } from '../../actors/domain/desired-state.ts'
import type { ProcessFault } from '../../actors/domain/node-condition.ts'
import type { ProcessReport } from '../../actors/domain/report.ts'
import type { Generation, Revision } from '../../actors/domain/revision.ts'
import type { RequestPace } from '../../actors/domain/refusals.ts'
import type { RequestCount } from '../../actors/domain/request-counts.ts'
import type { ProcessOutcome } from '../../actors/domain/process-outcome.ts'

/**
 * A generation with the timeline that announced it. A restored central starts a new timeline and may reuse a revision
 * number for different content, so revisions are unique only within a timeline.
 */
export interface HeldGeneration extends Generation {
  readonly timeline: number
}

/** `pending`: processes have yet to acknowledge, or may still connect and have to. */
export type ActivationOutcome = 'pending' | 'applied' | 'rejected'

export interface ActiveGeneration extends HeldGeneration {
  readonly activation: number
  readonly outcome: ActivationOutcome
}

/** A revision that this node will not activate until it is retried. */
export interface RefusedRevision {
  readonly timeline: number
  readonly revision: Revision
  readonly reason: string
  /** Only the newest rejection and that of the committed revision keep them. Absent up to release 0.7.0. */
  readonly outcomes?: readonly ProcessOutcome[]
  /** True if the node fell back from it. It does not run here even while the group has it committed. */
  readonly quarantined: boolean
  /** Set after a timeout or an old fault. If the revision commits, the node retries it once its processes work. */
  readonly retry?: OwnRetry
}

export type Rejection = Required<Pick<RefusedRevision, 'reason' | 'outcomes'>>

/** A revision that failed a bake must pass that bake in its retry. */
export interface OwnRetry {
  readonly bake?: StoredBake['rules']
}

/** The newest mitigation, and the faults that predate it. See `groups/old-faults.ts`. */
export interface StoredMitigation {
  readonly generation: HeldGeneration
  readonly faults: readonly ProcessFault[]
}

/** A signed revision. It is stored verbatim so that it can be shared with a peer that cannot reach central. */
export interface CommittedProof extends HeldGeneration {
  readonly epoch: number
  /** A 64-byte Ed25519 signature over the statement, already verified. */
  readonly signature: Uint8Array
}

/**
 * The acknowledgements that an activation requires, by process. An acknowledgement, `bye` or an admin clears them, but
 * an agent restart does not. They still apply if the same generation is activated again while undecided.
 */
export interface PinnedAcks extends Pick<Generation, 'revision' | 'digest'> {
  readonly owed: readonly { readonly process: string; readonly instances: number }[]
}

/** The bake of the active candidate. See `groups/bake.ts`. */
export interface StoredBake {
  readonly activation: number
  readonly rules: BakeRules & { readonly applyTimeoutMs: number }
  readonly processes: readonly {
    readonly process: string
    readonly isService: boolean
    readonly restarts: number
    readonly crashes: number
    readonly bakedAt?: { readonly restarts: number; readonly crashes: number }
    /** Null while the process is not up. */
    readonly upSinceWallMs: number | null
  }[]
}

/** The processes that a candidate with a bake has reached. See `groups/exposure.ts`. */
export interface StoredExposure {
  readonly candidate: HeldGeneration
  readonly rules: StoredBake['rules']
  readonly services: readonly { readonly process: string; readonly crashes: number }[]
  /** The processes that have the candidate. A clean stop of a process or of the agent removes them. */
  readonly running: readonly string[]
}

/** The lease of the active candidate. See `groups/lease.ts`. */
export interface StoredLease {
  readonly leaseMs: number
  /** Null while the node reaches central or a peer. */
  readonly isolatedSinceWallMs: number | null
}

/** What counts as clearly worse. See `groups/regression-rule.ts`. */
export interface RegressionRule {
  /** The change is over a day old, so it is no suspect. */
  readonly isLate?: true
  readonly lastsMs: number
  /** The least rise of the failure rate, in addition to that of `isElevated`. */
  readonly margin: number
  /** The least number of failed requests. */
  readonly failures: number
  /** Whether refusals that replace successes count too. See `actors/domain/refusals.ts`. */
  readonly refusals: boolean
}

/** Requests that were worse than `baseline`, beginning on the change `onset`. */
export interface Regression {
  readonly onset: Revision
  readonly baseline: RequestCount
  readonly rule: RegressionRule
  readonly count: RequestCount
  /** The wall time of its first failure. Absent in the records of release 0.6.0. */
  readonly beganAtMs?: number
  /** The pace before that. Absent up to release 0.8.0. */
  readonly pace?: RequestPace
  /** Refusals raised the flag. Absent up to release 0.8.0. */
  readonly isRefusing?: true
}

/** A process name that has counted requests. See `groups/regression-detector.ts`. */
export interface StoredRequests {
  readonly process: string
  /** The change that `baseline` precedes. */
  readonly revision: Revision
  readonly baseline: RequestCount
  /** The pace before that change. Absent up to release 0.8.0. */
  readonly pace?: RequestPace
  readonly isIdle: boolean
  /** With `isIdle`: the wall time of its last request. */
  readonly idleSinceMs?: number
  readonly flag?: Regression
  /** The flag of an urgent change that an ordinary one has followed. */
  readonly urgentFlag?: Regression
}

/**
 * Maximum number of processes whose pending acknowledgements survive a restart. The earliest registered are retained.
 * Bounds the record.
 */
export const PINNED_PROCESSES_MAX = 64

/**
 * The durable state of one group on this node. Everything that the agent reports derives from a record on disk.
 *
 * `active` is the served generation, and `good` and `previous` are its two fallbacks. With 6 and 7 applied, and 8 new:
 *
 *     after                  active      good  previous  notes
 *     8 is activated         8 pending   7     6         `pinned` lists the pending processes
 *     all acknowledge        8 applied   8     7
 *     or one rejects         8 rejected  7     6         8 is in `refused`
 *     or the agent restarts  7 applied   7     6         `fallback` is from 8, `pinned` stays
 *
 * If 8 is a mitigation, a restart leaves it pending.
 *
 * `groups/group-core.laws.slow.test.ts` checks these invariants:
 *
 * - `active.activation <= activation`. It is less if a number is reserved for preparing processes.
 * - An `applied` `active` equals `good`. A `pending` one is the generation of `pinned`.
 * - `previous` is never the same generation as `good`.
 * - `refused` has at most one entry per revision and timeline.
 */
export interface GroupRecord {
  readonly group: string
  /** False after the node is removed from the group. Only the activation number is retained then. */
  readonly member: boolean
  /** The highest activation number ever issued. Numbers are never reused, even across crashes. */
  readonly activation: number
  readonly active: ActiveGeneration | null
  /** The last generation applied on this node, which is served after a restart. It may be the active one. */
  readonly good: HeldGeneration | null
  /** The generation applied before `good`. The node falls back to it if `good` turns out bad. */
  readonly previous: HeldGeneration | null
  /** Central's last desired generations, used in reports until a new desired state arrives. */
  readonly committed: HeldGeneration | null
  readonly candidate: HeldGeneration | null
  /** The group's newest signed revision, from central or a peer. */
  readonly proof: CommittedProof | null
  readonly refused: readonly RefusedRevision[]
  /** For the active generation, or the one that a restart fell back from. Null once the outcome is decided. */
  readonly pinned: PinnedAcks | null
  /** One entry per process that was connected and did not send `bye`, or that is missing. */
  readonly programs: readonly ProcessReport[]
  readonly bake: StoredBake | null
  readonly exposure: StoredExposure | null
  readonly lease: StoredLease | null
  readonly mitigation: StoredMitigation | null
  /** How many starts of the agent in a row have kept a pending mitigation. A clean stop resets it. */
  readonly resumes: number
  /** The crash loops among `programs`, each with the time of a recent crash. */
  readonly loops: readonly { readonly process: string; readonly crashedAtWallMs: number }[]
  /** The processes whose crash loop predates the active generation, while central excuses the node. */
  readonly excusedLoops: readonly string[]
  /** The last generation that the node retried automatically. */
  readonly retried: (HeldGeneration & OwnRetry) | null
  readonly requests: readonly StoredRequests[]
  /** `once` while only one-off programs have read the group. */
  readonly readBy: 'once' | 'service' | null
  /** The highest honored retry counter, and the timeline that it belongs to. */
  readonly retry: number
  readonly retryTimeline: number
  readonly fallback: { readonly from: Revision; readonly reason: string } | null
}

/** Maximum number of rejections per group. The oldest are dropped first. */
export const REFUSALS_MAX = 64

export function emptyRecord(group: string, activation = 0): GroupRecord {
  return {
    group,
    member: true,
    activation,
    active: null,
    good: null,
    previous: null,
    committed: null,
    candidate: null,
    proof: null,
    refused: [],
    pinned: null,
    programs: [],
    bake: null,
    exposure: null,
    lease: null,
    mitigation: null,
    resumes: 0,
    loops: [],
    excusedLoops: [],
    retried: null,
    requests: [],
    readBy: null,
    retry: 0,
    retryTimeline: 0,
    fallback: null,
  }
}

/** Whether two generations have the same revision and content, regardless of timeline. */
export function sameGeneration(one: Generation | null, other: Generation | null): boolean {
  if (one === null || other === null) return one === other
  return one.revision === other.revision && one.digest === other.digest
}

export function refusalOf(record: GroupRecord, generation: HeldGeneration): RefusedRevision | undefined {
  return record.refused.find(
    refusal => refusal.revision === generation.revision && refusal.timeline === generation.timeline,
  )
}

/** Adds a rejection to the record, replacing an earlier one for the same revision. */
export function withRefusal(
  record: GroupRecord,
  generation: HeldGeneration,
  rejection: Rejection,
  quarantined: boolean,
  retry?: OwnRetry,
): GroupRecord {
  const { timeline, revision } = generation
  const others = record.refused
    .filter(one => one.revision !== revision || one.timeline !== timeline)
    .map(({ outcomes, ...one }) =>
      outcomes && one.revision === record.committed?.revision ? { ...one, outcomes } : one,
    )
  const refusal = { timeline, revision, ...rejection, quarantined, ...(retry && { retry }) }
  return { ...record, refused: [...others, refusal].slice(-REFUSALS_MAX) }
}

export function sameProof(one: CommittedProof | null, other: CommittedProof | null): boolean {
  if (one === null || other === null) return one === other
  return sameGeneration(one, other) && one.timeline === other.timeline && one.epoch === other.epoch
}

/** Returns every generation that the record references. These must not be garbage-collected. */
export function generationsOf(record: GroupRecord): readonly HeldGeneration[] {
  const { active, good, previous, committed, candidate, proof } = record
  return [active, good, previous, committed, candidate, proof].filter(generation => generation !== null)
}

/** Compares generations by commit order: timeline first, then revision. */
export function compareGenerations(one: TimelineRevision, other: TimelineRevision): number {
  return one.timeline - other.timeline || one.revision - other.revision
}

type TimelineRevision = Pick<HeldGeneration, 'timeline' | 'revision'>
