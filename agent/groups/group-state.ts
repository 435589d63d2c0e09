// The state of a group on this node, what it wants next, and the draft in which one step changes it.

import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import type { Desire } from '../../actors/vocabulary/desire.ts'
import type { Generation, Revision } from '../../actors/vocabulary/revision.ts'
import {
  type ActiveGeneration,
  type CommittedProof,
  type GroupRecord,
  type HeldGeneration,
  PINNED_PROCESSES_MAX,
  type PinnedDebts,
  refusalOf,
  sameGeneration,
} from '../store/group-record.ts'
import type { Absence, Round } from './round.ts'
import { type Bake, storedBake } from './bake.ts'
import type { BootLoopGuard } from './boot-loop-guard.ts'
import type { GroupAction, GroupInput, Now, WriteCause } from './group-input.ts'
import type { Registration } from './group-service.ts'
import { NO_PROGRAMS, type Programs, programsToRemember } from './programs.ts'

/** Connections of processes to one group that are held at once. */
export const REGISTRATIONS_MAX = 4096

/**
 * One group on this node. `record` is what is on disk, and processes and central hear only what follows from it. The
 * rest lives as long as the agent. A revision goes through the fields in this order:
 *
 *     desire ─► bundles ─► preparing ─► prepared ─► record.active, applying ─► record.good
 *     wanted    fetched    processes    staged      served, processes owe      applied
 *                          are asked                their acknowledgement
 *
 * After every step these hold; `group-core.laws.test.ts` checks them:
 *
 * - `writing.record.activation >= record.activation`. While `writing` is set, no other write is begun.
 * - `preparing` and `prepared` are never both set. The number that either was promised is on disk already: it is at
 *   most `record.activation`.
 * - `applying` is about `record.active`: both have the same activation number. After a rejection it stays, as
 *   `isLate`, since the processes may still say ok.
 * - `guard` is set only while there is a `record.active`. An activation sets it, a fallback clears it.
 * - `isFromPeer` implies a `desire` without a candidate: peers pass on only what is committed.
 * - `staleSinceMs` is null only while `linked`.
 *
 * While `falling` is set, nothing is staged or activated, and a retry waits.
 */
export interface GroupState {
  readonly record: GroupRecord
  readonly writing: { readonly record: GroupRecord; readonly cause: WriteCause } | null
  /** What central wants, heard in this life. A desire of an earlier life drives nothing. */
  readonly desire: Desire | null
  /** The desire was made of a proof that a peer passed on, for want of a link. */
  readonly isFromPeer: boolean
  /** The newest proof of what the group committed; on its way into the record while it is newer than that. */
  readonly proof: CommittedProof | null
  /** The link is up and central welcomed the node. */
  readonly linked: boolean
  /** Wall milliseconds since when the served state is stale; null while it is fresh. */
  readonly staleSinceMs: number | null
  readonly bundles: ReadonlyMap<Digest, BundleProgress>
  /** What was served before the active one: a process that reads it in pieces may finish. */
  readonly superseded: ActiveGeneration | null
  readonly registrations: ReadonlyMap<string, Registration>
  /** What is known of the programs that read the group here. */
  readonly programs: Programs
  /** Monotonic milliseconds: when their names are written, unless another record takes them along before. */
  readonly namesDueMs: number
  /** Processes that are gone without `bye`, and may be back in a moment. */
  readonly away: readonly Absence[]
  /** The round that asks processes to prepare the candidate, with the candidate it asks for. */
  readonly preparing: { readonly candidate: HeldGeneration; readonly round: Round } | null
  /** The candidate that every preparing process said ok to, with the activation number it was promised, if any. */
  readonly prepared: { readonly candidate: HeldGeneration; readonly activation: number | null } | null
  /** What a life of the agent before this one had pinned, by process, until that generation is activated again. */
  readonly inherited: ReadonlyMap<string, number>
  /** The round that waits for acknowledgements of the active generation, also of one that was refused. */
  readonly applying: Round | null
  readonly guard: BootLoopGuard | null
  /** Set while the active generation is a candidate whose policy has a bake. */
  readonly bake: Bake | null
  /** The node is on its way back to an older generation by itself. */
  readonly falling: Falling | null
}

/** Before every time of the monotonic clock. */
export const OVERDUE_MS = -Infinity

export interface BundleProgress {
  readonly at: 'obtaining' | 'ready' | 'waiting'
  /** Failed tries that were not for want of a link. */
  readonly failures: number
  /**
   * When `waiting`: monotonic milliseconds of the next try; `OVERDUE_MS` when it has come and the try could not begin;
   * infinite when only a new desire or link leads to one.
   */
  readonly retryAtMs: number
  /** Set when the generation cannot be had at all: it is to be refused for this reason. */
  readonly refusal: string | null
  /** When `ready`: it may be in memory alone, and goes to disk with the next record. */
  readonly isCarried?: boolean
}

