// The state of a group on this node, selectors for its next goal, and the draft that a step modifies.

import type { Traffic } from '../../actors/domain/traffic.ts'
import { isDeepStrictEqual } from 'node:util'
import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { DesiredState } from '../../actors/domain/desired-state.ts'
import type { ProcessFault } from '../../actors/domain/node-condition.ts'
import type { Generation, Revision } from '../../actors/domain/revision.ts'
import {
  type ActiveGeneration,
  type CommittedProof,
  type GroupRecord,
  type HeldGeneration,
  type OwnRetry,
  PINNED_PROCESSES_MAX,
  type PinnedAcks,
  refusalOf,
  type Rejection,
  sameGeneration,
} from '../store/group-record.ts'
import type { Absence, AckRound } from './ack-round.ts'
import { type Bake, storedBake, suspectedCrashes } from './bake.ts'
import type { BootLoopGuard } from './boot-loop-guard.ts'
import { areLoopsStored, type CrashCounts, storedLoops, withExits } from './crash-counts.ts'
import { type Exposure, storedExposure } from './exposure.ts'
import type { Isolation } from './lease.ts'
import type { ProcessEnds } from './process-ends.ts'
import type { CountingGaps, GroupAction, GroupInput, Now, WriteCause } from './group-input.ts'
import type { Registration } from './group-service.ts'
import { EMPTY_PROCESS_TABLE, type ProcessTable, processesToPersist } from './process-table.ts'

/** Maximum number of concurrent process connections per group. */
export const REGISTRATIONS_MAX = 4096

/**
 * One group on this node. `record` mirrors the disk, and processes and central see only what derives from it. The
 * other fields are in memory only. A revision moves through the fields in this order:
 *
 *     desire ─► bundles ─► preparing ─► prepared ─► record.active, applying ─► record.good
 *     wanted    fetched    processes    staged      served, processes must     applied
 *                          validate                 acknowledge
 *
 * `group-core.laws.slow.test.ts` checks these invariants after every step:
 *
 * - `writing.record.activation >= record.activation`. While `writing` is set, no other write starts.
 * - `preparing` and `prepared` are never both set. Their reserved activation number is already on disk, so it is at
 *   most `record.activation`.
 * - `applying` has the same activation number as `record.active`. After a rejection it remains, with `isLate`, because
 *   processes may still acknowledge.
 * - `guard` is set only while there is a `record.active`. An activation sets it and a fallback clears it.
 * - `isFromPeer` implies a `desire` without a candidate, because peers share only committed revisions.
 * - `staleSinceMs` is null only while `linked`.
 *
 * While `falling` is set, nothing is staged or activated, and a retry waits.
 */
