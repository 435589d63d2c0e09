import type { JobContext } from '../../../../actors/job/context.ts'
import {
  groupAddress,
  jobAddress,
  lockAddress,
  policyRunAddress,
} from '../../../../actors/domain/addresses.ts'
import type { JobBlocker } from '../../../core/contract/views.ts'
import { awaitsPromotion, awaitsUser } from '../../../core/leader/awaits-user.ts'
import { type ActorRecord, contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { stateText } from './lookup.ts'
import { frozenJob } from './explain-rollout-wait.ts'
import { canUndo } from './group-statuses.ts'
import { carrierText, waitReason } from './wait-view.ts'
import type { Cause } from '../../../core/contract/cause.ts'
import { passingAdvice } from './stalled-rollout.ts'

/** Maximum queued jobs followed to find the job at the front. */
const CHAIN_MAX = 16

interface QueueWait {
  readonly reason: string
  readonly cause?: Cause
  readonly blockedBy?: JobBlocker
}

/** Returns the job that holds the next lock that this job needs. */
export function lockHolderOf(view: StateView, { locks, held, lost }: JobContext): string | undefined {
  const resource = lost?.[0] ?? locks[held]
  return resource === undefined ? undefined : (contextAt(view, lockAddress(resource))?.holder ?? undefined)
}

/**
 * Returns what a queued job waits for and the command that ends the wait, or undefined for any other job. The text
 * never quotes a process, because the inspector turns commands in it into buttons.
 */
export function queueWait(view: StateView, record: ActorRecord<'job'>): QueueWait | undefined {
  if (isInState(record, 'queued')) return waitForJobAhead(view, contextOf(record))
  let wait = lockAwaited(view, record)
  if (wait === undefined) return undefined
  let reason = `waiting for the lock ${wait.resource}`
  for (let depth = 1; wait.holder !== undefined; depth++) {
    const holder: ActorRecord<'job'> = wait.holder
    const job = contextOf(holder)
    reason += `, held by job ${job.id}`
    const group = wait.resource.slice('group/'.length)
    const frozen = frozenJob(view, job)
    if (frozen !== undefined)
      return {
        reason: `${reason}, ${frozen}`,
        cause: { code: 'frozen' },
        blockedBy: { job: job.id, group, command: 'konor thaw' },
      }
    const next: LockWait | undefined = depth < CHAIN_MAX ? lockAwaited(view, holder) : undefined
    if (next === undefined) {
      const { activity, command } = activityOf(view, holder, group)
      const blockedBy = { job: job.id, group, ...(command !== undefined && { command }) }
      const shared = carrierText(view, contextOf(record).id, group)
      if (shared !== undefined)
        return { reason: `${shared}. That job ${activity}`, blockedBy: { job: job.id, group } }
      const passing = passingAdvice(view, contextOf(record).id, group)
      return { reason: `${reason}, which ${activity} (${adviceFor(command)})${passing}`, blockedBy }
    }
    reason += `, which is waiting for the lock ${next.resource}`
    wait = next
  }
  return { reason }
}

/** The job ahead may be a colleague's, so the advice states when a command would stop it. */
function adviceFor(command: string | undefined): string {
  if (command === undefined) return 'the wait ends automatically'
  if (command.startsWith('konor rollout skip-wait')) return `to end the wait, run ${command}`
  return `the wait ends with that job; if its change is unwanted, run ${command}`
}

function waitForJobAhead(view: StateView, { id, behind: [job = ''] = [] }: JobContext): QueueWait {
  const { outcomes = [], groups = [] } = contextAt(view, jobAddress(job)) ?? {}
  const group = outcomes.find(({ outcome }) => outcome === 'pending')?.group ?? groups[0] ?? ''
  const command = `konor job cancel ${job} --abort`
  return {
    reason: `waiting for job ${job}, which delivers an earlier value of the same key (${adviceFor(command)})${passingAdvice(view, id, group)}`,
    blockedBy: { job, group, command },
  }
}

interface LockWait {
  readonly resource: string
  readonly holder: ActorRecord<'job'> | undefined
}

function lockAwaited(view: StateView, record: ActorRecord<'job'>): LockWait | undefined {
  const job = contextOf(record)
  const resource = job.lost?.[0] ?? job.locks[job.held]
  if (!isInState(record, 'locking') || resource === undefined) return undefined
  const holder = lockHolderOf(view, job)
  return { resource, holder: holder === undefined ? undefined : view.get(jobAddress(holder)) }
}

/** What the holder of a group's lock is doing, and the command that stops it. */
function activityOf(
  view: StateView,
  holder: ActorRecord<'job'>,
  name: string,
): { readonly activity: string; readonly command?: string } {
  const { id } = contextOf(holder)
  if (isInState(holder, 'locking')) return { activity: 'is queued', command: `konor job cancel ${id}` }
  if (!isInState(holder, 'rolling')) return { activity: 'is starting' }
  const wait = waitReason(view, id, name)
  if (wait !== undefined) return { activity: `is ${wait}`, command: `konor rollout skip-wait ${name}` }
  const group = view.get(groupAddress(name))
  if (group !== undefined && isInState(group, 'restoring')) return { activity: 'is rolling back' }
  const undo = group && canUndo({ view, record: group }, id) ? `konor job undo ${id}` : undefined
  if (group === undefined || !isInState(group, 'rolling'))
    return { activity: 'is rolling out to other groups', command: undo ?? `konor job cancel ${id} --abort` }
  const command = undo ?? `konor rollout abort ${name}`
  if (stateText(group) === 'rolling.paused') return { activity: 'is paused', command }
  const { candidate, committed } = contextOf(group)
  const revision = candidate?.revision ?? committed?.revision ?? 0
  const run = view.get(policyRunAddress(name, revision))
  if (run !== undefined && contextOf(run).gate !== undefined && !awaitsPromotion(run))
    return { activity: 'is waiting for nodes that its wave lost', command }
  if (run !== undefined && awaitsUser(run)) return { activity: 'is waiting for promotion', command }
  return { activity: `is rolling out revision ${revision}`, command }
}
