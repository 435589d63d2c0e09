// Answers "where is my change?". If staging bakes for 2 more minutes, and production soaks for 30 and bakes two waves
// for 5 each, production ends in 42 minutes at the earliest.

import {
  groupAddress,
  jobAddress,
  policyRunAddress,
  rolloutAddress,
} from '../../../../actors/domain/addresses.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { orderOfGroup } from '../../../../actors/job/order.ts'
import type { GroupPhase } from '../../../core/contract/group-status.ts'
import { hasEnded } from '../../../core/contract/job-end.ts'
import type { GroupProgress } from '../../../core/contract/job-views.ts'
import { relevanceRank } from '../../../core/contract/job-stages.ts'
import { withoutRequests } from '../../../core/contract/rollout-evidence.ts'
import type { JobView, RolloutView } from '../../../core/contract/views.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { contextAt, contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { successorOf } from '../../../core/leader/prepare/versions/baseline.ts'
import { freezeOf, groupNamed } from '../../../core/leader/state-queries.ts'
import { rolloutBlockers } from '../../../core/leader/waves/rollout-blockers.ts'
import { oncePerKey } from '../../../lib/collections/once-per-key.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { frozenGroup } from './explain-rollout-wait.ts'
import { pendingPhase, rolloutPhase } from './group-statuses.ts'
import { groupState } from './group-view.ts'
import type { RolloutDurations } from './rollout-duration.ts'
import { evidenceOf } from './rollout-evidence.ts'
import { rolloutView, type TimeReference } from './rollout-view.ts'
import { carrierText, waitRecordOf, waitView } from './wait-view.ts'

/** Maximum number of a job's groups that report their progress. Each one scans its nodes. */
export const PROGRESS_GROUPS_MAX = 50

const MANUAL_PHASES: readonly GroupPhase[] = ['paused', 'frozen', 'awaiting-promotion', 'awaiting-nodes']

interface ProgressSources {
  readonly view: StateView
  readonly now: TimeReference
  /** The current time. `now` may be as old as the newest record. */
  readonly wallMs: number
  readonly durations: RolloutDurations
  readonly reader: Reader | undefined
}

interface CurrentRollout {
  readonly rollout: RolloutView
  readonly phase: GroupPhase
  readonly waitsForNodes?: boolean
  /** The finding about its requests, while refusals keep the bake from ending. */
  readonly refusals?: string | undefined
  /** Infinite if no time can be given. So is every time that depends on it. */
  readonly endMs: number
}

interface ProgressFacts extends ProgressSources {
  rolloutIn(group: string): CurrentRollout | undefined
}

/** Implements `Control.withProgress`. The jobs list only the groups that the reader may see. */
export function withProgress(sources: ProgressSources, jobs: readonly JobView[]): readonly JobView[] {
  const facts = { ...sources, rolloutIn: oncePerKey((group: string) => currentRollout(sources, group)) }
  return jobs.map(job => addEvidence(facts, hasEnded(job.state) ? job : addProgress(facts, job)))
}

function addEvidence({ view, reader }: ProgressSources, job: JobView): JobView {
  const started = job.groups.filter(({ revision, outcome }) => revision !== null && outcome !== 'unchanged')
  const reported = new Set(
    started.toSorted((a, b) => relevanceRank(a) - relevanceRank(b)).slice(0, PROGRESS_GROUPS_MAX),
  )
  const groups = job.groups.map(one => {
    if (!reported.has(one)) return one
    const { group, undone, revision, progress } = one
    const restored =
      progress?.phase === 'rolling-back'
        ? groupNamed(view, group)?.revisions.find(
            ({ job: id, kind }) => id === job.id && (kind === 'apply' || kind === 'retry'),
          )
        : undefined
    const own = undone ?? restored?.revision ?? revision ?? 0
    const evidence = evidenceOf(view, group, own)
    if (evidence === undefined) return one
    const mayRead = reader?.asOf(jobAddress(job.id)).mayReadText(rolloutAddress(group, own)) ?? true
    return { ...one, evidence: mayRead ? evidence : withoutRequests(evidence) }
  })
  return { ...job, groups }
}

function addProgress(facts: ProgressFacts, shown: JobView): JobView {
  const { view, reader } = facts
  const record = view.get(jobAddress(shown.id))
  const job = record && (isInState(record, 'following') ? successorOf(view, shown.id) : contextOf(record))
  const groups = reportedGroups(shown)
  if (job === undefined || groups.size === 0) return shown
  const hasEstimate = job.immediate === undefined && !shown.needsPerson && freezeOf(view) === null
  const endOf: (group: string) => number = oncePerKey(group => {
    if (!hasEstimate) return Infinity
    return groups.has(group) ? earliestEndMs(facts, job, group, endOf) : facts.wallMs
  })
  const mayRead = (group: string): boolean =>
    reader === undefined ||
    [jobAddress(job.id), groupAddress(group)].every(one => reader.asOf(jobAddress(job.id)).mayReadText(one))
  const progressOf = (group: string): GroupProgress => {
    const { waitsFor, ...progress } = groupProgress(facts, job.id, group)
    return {
      ...progress,
      ...(MANUAL_PHASES.includes(progress.phase) && { needsPerson: true }),
      ...(waitsFor !== undefined && mayRead(group) && { waitsFor }),
      ...endField(endOf(group)),
    }
  }
  return {
    ...shown,
    groups: shown.groups.map(one =>
      groups.has(one.group) ? { ...one, progress: progressOf(one.group) } : one,
    ),
    ...endField(Math.max(...[...groups].map(endOf))),
  }
}

