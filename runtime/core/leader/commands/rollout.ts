import {
  groupAddress,
  jobAddress,
  policyRunAddress,
  rolloutAddress,
} from '../../../../actors/domain/addresses.ts'
import type { RestoredContent } from '../../../../actors/domain/group-plan.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { type Stamp, send } from '../../../../actors/domain/instruction.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { waitsForNodes } from '../../../../actors/rollout/judge-losses.ts'
import type { CancelMode, JobInput } from '../../../../actors/job/context.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
  stateValueOf,
} from '../../kernel/actor-record.ts'
import { stopCommand } from '../stop-command.ts'
import type { Audit, CommandHandler, CommandResult } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { acceptJob, checkOpenJobLimit } from './declare.ts'
import { rollbackTarget } from './group-rights.ts'
import { storeReceipt, replayedResult } from './idempotency.ts'
import { notFound, refuse } from './refusals.ts'
import { variantFields } from '../../../../actors/domain/layering.ts'
import { ROLLED_BACK_WHILE_WAITING } from '../../../../actors/wait/statechart.ts'
import { activeStateNames } from '../awaits-user.ts'
import { earlyDelivery } from '../job-scope.ts'
import { blockedText, waitOf, stopWaits } from './waits.ts'
import { GROUP_ROLLBACK_ACTION } from './declare-body.ts'
import { undoAdvice } from '../output-jobs.ts'

export interface ControlBody {
  readonly group: string
  readonly action: 'pause' | 'resume' | 'promote' | 'abort'
  readonly seen?: number
  readonly wave?: number
}

/**
 * Forwards pause, resume, promote and abort to the running policy, which rejects actions that its state does not
 * allow. An abort bypasses a policy that would not honor it, so a user can always stop a rollout. A resume also
 * refills the places of lost nodes, under any policy.
 */
export const controlCommand: CommandHandler<ControlBody> = (view, input, at, position) => {
  const { group, action, seen, wave } = input.body
  const audit: Audit = { action: `rollout.${action}`, resource: groupAddress(group), detail: {} }
  // A retried promotion must not promote the next wave.
  const settled = replayedResult(view, input, position)
  if (settled !== undefined) return settled
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return notFound('group', group, audit)
  const { candidate, committed, holder } = contextOf(record)
  const revision = candidate?.revision ?? committed?.revision
  const moved = checkSeenRevision(record, seen, audit)
  if (moved !== undefined) return moved
  // A rollout in progress comes before the changes that wait behind it.
  const wait = isInState(record, 'rolling') ? undefined : waitOf(view, group)
  if (wait !== undefined) {
    const reply = { job: wait.job }
    const instructions = [
      ...storeReceipt(view, input, position, reply),
      ...stopWaits(view, [group], 'aborted'),
    ]
    if (action === 'abort') return { audit, reply, instructions }
    const message = wait.blocker
      ? `group ${group} has no rollout to ${action}: job ${wait.job} is ${blockedText(group, wait.blocker)}`
      : `group ${group} is waiting for its upstream groups: it has no rollout to ${action}. To start the rollout now, run konor rollout skip-wait ${group}`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group, state: 'waiting' }, audit)
  }
  if (!isInState(record, 'rolling') || revision === undefined) {
    const state = stateValueOf(record)
    const message = `group ${group} is ${typeof state === 'string' ? state : 'rolling'}: it has no rollout to ${action}`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group, state }, audit)
  }
  const otherWave = wave === undefined ? undefined : refuseOtherWave(view, { group, revision, wave }, audit)
  if (otherWave !== undefined) return otherWave
  const type = action === 'pause' ? 'USER_PAUSED' : 'USER_RESUMED'
  const isRecorded = (action === 'pause' || action === 'resume') && at.fold >= SINCE.pausesOutlastCandidates
  const whenAccepted = [
    ...storeReceipt(view, input, position, holder === null ? {} : { job: holder }),
    ...(isRecorded ? [send(groupAddress(group), { type })] : []),
  ]
  const run = policyRunAddress(group, revision)
  if (
    action === 'abort' &&
    position.foldVersion >= SINCE.abortOverridesPolicy &&
    !honorsAbort(view.get(run), at)
  ) {
    const undo = send(groupAddress(group), { type: 'UNDO', reason: 'aborted' })
    return { audit, reply: null, instructions: [undo], whenAccepted }
  }
  const rollout = rolloutAddress(group, revision)
  // A user's pause holds the candidate's values, even if the rollout is already paused for another reason.
  if (action === 'pause' && isRecorded && isInState(record, 'rolling', 'paused'))
    return { audit, reply: null, instructions: [], whenAccepted }
  if (contextAt(view, rollout)?.awaitsResume === true) {
    if (action === 'resume')
      return { audit, reply: null, instructions: [send(rollout, { type: 'START' })], whenAccepted }
    const message = `cannot ${action}: the rollout of group ${group} is paused. To start it, run konor rollout resume ${group}`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group, state: 'paused' }, audit)
  }
  const { requests, pauseReason } = contextAt(view, run) ?? {}
  if (action === 'promote' && requests?.status === 'suspect' && pauseReason === undefined) {
    const message = `cannot promote the rollout of group ${group} while its requests may be worse: konor rollout status ${group} has the rates. To continue anyway, pause and resume it first`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group }, audit)
  }
  if (action === 'resume' && waitsForNodes(contextAt(view, rollout))) {
    const instructions = [send(rollout, { type: 'REFILL' }), send(run, { type: 'RESUME' })]
    return { audit, reply: null, instructions, whenAccepted }
  }
  return {
    audit,
    instructions: [send(run, { type: action.toUpperCase() as Uppercase<typeof action>, expectsReply: true })],
    whenAccepted,
    unhandledMessage: `cannot ${action} the rollout of group ${group}: ${whyUnhandled(view, record, revision, action)}`,
  }
}