export interface GroupState {
  readonly record: GroupRecord
  readonly writing: { readonly record: GroupRecord; readonly cause: WriteCause } | null
  /** The desired state received since the agent started. A restart or an expired lease discards it. */
  readonly desire: DesiredState | null
  /** The desired state came from a peer's signed revision because there was no link. */
  readonly isFromPeer: boolean
  /** The group's newest signed revision. It is written to the record if it is newer than the one there. */
  readonly proof: CommittedProof | null
  /** The link is up and central has welcomed the node. */
  readonly linked: boolean
  /** When the served state became stale, in wall-clock milliseconds. Null while it is fresh. */
  readonly staleSinceMs: number | null
  readonly bundles: ReadonlyMap<Digest, BundleProgress>
  /** The previously active generation, retained so that a process can finish a chunked read. */
  readonly superseded: ActiveGeneration | null
  readonly registrations: ReadonlyMap<string, Registration>
  /** The status of the processes that read the group on this node. */
  readonly programs: ProcessTable
  readonly crashes: CrashCounts
  /** The crashes and the looping processes at the activation of a candidate, until it commits or is rolled back. */
  readonly beforeCandidate: {
    readonly candidate: HeldGeneration
    /** Monotonic milliseconds. */
    readonly atMs: number
    readonly crashes: CrashCounts
    readonly loops: readonly string[]
  } | null
  /** From the last `WITHHELD`. */
  readonly withheld: readonly string[]
  /** From the last `HUNG`. */
  readonly hung: readonly string[]
  /** From the last `COUNTING_CHANGED`. */
  readonly countingGaps: CountingGaps
  /** By process name, since the agent started. */
  readonly traffic: ReadonlyMap<string, Traffic>
  readonly ends: ProcessEnds
  readonly readBy: GroupRecord['readBy']
  /** From the last `REQUESTS_JUDGED`. Before that, from the record. */
  readonly requests: GroupRecord['requests']
  /** When to persist the process names, in monotonic milliseconds, unless an earlier write includes them. */
  readonly namesDueMs: number
  /** Processes that disconnected without `bye` and may reconnect shortly. */
  readonly absences: readonly Absence[]
  /** The prepare round in progress and its candidate. */
  readonly preparing: { readonly candidate: HeldGeneration; readonly round: AckRound } | null
  /** The candidate that every preparing process accepted, and its reserved activation number, if any. */
  readonly prepared: { readonly candidate: HeldGeneration; readonly activation: number | null } | null
  /**
   * Instance counts pinned before the agent restarted, by process. They apply until that generation is activated
   * again.
   */
  readonly inherited: ReadonlyMap<string, number>
  /** The round that collects acknowledgements of the active generation, even if it was rejected. */
  readonly applying: AckRound | null
  /** Set from a rejection until the record has the outcomes of the round's other processes. */
  readonly failedRound: FailedRound | null
  readonly guard: BootLoopGuard | null
  /** Set while the active generation is a candidate whose policy has a bake. */
  readonly bake: Bake | null
  /** Set while the agent falls back to an older generation without central. */
  readonly falling: FallbackProgress | null
  /** The last bake that ended in a rejection. */
  readonly failedBake: Bake | null
  /** Set from the offer of a candidate with a bake until it is committed, rejected or replaced. */
  readonly exposure: Exposure | null
  /** The next write stores it. */
  readonly mitigation: GroupRecord['mitigation']
  /** The pending activation that this start of the agent has kept, and the record's next `resumes`. */
  readonly resumed: { readonly activation: number; readonly count: number } | null
  /** When an instance that has not answered the mitigation's poll counts as hung. Infinity afterwards. */
  readonly probeDueMs: number
  /** The group's old faults that this node has begun to show, and when each is excused here. */
  readonly spreading: readonly (ProcessFault & { readonly dueMs: number })[]
  /** The processes that had a fault at the last activation. */
  readonly brokenAtActivation: readonly string[]
  /** The processes that also kept crashing on the generation before, and when the active one replaced it. */
  readonly oldLoops: { readonly processes: readonly string[]; readonly atMs: number }
  /** Null while `linked`. */
  readonly isolation: Isolation | null
  readonly isStopping: boolean
}

/** Earlier than any monotonic time. */
export const OVERDUE_MS = -Infinity

export interface BundleProgress {
  readonly at: 'obtaining' | 'ready' | 'waiting'
  /** Failed attempts, not counting those without a link. */
  readonly failures: number
  /**
   * While `waiting`, the monotonic time of the next attempt. `OVERDUE_MS` if it is due but could not start. Infinity
   * if only a new desired state or link triggers one.
   */
  readonly retryAtMs: number
  /** The reason to reject the generation, set if it cannot be fetched at all. */
  readonly refusal: string | null
  /** While `ready`, the bundle may be only in memory. The next record writes it to disk. */
  readonly isInlined?: boolean
}

export interface FailedRound {
  readonly generation: HeldGeneration
  readonly phase: 'prepare' | 'applied'
  readonly round: AckRound
  /** When it failed, in monotonic milliseconds. */
  readonly atMs: number
}

export interface FallbackProgress {
  readonly from: Revision
  readonly reason: string
  /** Set if the revision must be quarantined. `verdict` is the reason. */
  readonly quarantine: HeldGeneration | null
  readonly verdict?: Rejection
  readonly retry?: OwnRetry | undefined
  /** Generations that proved unreadable during this fallback. */
  readonly unreadable: ReadonlySet<Digest>
}

export function newGroupState(record: GroupRecord, wallMs: number): GroupState {
  return {
    record,
    writing: null,
    desire: null,
    isFromPeer: false,
    proof: record.proof,
    linked: false,
    staleSinceMs: wallMs,
    bundles: new Map(),
    superseded: null,
    registrations: new Map(),
    programs: EMPTY_PROCESS_TABLE,
    crashes: new Map(),
    beforeCandidate: null,
    withheld: [],
    hung: [],
    countingGaps: {
      withoutSource: [],
      withoutRoutes: [],
      withoutDurations: [],
      stopped: [],
      withUnreadLines: [],
    },
    traffic: new Map(),
    ends: new Map(),
    readBy: record.readBy,
    requests: record.requests,
    namesDueMs: Infinity,
    absences: [],
    preparing: null,
    prepared: null,
    inherited: new Map(record.pinned?.owed.map(({ process, instances }) => [process, instances])),
    applying: null,
    guard: null,
    bake: null,
    falling: null,
    failedBake: null,
    failedRound: null,
    exposure: null,
    mitigation: record.mitigation,
    resumed: null,
    probeDueMs: Infinity,
    spreading: [],
    brokenAtActivation: [],
    oldLoops: { processes: record.excusedLoops, atMs: -Infinity },
    isolation: null,
    isStopping: false,
  }
}

