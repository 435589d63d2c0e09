// Commands for a group whose change waits for upstream groups.
import type { ActorIndex, StateView } from '../../kernel/kernel-state.ts'
import type { Blocker, WaitContext } from '../../../../actors/wait/statechart.ts'
import { type ActorRecord, contextAt, contextOf, isDone, isInState } from '../../kernel/actor-record.ts'
import type { Address } from '../../../../actors/domain/address.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { waitAddress, groupAddress, jobAddress } from '../../../../actors/domain/addresses.ts'
import type { CommandHandler, Audit } from '../../kernel/input.ts'
import { replayedResult, storeReceipt } from './idempotency.ts'
import { groupNamed } from '../state-queries.ts'
import { notFound, refuse } from './refusals.ts'
import { send, type Instruction } from '../../../../actors/domain/instruction.ts'
import type { DeclareBody } from './declare-body.ts'
import { checkGroup } from './group-rights.ts'
import { userOf } from '../../governance/user.ts'
import { undoAdvice } from '../output-jobs.ts'

/** Indexes the waits at `wait/GROUP/JOB`. */
const BY_GROUP: ActorIndex<'wait'> = {
  kind: 'wait',
  keysOf(record) {
    const { group, name = group } = contextOf(record)
    return name === group ? [] : [group]
  },
}

/** Returns the waits of the changes that have not started in this group, oldest first. */
export function waitRecordsOf(view: StateView, group: string): readonly ActorRecord<'wait'>[] {
  const older = view.get(waitAddress(group))
  const seqOf = (record: ActorRecord<'wait'>): number =>
    contextAt(view, jobAddress(contextOf(record).job))?.createdSeq ?? 0
  return [...(older ? [older] : []), ...view.listUnder(BY_GROUP, group)].sort((a, b) => seqOf(a) - seqOf(b))
}

export function waitsOf(view: StateView, group: string): readonly WaitContext[] {
  return waitRecordsOf(view, group).map(contextOf)
}

/** Returns the oldest change that waits for this group's upstream groups, or else for its lock or at the gate. */
export function waitOf(view: StateView, group: string): WaitContext | undefined {
  const records = waitRecordsOf(view, group)
  const record =
    records.find(
      one => !isInState(one, 'due') && !isInState(one, 'planning') && !isInState(one, 'blocked'),
    ) ?? records[0]
  return record && contextOf(record)
}

/** Returns the jobs that are rolling out to a group or wait before it. */
export function jobsInGroup(view: StateView, group: string): readonly string[] {
  const holder = groupNamed(view, group)?.holder ?? null
  return [...(holder === null ? [] : [holder]), ...waitsOf(view, group).map(({ job }) => job)]
}

export function blockedText(group: string, { job, cause }: Blocker): string {
  return `waiting for job ${job} to finish in ${group}, because without that job ${cause}`
}

function addressOfWait({ group, name = group }: WaitContext): Address<'wait'> {
  return waitAddress(name)
}

/** Starts the rollout of the oldest waiting change now. A freeze still applies. */
export const skipWaitCommand: CommandHandler<{ readonly group: string }> = (view, input, _, position) => {
  const { group } = input.body
  const wait = waitOf(view, group)
  const detail = wait === undefined ? {} : { job: wait.job, after: wait.upstream.map(one => one.group) }
  const audit: Audit = { action: 'rollout.skip-wait', resource: groupAddress(group), detail }
  const settled = replayedResult(view, input, position)
  if (settled !== undefined) return settled
  if (groupNamed(view, group) === undefined) return notFound('group', group, audit)
  if (wait === undefined) {
    const message = `no change is waiting for the upstream groups of ${group}. To roll out a change that was stopped, add --retry`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group }, audit)
  }
  if (wait.blocker !== undefined) {
    const message = `job ${wait.job} is ${blockedText(group, wait.blocker)}. This wait cannot be skipped${undoAdvice(view, wait.job, '. To stop the change, run')}`
    return refuse('KONOR_ENGINE_NOT_POSSIBLE', message, { group }, audit)
  }
  const reply = { job: wait.job }
  return {
    audit,
    reply,
    instructions: [
      ...storeReceipt(view, input, position, reply),
      send(addressOfWait(wait), { type: 'SKIP' }),
    ],
  }
}

/** Stops the changes that wait before these groups. A rollback under `rollback-all` continues. */
export function stopWaits(
  view: StateView,
  groups: readonly string[],
  reason: string,
): readonly Instruction[] {
  return groups
    .flatMap(group => waitsOf(view, group))
    .filter(({ restoresAs }) => restoresAs === undefined)
    .map(wait => send(addressOfWait(wait), { type: 'STOP', job: wait.job, reason }))
}

/**
 * Stops the changes that wait in the groups of a superseding job. Before fold version 16, a rollback also ended the
 * ordered jobs that would have delayed it.
 */
export function supersedeWaits(
  view: StateView,
  by: string,
  { job, supersede }: DeclareBody,
  foldVersion: number,
): readonly Instruction[] {
  const reason = `superseded by job ${job.id}`
  if (supersede === true) return stopWaits(view, job.groups, reason)
  if (foldVersion >= SINCE.waitsHoldNoLock) return []
  if (job.skipsWait !== true && job.broughtBack === undefined) return []
  const groups = new Set(job.groups)
  return view.list('job').flatMap(record => {
    const other = contextOf(record)
    const ordered = isDone(record)
      ? []
      : (other.plan?.order ?? []).map(({ group }) => group).filter(group => groups.has(group))
    if (ordered.length === 0) return []
    const shared = other.touched.filter(path => job.touched.includes(path)).length
    const hasMore = shared < other.touched.length || other.relayered.length > 0 || other.stacks !== undefined
    const isRelated = shared > 0 && (isInState(record, 'rolling') || !hasMore)
    if (!isRelated && other.groups.some(group => checkGroup(view, userOf(view, by), group) !== undefined))
      return []
    return isInState(record, 'rolling')
      ? ordered.map(group => send(waitAddress(group), { type: 'STOP', job: other.id, reason }))
      : [send(record.address, { type: 'REPLACED', by: job.id })]
  })
}