function whyUnhandled(
  view: StateView,
  group: ActorRecord<'group'>,
  revision: number,
  action: ControlBody['action'],
): string {
  const { name, policy } = contextOf(group)
  const run = view.get(policyRunAddress(name, revision))
  const isPaused = isInState(group, 'rolling', 'paused')
  if (run === undefined || isDone(run)) return 'its policy has ended'
  if (action === 'resume' && !isPaused) return 'it is not paused'
  if (action === 'promote' && isPaused)
    return `it is paused. To continue it, run konor rollout resume ${name}`
  const rollout = contextAt(view, rolloutAddress(name, revision))
  const running = rollout?.policy?.name ?? policy
  const state = activeStateNames(stateValueOf(run)).join('.')
  const advice =
    action === 'promote'
      ? `To see what it waits for, run konor rollout status ${name}`
      : `To roll it back, run ${stopCommand(view, name, rollout)}`
  return `policy ${running} does not accept ${action.toUpperCase()} in the state ${state}. ${advice}`
}

/** Two users who promote the same wave must not release two waves. */
function refuseOtherWave(
  view: StateView,
  { group, revision, wave }: { readonly group: string; readonly revision: number; readonly wave: number },
  audit: Audit,
): CommandResult | undefined {
  const found = contextAt(view, rolloutAddress(group, revision))?.cohort?.wave ?? null
  if (found === wave) return undefined
  const where = found === null ? 'has not started a wave' : `is at wave ${found}`
  const message = `cannot promote wave ${wave}: the rollout of group ${group} ${where}`
  return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group, expected: wave, found }, audit)
}

/** Returns true if an abort would finish the policy and the policy's first message would be a rollback. */
function honorsAbort(run: ActorRecord | undefined, at: Stamp): boolean {
  if (run === undefined) return false
  try {
    const { snapshot, instructions } = run.machine.step(run.snapshot, { type: 'ABORT' }, at)
    return (
      snapshot.status === 'done' && instructions.find(one => one.do === 'tell')?.event.type === 'ROLL_BACK'
    )
  } catch {
    // The policy's statechart loops forever on this event.
    return false
  }
}

