import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import { sameGeneration } from '../store/group-record.ts'
import {
  type Bake,
  bakeDueAtMs,
  beginBake,
  isBaking,
  isStoredAlike,
  withBakeTime,
  withRules,
} from './bake.ts'
import {
  type BundleProgress,
  candidateOf,
  change,
  type Draft,
  type GroupState,
  OVERDUE_MS,
  toActivate,
} from './group-state.ts'
import type { GroupAction, GroupInput, Now } from './group-input.ts'
import {
  areAlike,
  isRemembered,
  type Programs,
  programsDueAtMs,
  refusingProgram,
  withTime,
} from './programs.ts'
import { reconcile } from './reconcile.ts'
import { isDiverged, servedState, revisionReportOf } from './group-views.ts'
import { dueAtMs } from './round.ts'
import { takeInput } from './take-input.ts'

export interface GroupStep {
  readonly state: GroupState
  readonly actions: readonly GroupAction[]
}

/**
 * One step of a group on this node: takes an input, moves towards what central wants, and says what the host is to do,
 * in order. Pure: no clock, no disk, no link. `README.md` tells the way of a revision through it.
 */
export function stepGroup(state: GroupState, input: GroupInput, now: Now): GroupStep {
  const draft: Draft = { state, now, actions: [] }
  takeInput(draft, input)
  watchPrograms(draft, state.programs)
  watchBake(draft, state.bake)
  reconcile(draft)
  dropUnneededBundles(draft)
  noteOverdue(draft)
  noteStaleness(draft)
  if (draft.state === state) return { state, actions: draft.actions }
  const isTurn = hasTurned(state, draft.state) || isBaking(state.bake) !== isBaking(draft.state.bake)
  if (isTurn || draft.state.programs !== state.programs || draft.state.bake !== state.bake)
    draft.actions.push({ do: 'report', isDetail: !isTurn })
  if (servesAnother(state, draft.state)) draft.actions.push({ do: 'announce' })
  return { state: draft.state, actions: draft.actions }
}

/** The next time at which the core must look at the clock, in monotonic milliseconds; undefined for none. */
export function wakeAtMs(state: GroupState): number | undefined {
  const rounds = [state.applying, state.preparing?.round ?? null]
  const deadlines = rounds.map(round => (round === null ? Infinity : dueAtMs(round)))
  const retries = [...state.bundles.values()].map(bundle =>
    bundle.at === 'waiting' && bundle.retryAtMs !== OVERDUE_MS ? bundle.retryAtMs : Infinity,
  )
  // `watchPrograms` and `keepPrograms` ignore a group that the node has left, so their deadlines would never clear.
  const { member } = state.record
  const programs = member ? programsDueAtMs(state.programs) : Infinity
  const names = member ? state.namesDueMs : Infinity
  // A write postpones every decision. Its end is the next input, so no timer is needed meanwhile.
  const postponed = state.writing === null ? [names, state.bake ? bakeDueAtMs(state.bake) : Infinity] : []
  const soonest = Math.min(...deadlines, ...retries, programs, ...postponed)
  return soonest === Infinity ? undefined : soonest
}

/**
 * A fetch may be due while nothing may be begun, or while nobody wants the bundle: what comes next begins it, and no
 * clock has to be looked at for that again.
 */
function noteOverdue(draft: Draft): void {
  const { bundles } = draft.state
  const isOverdue = ({ at, retryAtMs }: BundleProgress): boolean =>
    at === 'waiting' && retryAtMs !== OVERDUE_MS && retryAtMs <= draft.now.monotonicMs
  if (![...bundles.values()].some(isOverdue)) return
  const noted = [...bundles].map(
    ([digest, bundle]) =>
      [digest, isOverdue(bundle) ? { ...bundle, retryAtMs: OVERDUE_MS } : bundle] as const,
  )
  change(draft, { bundles: new Map(noted) })
}

/** Memory holds what is served, what was just served, and what comes next; the rest stays on disk. */
function dropUnneededBundles(draft: Draft): void {
  const { state } = draft
  if (state.bundles.size === 0) return
  const { record, writing, falling, superseded, desire } = state
  const next = [toActivate(state), candidateOf(state), writing?.record.active ?? null]
  const back = falling === null ? [] : [record.good, record.previous]
  const wanted = desire === null ? [] : [desire.committed, desire.candidate]
  const needed = new Set<Digest | undefined>(
    [record.active, superseded, ...next, ...back].map(generation => generation?.digest),
  )
  // A refused fetch is remembered for as long as the revision is wanted, or it would be tried without end.
  const remembered = new Set(wanted.map(generation => generation?.digest))
  const kept = [...state.bundles].filter(
    ([digest, bundle]) =>
      needed.has(digest) || bundle.at === 'obtaining' || (bundle.at === 'waiting' && remembered.has(digest)),
  )
  if (kept.length < state.bundles.size) change(draft, { bundles: new Map(kept) })
}

