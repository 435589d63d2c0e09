// Commands for a group whose change waits for upstream groups.
import type { StateView } from '../../kernel/kernel-state.ts'
import type { WaitContext } from '../../../../actors/wait/statechart.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import { waitAddress, groupAddress, jobAddress } from '../../../../actors/vocabulary/addresses.ts'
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
 * Returns the groups whose waiting change a job stops. A rollback stops a change of the same path. It stops an
 * unrelated change only if its author could also abort that change.
 */
export function overtakenWaits(
  view: StateView,
  by: string,
  { job, supersede }: DeclareBody,
): readonly string[] {
  if (supersede === true) return job.groups
  if (job.skipsWait !== true) return []
  return job.groups.filter(group => {
    const waiting = waitOf(view, group)?.job
    const touched = waiting === undefined ? undefined : contextAt(view, jobAddress(waiting))?.touched
    if (touched === undefined) return false
    return (
      touched.some(path => job.touched.includes(path)) ||
      checkGroup(view, personOf(view, by), group) === undefined
    )
  })
}
