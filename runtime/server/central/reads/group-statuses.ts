import {
  jobAddress,
  lockAddress,
  policyRunAddress,
  rolloutAddress,
} from '../../../../actors/domain/addresses.ts'
import { lockOf } from '../../../../actors/job/locks.ts'
import { causeField, hasLostNodes } from '../../../core/contract/cause.ts'
import { GROUP_ACTIONS, type GroupAction, type GroupPhase } from '../../../core/contract/group-status.ts'
import type { GroupStatus, GroupView } from '../../../core/contract/group-views.ts'
import { undoCommand } from '../../../core/contract/stop-command.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
} from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'
import { activeStates, awaitsPromotion, awaitsRefill } from '../../../core/leader/awaits-user.ts'
import { waitsOf } from '../../../core/leader/commands/waits.ts'
import { undoOf } from '../../../core/leader/prepare/undo/prepare-undo.ts'
import { isWaitPaused } from '../../../core/leader/state-queries.ts'
import { lastChange } from '../../../core/leader/suspected-change.ts'
import { frozenJob } from './explain-rollout-wait.ts'
import { heldChange } from './rolled-back-change.ts'
import { revisionCause, type TimeReference } from './rollout-view.ts'
import { carrierText, holderBefore, waitRecordOf, waitView } from './wait-view.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { deliversOutputs, lacksOutputs } from '../../../core/leader/output-jobs.ts'

/** Maximum changes per group that are listed before their rollout starts. */
const PENDING_MAX = 5

interface GroupFacts {
  readonly view: StateView
  readonly record: ActorRecord<'group'>
  readonly group: GroupView
  readonly now: TimeReference
}

/**
 * Returns one status for each change that concerns a group, with the actions that its state allows. For example, a
 * group can be degraded by one job while the fix soaks. The API removes the actions that a caller may not take.
 */
export function groupStatuses(facts: GroupFacts): readonly GroupStatus[] {
  const held = heldStatus(facts)
  const open = [
    rolloutStatus(facts),
    failureStatus(facts, held !== undefined),
    ...pendingJobs(facts).map(job => pendingStatus(facts, job)),
    held,
  ].filter(one => one !== undefined)
  return open.length > 0 ? open : [steadyStatus(facts)]
}

function actionsOf(isPossible: Partial<Record<GroupAction, boolean>>): readonly GroupAction[] {
  return GROUP_ACTIONS.filter(action => isPossible[action])
}

/** A conflict with a later change of the same key needs the values, so only the undo's dry run finds it. */
export function canUndo({ view, record }: Pick<GroupFacts, 'view' | 'record'>, id = ''): boolean {
  const job = contextAt(view, jobAddress(id))
  return (
    job !== undefined &&
    undoCommand({ kind: job.kind, job: id, deliversOutputs: deliversOutputs(view, id) }) !== undefined &&
    job.immediate !== 'undo' &&
    job.createdSeq !== contextOf(record).createdSeq &&
    undoOf(view, id) === undefined
  )
}

function rolloutStatus(facts: GroupFacts): GroupStatus | undefined {
  const { view, record, group } = facts
  if (group.state !== 'rolling' && group.state !== 'paused') return undefined
  const { job, until, revision = 0 } = group.rollout ?? {}
  const about = { subject: 'rollout', ...(job && { job }), ...(until && { until }) } as const
  if (isInState(record, 'restoring'))
    return { ...about, phase: 'rolling-back', ...undoneFields(facts, job), actions: [] }
  const found = view.get(policyRunAddress(group.name, revision))
  const run = found === undefined || isDone(found) ? undefined : found
  const phase = rolloutPhase(group, run)
  const isStopped = phase === 'paused' || phase === 'awaiting-nodes'
  const isOpen = group.candidate !== undefined
  return {
    ...about,
    phase,
    ...((isStopped || phase === 'awaiting-promotion') && { needsPerson: true }),
    actions: actionsOf({
      // An urgent change has no wave whose places a resume could refill.
      resume: phase === 'paused' || (isStopped && contextOf(record).candidate?.isUrgent !== true),
      promote: isOpen && !isStopped && phase !== 'frozen' && accepts(run, 'PROMOTE'),
      pause: isOpen && !isStopped && accepts(run, 'PAUSE'),
      // The undo of one job would start the rest of its batch again.
      undo: canUndo(facts, job) && contextOf(record).candidate?.carries === undefined,
      abort: isOpen,
    }),
  }
}

/** Returns the revision that a group is rolling back, and why. */
function undoneFields(
  { view, record }: GroupFacts,
  job = '',
): Pick<GroupStatus, 'revision' | 'reason' | 'cause'> {
  const { name, revisions } = contextOf(record)
  const revision = revisions.find(one => one.job === job && one.kind !== 'restore')?.revision
  const reason = contextAt(view, rolloutAddress(name, revision ?? 0))?.reason ?? undefined
  if (revision === undefined || reason === undefined) return {}
  return { revision, reason, ...causeField(revisionCause(view, name, revision, reason)) }
}

const RESTORING_BY_JOB: ActorIndex<'group'> = {
  kind: 'group',
  keysOf(record) {
    const [restore] = contextOf(record).revisions
    return restore !== undefined && isInState(record, 'restoring') ? [restore.job] : []
  },
}

function accepts(run: ActorRecord<'policy-run'> | undefined, event: string): boolean {
  return run !== undefined && activeStates(run).some(({ on = {} }) => Object.hasOwn(on, event))
}

