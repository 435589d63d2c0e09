// Commands for a group whose change waits for upstream groups.
import type { StateView } from '../../kernel/kernel-state.ts'
import type { WaitContext } from '../../../../actors/wait/statechart.ts'
import { contextAt, contextOf, isDone, isIn } from '../../kernel/actor-record.ts'
import { waitAddress, groupAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { CommandHandler, Audit } from '../../kernel/input.ts'
import { replayedResult, storeReceipt } from './idempotency.ts'
import { groupNamed } from '../state-queries.ts'
import { notFound, refuse } from './refusals.ts'
import { send, type Instruction } from '../../../../actors/vocabulary/instruction.ts'
import type { DeclareBody } from './declare-body.ts'
import { checkGroup } from './group-rights.ts'
import { personOf } from '../../governance/person.ts'

/** Returns the wait that holds back a change to this group, if there is one. */
export function waitOf(view: StateView, group: string): WaitContext | undefined {
  return contextAt(view, waitAddress(group))
}

/** Starts the rollout of a waiting change now. A freeze still applies. */
export const skipWaitCommand: CommandHandler = (view, input, _, position) => {
  const { group } = input.body as { group: string }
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
  const reply = { job: wait.job }
  return {
    audit,
    reply,
    instructions: [...storeReceipt(view, input, position, reply), send(waitAddress(group), { type: 'SKIP' })],
  }
}

/** Stops the changes that wait before these groups, which releases the groups' locks. */
export function stopWaits(
  view: StateView,
  groups: readonly string[],
  reason: string,
): readonly Instruction[] {
  return groups.flatMap(group => {
    const wait = waitOf(view, group)
    return wait === undefined ? [] : [send(waitAddress(group), { type: 'STOP', job: wait.job, reason })]
  })
}

/**
 * Stops the ordered changes that would delay a superseding job or a rollback by a soak. A rollback stops a waiting
 * change of the same path, and cancels a queued change of only its paths. It ends any other change only if its author
 * could also abort that change.
 */
export function overtakeWaits(
  view: StateView,
  by: string,
  { job, supersede }: DeclareBody,
): readonly Instruction[] {
  const reason = `superseded by job ${job.id}`
  if (supersede === true) return stopWaits(view, job.groups, reason)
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
    const isRelated = shared > 0 && (isIn(record, 'rolling') || !hasMore)
    if (!isRelated && other.groups.some(group => checkGroup(view, personOf(view, by), group) !== undefined))
      return []
    return isIn(record, 'rolling')
      ? ordered.map(group => send(waitAddress(group), { type: 'STOP', job: other.id, reason }))
      : [send(record.address, { type: 'REPLACED', by: job.id })]
  })
}