/** Prefers the groups that are paused, and then those that have started. */
function reportedGroups({ groups, plan }: JobView): ReadonlySet<string> {
  const ranks = new Map(plan.steps.map(({ target, state }) => [target, ['running', 'paused'].indexOf(state)]))
  const rankOf = (group: string): number => ranks.get(groupAddress(group)) ?? -1
  const open = groups.filter(({ outcome }) => outcome === 'pending').map(({ group }) => group)
  return new Set(open.sort((a, b) => rankOf(b) - rankOf(a)).slice(0, PROGRESS_GROUPS_MAX))
}

/** Omits a time that is infinite, or too late for a four-digit year. */
function endField(endMs: number): Pick<GroupProgress, 'earliestEndAt'> {
  return endMs < Date.UTC(9999) ? { earliestEndAt: isoTime(endMs - (endMs % 1_000)) } : {}
}

function currentRollout(
  { view, now, wallMs, durations }: ProgressSources,
  name: string,
): CurrentRollout | undefined {
  const record = view.get(groupAddress(name))
  if (record === undefined || isDone(record)) return undefined
  const [group, state] = [contextOf(record), groupState(record)]
  if (state !== 'rolling' && state !== 'paused') return undefined
  const absent = view.listBelow(`sub/${name}/`).filter(one => isInState(one, 'absent')).length
  const rollout = rolloutView(view, group, now, absent, () => wallMs)
  if (rollout === undefined) return undefined
  if (isInState(record, 'restoring')) return { rollout, phase: 'rolling-back', endMs: Infinity }
  const found = view.get(policyRunAddress(name, rollout.revision))
  const run = found && !isDone(found) ? found : undefined
  const phase = rolloutPhase(
    { state, rollout, candidate: group.candidate ?? undefined, frozen: frozenGroup(view, group) },
    run,
  )
  // The timer of a closed window is only the next check of the calendar. The text names the opening time.
  if (MANUAL_PHASES.includes(phase) || phase === 'awaiting-window') return { rollout, phase, endMs: Infinity }
  const requests = run && contextOf(run).requests
  const isHeld = requests?.judgement === 'unclear' && requests.warning !== undefined
  return {
    rollout,
    phase,
    waitsForNodes: phase === 'rolling' && run !== undefined && rolloutBlockers(view, run) !== undefined,
    refusals: isHeld ? rollout.requestFinding : undefined,
    endMs: wallMs + durations.leftMs(view, name, rollout, now.timeMs + wallMs - now.wallMs),
  }
}

/** A batch delivers the changes of other jobs, and a rollback can end another job's rollout. */
function ownRollout(facts: ProgressFacts, job: string, group: string): CurrentRollout | undefined {
  const current = facts.rolloutIn(group)
  const isRollback = contextAt(facts.view, jobAddress(job))?.kind === 'rollback'
  const isCarried = carrierText(facts.view, job, group) !== undefined
  return current?.rollout.job === job || isRollback || isCarried ? current : undefined
}

function groupProgress(facts: ProgressFacts, job: string, group: string): GroupProgress {
  const { view, now } = facts
  const own = ownRollout(facts, job, group)
  if (own === undefined) {
    const { reason, until } = waitView(view, group, now, job) ?? {}
    return {
      phase: pendingPhase(view, group, job),
      ...(reason && { waitsFor: reason }),
      ...(until && { soakEndsAt: until }),
    }
  }
  const { phase, rollout } = own
  const { wave, step, counts, reason = groupNamed(view, group)?.reason } = rollout
  const isStopped = phase === 'paused' || phase === 'rolling-back'
  const waitsFor = [
    ...new Set([carrierText(view, job, group), isStopped && reason, rollout.waitsFor, own.refusals]),
  ]
    .filter(Boolean)
    .join('; ')
  return {
    phase,
    nodes: { total: counts['nodes'] ?? 0, delivered: counts['has'] ?? 0 },
    ...(wave && { wave: { index: wave.index, of: wave.of } }),
    ...(step !== undefined && { step }),
    ...(waitsFor !== '' && { waitsFor }),
    ...(own.waitsForNodes && { waitsForNodes: true }),
  }
}

function earliestEndMs(
  facts: ProgressFacts,
  job: JobContext,
  group: string,
  endOf: (group: string) => number,
): number {
  const { view, now, wallMs, durations } = facts
  const own = ownRollout(facts, job.id, group)
  if (own !== undefined) return own.endMs
  const { until, needsPerson } = waitView(view, group, now, job.id) ?? {}
  if (needsPerson) return Infinity
  const record = waitRecordOf(view, job.id, group)
  const wait = record && contextOf(record)
  const { upstream = [], soakMs = 0 } = wait ?? orderOfGroup(job, group) ?? {}
  const isSoakAhead = record === undefined || isInState(record, 'waiting') || isInState(record, 'stalled')
  const soakEndMs = isSoakAhead
    ? Math.max(wallMs, ...upstream.map(one => endOf(one.group))) + soakMs - (wait?.soakedMs ?? 0)
    : Date.parse(until ?? isoTime(wallMs))
  const startMs = Math.max(soakEndMs, facts.rolloutIn(group)?.endMs ?? wallMs)
  const policy = (wait?.plan ?? job.plan?.groups.find(one => one.group === group))?.policy
  return startMs + (policy === undefined ? 0 : durations.totalMs(view, group, policy))
}
