// The job's side of group locks and of the freeze barrier.
import { CLUSTER, groupAddress, jobAddress, lockAddress } from '../domain/addresses.ts'
import { SINCE } from '../domain/fold-version.ts'
import { type Instruction, type Stamp, send } from '../domain/instruction.ts'
import type { On, Stamped } from '../domain/statechart.ts'
import { type JobContext, type JobEvent, tallyOf, usesLegacyWaits } from './context.ts'

type LockGranted = On<JobEvent, 'LOCK_GRANTED'>
type GroupEnded = On<JobEvent, 'GROUP_ENDED'>

export function lockOf(group: string): string {
  return `group/${group}`
}

export function groupOfLock(resource: string): string {
  return resource.slice(lockOf('').length)
}

/** Caches each job's locks as a set. They never change, and the job checks one whenever a group finishes. */
const lockSets = new WeakMap<readonly string[], ReadonlySet<string>>()

export function locksAtStart({ locks }: Pick<JobContext, 'locks'>, group: string): boolean {
  const all = lockSets.get(locks) ?? new Set(locks)
  lockSets.set(locks, all)
  return all.has(lockOf(group))
}

/** Whether the job can hold only the locks in `locks`, because it runs no plan or has legacy waits. */
function hasFixedLocks({ hasOwnWaits }: JobContext): boolean {
  return hasOwnWaits !== true
}

/** A rollback under `rollback-all` is immediate, like any undo. */
export function acquire({ id, immediate, isGoingBack }: JobContext, resource: string): Instruction {
  const pace = isGoingBack === true ? 'undo' : immediate
  return send(lockAddress(resource), { type: 'ACQUIRE', job: id, ...(pace && { immediate: pace }) })
}

export function release(context: JobContext, group: string): readonly Instruction[] {
  return !hasFixedLocks(context) || locksAtStart(context, group)
    ? [send(lockAddress(lockOf(group)), { type: 'RELEASE', job: context.id })]
    : []
}

/** Until all groups have started, a legacy job may have to replan all of them. */
function mayRelease({ onFailure, outcomes, sharesGroups }: JobContext, { fold }: Stamp): boolean {
  const isIndependent = onFailure === 'keep' || sharesGroups === true
  return fold >= SINCE.groupsReleasedEarly && isIndependent && tallyOf(outcomes).starting === 0
}

/**
 * A freeze does not block a job that was allowed to pass it, or a rollback under `rollback-all`. That rollback reaches
 * the freeze check only if the job shares its groups, because it must then lock them again.
 */
function mayPassFreeze({ passesFreeze, isGoingBack, sharesGroups }: JobContext): boolean {
  return passesFreeze === true || (isGoingBack === true && sharesGroups === true)
}

export function requestFreezeCheck(context: JobContext): Instruction {
  return mayPassFreeze(context)
    ? send(jobAddress(context.id), { type: 'ADMITTED' })
    : send(CLUSTER, { type: 'ENTER', job: context.id })
}

export const lockGuards = {
  hasAllLocks: ({ held, locks, lost }: JobContext): boolean => held >= locks.length && lost === undefined,
  isLostLock: ({ lost = [] }: JobContext, { resource }: LockGranted): boolean => lost.includes(resource),
}

export const lockUpdates = {
  countGrantedLock: ({ held }: JobContext): Partial<JobContext> => ({ held: held + 1 }),
  addLostLock: ({ lost = [] }: JobContext, { resource }: On<JobEvent, 'LOCK_LOST'>): Partial<JobContext> => ({
    lost: [...lost, resource],
  }),
  removeLostLock({ lost = [] }: JobContext, { resource }: LockGranted): Partial<JobContext> {
    const others = lost.filter(one => one !== resource)
    return { lost: others.length === 0 ? undefined : others }
  },
}

export const lockInstructions = {
  requestFreezeCheck,
  forwardLockWanted: ({ outcomes }: JobContext): readonly Instruction[] =>
    outcomes
      .filter(({ outcome }) => outcome === 'pending')
      .map(({ group }) => send(groupAddress(group), { type: 'LOCK_WANTED' })),
  cancelFreezeCheck: ({ id }: JobContext): Instruction => send(CLUSTER, { type: 'WITHDRAW', job: id }),
  requestNextLock(context: JobContext): readonly Instruction[] {
    const resource = context.locks[context.held]
    return resource === undefined ? [] : [acquire(context, resource)]
  },
  releaseLocks(context: JobContext): readonly Instruction[] {
    const { id, locks, held, groups } = context
    // Include the next lock, because the job may still be in its queue.
    const resources = hasFixedLocks(context) ? locks.slice(0, held + 1) : groups.map(lockOf)
    return resources.map(resource => send(lockAddress(resource), { type: 'RELEASE', job: id }))
  },
  // Release early, so that other jobs need not wait for the slowest group.
  releaseGroupLock: (context: JobContext, { group, at }: GroupEnded): readonly Instruction[] =>
    mayRelease(context, at) ? release(context, group) : [],
  releaseEndedGroupLocks: (context: JobContext, { at }: Stamped): readonly Instruction[] =>
    mayRelease(context, at)
      ? context.outcomes
          .filter(({ outcome }) => outcome !== 'pending')
          .flatMap(({ group }) => release(context, group))
      : [],
  releaseBlockedGroupLock: (
    context: JobContext,
    { group }: On<JobEvent, 'GROUP_BLOCKED'>,
  ): readonly Instruction[] => release(context, group),
  releaseWaitingGroupLock: (
    context: JobContext,
    { group }: On<JobEvent, 'GROUP_WAITING'>,
  ): readonly Instruction[] =>
    !usesLegacyWaits(context) && locksAtStart(context, group) ? release(context, group) : [],
}