/** Keeps `stale` true to the link and to divergence, and tells the processes when it turns. */
function noteStaleness(draft: Draft): void {
  const { state, now } = draft
  const stale = !state.linked || isDiverged(state)
  if (stale === (state.staleSinceMs !== null)) return
  change(draft, { staleSinceMs: stale ? now.wallMs : null })
  const { group } = state.record
  if (servedState(state) === undefined || state.registrations.size === 0) return
  const event = stale
    ? ({ event: 'stale', group, sinceMs: now.wallMs } as const)
    : ({ event: 'fresh', group } as const)
  draft.actions.push({ do: 'push', event, to: [...state.registrations.keys()] })
}

/** Most steps are one process's answer, which changes none of what a report is made of. */
function hasTurned(before: GroupState, after: GroupState): boolean {
  const isSame =
    before.record === after.record &&
    before.desire === after.desire &&
    before.prepared === after.prepared &&
    refusingProgram(before.programs) === refusingProgram(after.programs)
  return !isSame && differs(revisionReportOf(before), revisionReportOf(after))
}

function servesAnother(before: GroupState, after: GroupState): boolean {
  const isSame =
    before.record === after.record &&
    before.bundles === after.bundles &&
    before.staleSinceMs === after.staleSinceMs
  return !isSame && differs(servedState(before), servedState(after))
}

function differs(before: unknown, after: unknown): boolean {
  return JSON.stringify(before) !== JSON.stringify(after)
}

/** The names of programs that came or went are on disk by then: later than a program that is there for a moment. */
const NAMES_WRITTEN_MS = 2_000

/** Time passes for programs that are missed; and what a later life of the agent has to know of them is written. */
export function watchPrograms(draft: Draft, before: Programs): void {
  const { state, now } = draft
  if (!state.record.member) return
  const programs = withTime(state.programs, expectedPrograms(state), now)
  if (programs === state.programs && areAlike(programs, before)) return
  const known = (state.writing?.record ?? state.record).programs
  const isWritten = isRemembered(programs, known)
  const namesDueMs = isWritten ? Infinity : Math.min(state.namesDueMs, now.monotonicMs + NAMES_WRITTEN_MS)
  change(draft, { programs, namesDueMs })
}

/** Programs that should run on this node; until central has spoken, those that were missed without ever having come. */
function expectedPrograms({ desire, programs }: GroupState): readonly string[] {
  if (desire !== null) return desire.processes ?? []
  return [...programs.missed.values()].filter(({ instance }) => instance === '').map(({ process }) => process)
}

/** Begins, advances or ends the bake, and schedules a write when it changed. */
function watchBake(draft: Draft, before: Bake | null): void {
  const { state, now } = draft
  const wanted = wantedBake(draft)
  const bake = wanted && withBakeTime(wanted, now)
  if (bake !== state.bake) change(draft, { bake })
  // While acknowledgements are pending, the record of their outcome stores the bake.
  if (bake === null || state.record.active?.outcome !== 'applied') return
  if (before === null || !isStoredAlike(before, bake)) change(draft, { namesDueMs: now.monotonicMs })
}

/** The bake runs while central wants the active generation as a candidate with a bake, and the node has not failed. */
function wantedBake({ state, now }: Draft): Bake | null {
  const { desire, record, bake, programs, falling } = state
  const { active } = record
  if (active === null || active.outcome === 'rejected' || falling !== null) return null
  const running = bake?.activation === active.activation ? bake : null
  if (desire === null) return running
  const { candidate } = desire
  if (candidate?.bake === undefined || !sameGeneration(candidate, active)) return null
  const rules = { ...candidate.bake, applyTimeoutMs: candidate.applyTimeoutMs }
  if (running !== null) return withRules(running, rules)
  const connected = [...programs.here.values()].map(({ process, answered }) => ({
    process,
    hasAcknowledged: answered === active.activation,
  }))
  return beginBake(active.activation, rules, connected, now)
}