export interface Falling {
  readonly from: Revision
  readonly reason: string
  /** Set when the revision is to be quarantined, for the reason that follows. */
  readonly quarantine: HeldGeneration | null
  readonly verdict?: string
  /** Generations that turned out not to be readable on the way. */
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
    programs: NO_PROGRAMS,
    namesDueMs: Infinity,
    away: [],
    preparing: null,
    prepared: null,
    inherited: new Map(record.pinned?.owed.map(({ process, instances }) => [process, instances])),
    applying: null,
    guard: null,
    bake: null,
    falling: null,
  }
}

/** Tells instances apart within a group. Names hold no NUL. */
export function instanceKey(registration: Registration): string {
  return `${registration.process}\0${registration.instance}`
}

/** What central has committed: by its last desire, or by what was stored of it before it spoke in this life. */
export function committedOf(state: GroupState): HeldGeneration | null {
  return state.desire === null ? state.record.committed : held(state.desire.committed, state.desire.timeline)
}

export function candidateOf(state: GroupState): HeldGeneration | null {
  return state.desire === null ? state.record.candidate : held(state.desire.candidate, state.desire.timeline)
}

/** The candidate that is to be fetched and prepared; null when there is none, it is refused, or it runs already. */
export function toStage(state: GroupState): HeldGeneration | null {
  const candidate = candidateOf(state)
  if (state.desire === null || candidate === null || refusalOf(state.record, candidate) !== undefined)
    return null
  return sameGeneration(state.record.active, candidate) ? null : candidate
}

/**
 * What is to be activated next; null when the node is where it should be, or must wait. The candidate once central
 * said `activate`, else what is committed. A candidate that runs is left only when it is withdrawn: after a rejection
 * the node reports and waits for central's word.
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

/** Running with a verdict that a retry has taken back is as good as not running: processes are asked again. */
function unlessRunning(state: GroupState, goal: HeldGeneration): HeldGeneration | null {
  const { active } = state.record
  return sameGeneration(active, goal) && active?.outcome !== 'rejected' ? null : goal
}

function held(generation: Generation | null, timeline: number): HeldGeneration | null {
  if (generation === null) return null
  const { revision, digest, sizeBytes } = generation
  return { revision, digest, sizeBytes, timeline }
}

/**
 * What is pinned by the activation that is about to be written: every registered process, and what an earlier life of
 * the agent had pinned for the same generation. Processes count, not instances: after a crash of the machine all of
 * them are new ones.
 */
export function pinnedDebts(state: GroupState, goal: Generation): PinnedDebts {
  const counts = new Map<string, number>()
  for (const { process } of state.registrations.values()) counts.set(process, (counts.get(process) ?? 0) + 1)
  for (const [process, instances] of inheritedFor(state.record, state, goal))
    counts.set(process, Math.max(instances, counts.get(process) ?? 0))
  const owed = [...counts].slice(0, PINNED_PROCESSES_MAX)
  const { revision, digest } = goal
  return { revision, digest, owed: owed.map(([process, instances]) => ({ process, instances })) }
}

/** The debts of an earlier life, when they are of the generation that `before` went back from. */
export function inheritedFor(
  before: GroupRecord,
  { inherited, record }: GroupState,
  goal: Generation | null = record.active,
): ReadonlyMap<string, number> {
  const { pinned } = before
  const isSame = pinned?.revision === goal?.revision && pinned?.digest === goal?.digest
  return isSame ? inherited : new Map()
}

/** One step of the core while it is being taken: the state so far and the actions it calls for. */
export interface Draft {
  state: GroupState
  readonly now: Now
  readonly actions: GroupAction[]
}

export function change(draft: Draft, changes: Partial<GroupState>): void {
  draft.state = { ...draft.state, ...changes }
}

/** The inputs of a type. */
export type InputOf<T extends GroupInput['type']> = Extract<GroupInput, { readonly type: T }>

/**
 * Begins to write the next record. Until PERSISTED nobody is told of it and no other is begun. What central wants is
 * written along, for the report of a later life.
 */
export function write(draft: Draft, record: GroupRecord, cause: WriteCause): void {
  const { state } = draft
  const wanted = { committed: committedOf(state), candidate: candidateOf(state), proof: state.proof }
  const programs = programsToRemember(state.programs)
  const bake = state.bake && storedBake(state.bake, draft.now)
  const next = record.member ? { ...record, ...wanted, ...honouredRetry(state), programs, bake } : record
  change(draft, { writing: { record: next, cause }, namesDueMs: Infinity })
  draft.actions.push({ do: 'persist', record: next, cause })
}

/** The retries that were honoured. A restored central counts them anew in its new timeline. */
function honouredRetry(state: GroupState): Pick<GroupRecord, 'retry' | 'retryTimeline'> {
  const { desire, record, isFromPeer } = state
  const { retry, retryTimeline } = record
  if (desire === null || isFromPeer) return { retry, retryTimeline }
  if (desire.timeline !== retryTimeline) return { retry: desire.retry, retryTimeline: desire.timeline }
  return { retry: Math.max(retry, desire.retry), retryTimeline }
}