/** Rejects the action if the group's revision is no longer the one that the caller reviewed. */
function checkSeenRevision(
  record: ActorRecord<'group'>,
  seen: number | undefined,
  audit: Audit,
): CommandResult | undefined {
  const { name, candidate, committed } = contextOf(record)
  const found = candidate?.revision ?? committed?.revision ?? 0
  if (seen === undefined || seen === found) return undefined
  const message = `group ${name} is now at revision ${found}, not ${seen}: review it and try again`
  return refuse('KONOR_ENGINE_VERSION_MOVED', message, { group: name, expected: seen, found }, audit)
}

export interface RollbackBody {
  readonly job: JobInput
  readonly group: string
  readonly to: number | null
  readonly seen?: number
}

/**
 * Accepts and starts a rollback in one record. It waits for no lock, because it may roll back the lock holder's
 * change.
 */
export const rollbackCommand: CommandHandler<RollbackBody> = (view, input, _, position) => {
  const { job, group, to, seen } = input.body
  const audit: Audit = {
    action: GROUP_ROLLBACK_ACTION,
    resource: groupAddress(group),
    detail: { job: job.id, to },
  }
  const settled = replayedResult(view, input, position)
  if (settled !== undefined) return settled
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return notFound('group', group, audit)
  const moved = checkSeenRevision(record, seen, audit)
  if (moved !== undefined) return moved
  const target = rollbackTarget(contextOf(record), to)
  const isRolling = isInState(record, 'rolling')
  if (to !== null && target === undefined) return notFound(`revision of ${group}`, String(to), audit)
  if (!isRolling && target === undefined) {
    const message = `group ${group} has no earlier revision to roll back to`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group }, audit)
  }
  // The open job limit never blocks a rollback, except in older records.
  const full = position.foldVersion < SINCE.rollbackAlwaysFits ? checkOpenJobLimit(view, audit) : undefined
  if (full !== undefined) return full
  // A waiting change was tested on top of the content that this rollback removes.
  const changesCommitted =
    to === null
      ? contextOf(record).candidate === null
      : target?.digest !== contextOf(record).committed?.digest
  const stopsWaits = position.foldVersion >= SINCE.waitsHoldNoLock && changesCommitted
  const restore = to === null || target === undefined ? null : contentOf(target)
  return {
    audit,
    reply: { job: job.id },
    instructions: [
      ...storeReceipt(view, input, position, { job: job.id }),
      ...(stopsWaits ? stopWaits(view, [group], ROLLED_BACK_WHILE_WAITING) : []),
      ...acceptJob(view, { ...job, restore }),
    ],
  }
}

function contentOf(content: NonNullable<GroupContext['committed']>): RestoredContent {
  const { revision, digest, sizeBytes, sets, pins, adopted } = content
  const optional = { ...variantFields(content), ...(adopted && { adopted }) }
  return { revision, digest, sizeBytes, sets, pins, ...optional }
}

export interface CancelBody {
  readonly job: string
  readonly mode: CancelMode
}

export const cancelCommand: CommandHandler<CancelBody> = (view, input, _, position) => {
  const { job, mode } = input.body
  const audit: Audit = { action: 'job.cancel', resource: jobAddress(job), detail: { mode } }
  const settled = replayedResult(view, input, position)
  if (settled !== undefined) return settled
  const record = view.get(jobAddress(job))
  if (record === undefined) return notFound('job', job, audit)
  if (isInState(record, 'following')) {
    const by = contextOf(record).supersededBy
    const message = `job ${by} has taken over the changes of job ${job}: cancel that job${undoAdvice(view, by ?? '', ', or run')}`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { job, supersededBy: by }, audit)
  }
  const delivery =
    position.foldVersion >= SINCE.deliveredJobsStay && !isDone(record)
      ? earlyDelivery(view, contextOf(record))
      : undefined
  if (delivery?.isWhole === true) {
    const message = `job ${job} was not cancelled, because an earlier job's rollout includes its changes${undoAdvice(view, job, ': to remove them, run')}`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { job, groups: delivery.groups }, audit)
  }
  return {
    audit,
    instructions: [send(jobAddress(job), { type: 'CANCEL', mode, expectsReply: true })],
    whenAccepted: storeReceipt(view, input, position, { job }),
  }
}