/** Returns a key that is unique to an instance within a group. Names cannot contain NUL. */
export function instanceKey(registration: Registration): string {
  return `${registration.process}\0${registration.instance}`
}

/**
 * Returns the committed generation from the last desired state, or from the record if none has arrived since the
 * start.
 */
export function committedOf(state: GroupState): HeldGeneration | null {
  return state.desire === null
    ? state.record.committed
    : toHeldGeneration(state.desire.committed, state.desire.timeline)
}

export function candidateOf(state: GroupState): HeldGeneration | null {
  return state.desire === null
    ? state.record.candidate
    : toHeldGeneration(state.desire.candidate, state.desire.timeline)
}

/** Whether the group lists its processes, and omits this one. */
export function isUnlisted({ desire }: GroupState, process: string): boolean {
  const listed = desire?.processes ?? []
  return listed.length > 0 && !listed.includes(process)
}

/** Returns the candidate to fetch and prepare. Null if there is none, or it is rejected or already active. */
export function toStage(state: GroupState): HeldGeneration | null {
  const candidate = candidateOf(state)
  if (state.desire === null || candidate === null || refusalOf(state.record, candidate) !== undefined)
    return null
  return sameGeneration(state.record.active, candidate) ? null : candidate
}

/**
 * Returns the generation to activate next: the candidate once central sets `activate`, otherwise the committed one.
 * Null if the node has converged or must wait. An active candidate stays until central withdraws it, so after a
 * rejection the node only reports and waits.
 */
export function toActivate(state: GroupState): HeldGeneration | null {
  if (state.desire === null) return null
  const candidate = candidateOf(state)
  const wantsCandidate = candidate !== null && refusalOf(state.record, candidate) === undefined
  const runsCandidate = candidate !== null && sameGeneration(state.record.active, candidate)
  if (wantsCandidate && state.desire.candidate?.activate === true) return unlessRunning(state, candidate)
  if (runsCandidate) return null
  const committed = committedOf(state)
  if (committed === null || refusalOf(state.record, committed) !== undefined) return null
  return unlessRunning(state, committed)
}

/**
 * An active generation whose rejection was cleared by a retry counts as not running, so processes must acknowledge it
 * again.
 */
function unlessRunning(state: GroupState, goal: HeldGeneration): HeldGeneration | null {
  const { active } = state.record
  return sameGeneration(active, goal) && active?.outcome !== 'rejected' ? null : goal
}

function toHeldGeneration(generation: Generation | null, timeline: number): HeldGeneration | null {
  if (generation === null) return null
  const { revision, digest, sizeBytes } = generation
  return { revision, digest, sizeBytes, timeline }
}

/**
 * Returns the acknowledgements that the next activation requires: every registered process, plus those pinned for the
 * same generation before an agent restart. It counts instances per process name, because all instance IDs change after
 * a machine crash.
 */
export function pinnedAcks(state: GroupState, goal: Generation): PinnedAcks {
  const counts = new Map<string, number>()
  for (const { process } of state.registrations.values()) counts.set(process, (counts.get(process) ?? 0) + 1)
  for (const [process, instances] of inheritedAcksFor(state.record, state, goal))
    counts.set(process, Math.max(instances, counts.get(process) ?? 0))
  const owed = [...counts].slice(0, PINNED_PROCESSES_MAX)
  const { revision, digest } = goal
  return { revision, digest, owed: owed.map(([process, instances]) => ({ process, instances })) }
}

/**
 * Returns the acknowledgements pinned before an agent restart, if they are for the generation that `before` fell back
 * from.
 */
export function inheritedAcksFor(
  before: GroupRecord,
  { inherited, record }: GroupState,
  goal: Generation | null = record.active,
): ReadonlyMap<string, number> {
  const { pinned } = before
  const isSame = pinned?.revision === goal?.revision && pinned?.digest === goal?.digest
  return isSame ? inherited : new Map()
}

/** A step in progress: the state so far and the actions to perform. */
export interface Draft {
  state: GroupState
  readonly now: Now
  readonly actions: GroupAction[]
}

export function change(draft: Draft, changes: Partial<GroupState>): void {
  draft.state = { ...draft.state, ...changes }
}

export type InputOf<T extends GroupInput['type']> = Extract<GroupInput, { readonly type: T }>

/**
 * Starts writing the next record. Until PERSISTED, the record is not visible and no other write starts. It includes
 * the desired state, for reports after a restart.
 */