interface RolloutFacts extends Pick<GroupView, 'state' | 'rollout'> {
  readonly candidate?: object | undefined
  readonly frozen?: string | undefined
}

export function rolloutPhase(
  { state, rollout, candidate, frozen }: RolloutFacts,
  run: ActorRecord<'policy-run'> | undefined,
): GroupPhase {
  if (state === 'paused') return 'paused'
  if (candidate === undefined) return 'rolling'
  if (hasLostNodes(rollout?.waitCause)) return 'awaiting-nodes'
  if (frozen !== undefined) return 'frozen'
  if (run === undefined) return 'rolling'
  if (awaitsRefill(run)) return 'awaiting-nodes'
  if (awaitsPromotion(run)) return 'awaiting-promotion'
  if (accepts(run, 'RESUME')) return 'paused'
  // A wave that has started continues after its window closes.
  const isIdle = rollout?.phase === 'closed' || rollout?.until === undefined
  return isIdle && contextOf(run).calendar?.open === false ? 'awaiting-window' : 'rolling'
}

/** A retry covers the whole group, so a held change takes it over. */
function failureStatus(facts: GroupFacts, isHeld: boolean): GroupStatus | undefined {
  const { state, failure } = facts.group
  const isDegraded = state === 'degraded'
  if (!isDegraded && failure === undefined) return undefined
  const { job, undo } = failure ?? {}
  return {
    subject: 'failure',
    phase: isDegraded ? 'degraded' : 'failing',
    ...(job && { job }),
    actions: actionsOf({ retry: isDegraded && !isHeld, undo: undo !== undefined && canUndo(facts, job) }),
  }
}

function pendingJobs({ view, group: { name, waiting, held, rollout } }: GroupFacts): readonly string[] {
  const jobs = new Set([
    ...(waiting === undefined ? [] : [waiting.job]),
    ...waitsOf(view, name).map(({ job }) => job),
    ...(contextAt(view, lockAddress(lockOf(name)))?.queue ?? []),
    ...held.flatMap(({ job = [] }) => job),
  ])
  return [...jobs].filter(job => job !== rollout?.job).slice(0, PENDING_MAX)
}

function pendingStatus(facts: GroupFacts, job: string): GroupStatus {
  const { view, group, now } = facts
  const shared = carrierText(view, job, group.name)
  const { reason = shared, until, needsPerson } = waitView(view, group.name, now, job) ?? {}
  const phase =
    shared !== undefined && group.state === 'rolling' ? 'rolling' : pendingPhase(view, group.name, job)
  // `skip-wait` and `abort` name only the group, so they act on its first wait.
  const isFirst = group.waiting?.job === job
  const isRollingBack = view.listUnder(RESTORING_BY_JOB, job).length > 0
  return {
    subject: 'pending',
    phase,
    job,
    ...(reason && { reason }),
    ...(until && { until }),
    ...(needsPerson && { needsPerson }),
    actions: actionsOf({
      'skip-wait':
        isFirst && !isRollingBack && shared === undefined && phase !== 'queued' && phase !== 'frozen',
      undo: canUndo(facts, job),
      abort: isFirst && group.rollout === undefined,
    }),
  }
}

export function pendingPhase(view: StateView, group: string, id: string): GroupPhase {
  const wait = waitRecordOf(view, id, group)
  if (wait === undefined) {
    const job = contextAt(view, jobAddress(id))
    return job !== undefined && frozenJob(view, job) !== undefined ? 'frozen' : 'queued'
  }
  if (contextOf(wait).blocker !== undefined || isInState(wait, 'planning')) return 'queued'
  if (isWaitPaused(wait)) return 'paused'
  if (isInState(wait, 'due')) return holderBefore(view, wait) === undefined ? 'frozen' : 'queued'
  return isInState(wait, 'soaking') ? 'soaking' : 'awaiting-upstream'
}

function heldStatus(facts: GroupFacts): GroupStatus | undefined {
  const { held: all, rolledBack, candidate } = facts.group
  const held = all.filter(({ job }) => job === undefined)
  if (held.length === 0) return undefined
  const running = held.find(({ pinned }) => pinned !== null)
  const job =
    rolledBack?.job ??
    held.find(({ missingJob }) => missingJob !== undefined)?.missingJob ??
    (running && contextAt(facts.view, configSetAddress(running.path))?.head.job)
  const isIdle = candidate === undefined
  const pins = contextOf(facts.record).committed?.pins
  const holdsOutputs = held.some(({ path }) => lacksOutputs(facts.view, path, pins?.[path]))
  return {
    subject: 'held',
    phase: 'held',
    ...(rolledBack ?? (job && heldChange(facts.view, contextOf(facts.record), job))),
    ...(holdsOutputs && { holdsOutputs }),
    ...(job && { job }),
    actions: actionsOf({
      retry: isIdle,
      undo: canUndo(facts, job),
      keep: isIdle && !holdsOutputs && running !== undefined && held.length === all.length,
    }),
  }
}

function steadyStatus(facts: GroupFacts): GroupStatus {
  const { job, undo } = lastChange(facts.view, contextOf(facts.record)) ?? {}
  return {
    subject: 'committed',
    phase: 'steady',
    ...(job && { job }),
    actions: actionsOf({ undo: undo !== undefined && canUndo(facts, job) }),
  }
}