export function write(draft: Draft, record: GroupRecord, cause: WriteCause): void {
  const { state } = draft
  const wanted = { committed: committedOf(state), candidate: candidateOf(state), proof: state.proof }
  const programs = withExits(processesToPersist(state.programs), state.crashes)
  const bake = state.bake && storedBake(state.bake, draft.now)
  const next = record.member
    ? {
        ...record,
        ...wanted,
        ...honouredRetryCounter(state),
        programs,
        loops: storedLoops(state.crashes, programs, draft.now),
        excusedLoops: excusedLoops(state),
        bake,
        requests: state.requests,
        readBy: state.readBy,
        mitigation: state.mitigation,
        ...safeguards(state, record, cause),
      }
    : record
  change(draft, { writing: { record: next, cause }, namesDueMs: Infinity })
  draft.actions.push({ do: 'persist', record: next, cause })
}

/** Returns the lease of `active` in milliseconds, if it is a candidate that has one. */
export function leaseMsOf(state: GroupState, active = state.record.active): number | undefined {
  const { desire, record } = state
  const leaseMs = desire === null ? record.lease?.leaseMs : desire.candidate?.leaseMs
  return leaseMs !== undefined && active !== null && sameGeneration(active, candidateOf(state))
    ? leaseMs
    : undefined
}

/** Returns what `record` must store, in case the candidate crashes the host or cuts it off. */
function safeguards(
  state: GroupState,
  record: GroupRecord,
  cause?: WriteCause,
): Pick<GroupRecord, 'exposure' | 'lease' | 'resumes'> {
  const { exposure, isolation, registrations, preparing, bake, resumed, isStopping } = state
  const isResumed = record.active?.outcome === 'pending' && record.active.activation === resumed?.activation
  const resumes = isResumed && !isStopping ? resumed.count : 0
  const leaseMs = leaseMsOf(state, record.active)
  const isolatedSinceWallMs = isolation === null || isolation.is === 'recent' ? null : isolation.wallMs
  const lease = leaseMs === undefined ? null : { leaseMs, isolatedSinceWallMs }
  if (exposure === null || refusalOf(record, exposure.candidate) !== undefined)
    return { exposure: null, lease, resumes }
  const isActive = sameGeneration(record.active, exposure.candidate)
  const isPreparing = cause === 'reserve' || preparing !== null
  const reached = [...registrations.values()]
    .filter(({ prepare }) => isActive || (isPreparing && prepare))
    .map(({ process }) => process)
  const running = isStopping
    ? []
    : [...reached, ...suspectedCrashes(bake), ...(isActive ? exposure.restarting : [])]
  const starting = isActive && cause === 'activate' ? reached : []
  const stored = storedExposure(exposure, running, starting)
  // After a restart, a process can get the active candidate before central offers it again.
  const isNeeded = isActive || stored.services.length + stored.running.length > 0
  return { exposure: isNeeded ? stored : null, lease, resumes }
}

/** Whether the record on disk has the current exposure, lease and count of resumes. */
export function areSafeguardsStored(state: GroupState): boolean {
  const { record } = state
  const { exposure, lease, resumes } = record
  return !record.member || isDeepStrictEqual(safeguards(state, record), { exposure, lease, resumes })
}

/** Returns the processes whose crashes do not count against an ordinary change, because other nodes test it. */
export function excusedLoops({ desire, oldLoops }: GroupState): readonly string[] {
  // Until a desired state arrives, the old loops are the excused ones from the record.
  return desire === null || desire.excused === true ? oldLoops.processes : []
}

/** A restart of the agent is no verdict, so after that fallback the loops stay old for the next activation. */
export function oldLoopsAfterFallback({ state: { record, oldLoops }, now }: Draft): GroupState['oldLoops'] {
  const processes = record.fallback?.reason === 'restart-before-applied' ? oldLoops.processes : []
  return { processes, atMs: now.monotonicMs }
}

/** Whether the record on disk has the current crash loops and their excuses. */
export function areCrashesStored({ state, now }: Draft): boolean {
  const { record, crashes } = state
  return (
    !record.member ||
    (areLoopsStored(crashes, record, now) && excusedLoops(state).join() === record.excusedLoops.join())
  )
}

/** Returns the counter of honored retries. A restored central restarts the count in its new timeline. */
function honouredRetryCounter(state: GroupState): Pick<GroupRecord, 'retry' | 'retryTimeline'> {
  const { desire, record, isFromPeer } = state
  const { retry, retryTimeline } = record
  if (desire === null || isFromPeer) return { retry, retryTimeline }
  if (desire.timeline !== retryTimeline) return { retry: desire.retry, retryTimeline: desire.timeline }
  return { retry: Math.max(retry, desire.retry), retryTimeline }
}
