// A node whose processes began to crash just after an undo returns to the undone values. Only a retry ends that.

import { groupAddress, jobAddress } from '../../../../actors/domain/addresses.ts'
import type { JobOutcome } from '../../../../actors/job/context.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { declareInput } from '../../../core/leader/input-of.ts'
import { plainJob } from '../../../core/leader/prepare/plan/job-input.ts'
import { countedNodes } from '../../../core/leader/waves/affected-nodes.ts'
import { isAuthorized, jobRequest, submitJob, type WritesContext } from './writes-context.ts'

/**
 * Makes the nodes that fell back from an undo try it again, and returns warnings for the caller. Unlike
 * `rollout retry`, it delivers no held values.
 */
export async function retryUndo(
  context: WritesContext,
  undo: string,
  caller: Caller,
): Promise<readonly string[]> {
  const { view } = context.leader
  const groups = (contextAt(view, jobAddress(undo))?.outcomes ?? [])
    .filter(outcome => hasFallback(view, undo, outcome))
    .map(({ group }) => group)
  const retry = groups.filter(group => isAuthorized(context, caller, 'control', { group }))
  const warnings =
    retry.length < groups.length
      ? [
          'nodes fell back from this undo in a group that you may not control: its publisher must run konor rollout retry GROUP',
        ]
      : []
  if (retry.length === 0) return warnings
  // A receipt would answer a repeat of this request with the retry's job instead of the undo.
  const { idempotencyKey: _, ...withoutReceipt } = caller
  const request = jobRequest(context, withoutReceipt, 'rollout.retry')
  const input = declareInput(request, { job: plainJob(request, 'retry', retry, []), retry })
  await submitJob(context, request, () => ({ input }))
  return [
    `nodes of ${keysText(retry)} had fallen back from this undo, and now try it again. To see the result, run konor rollout status ${retry[0]}`,
    ...warnings,
  ]
}

/** An outcome has no revision while its job is running. */
function hasFallback(view: StateView, undo: string, { group, revision }: JobOutcome): boolean {
  const own =
    revision ?? contextAt(view, groupAddress(group))?.revisions.find(({ job }) => job === undo)?.revision
  return (
    own !== undefined &&
    countedNodes(view, group).some(
      ({ fallback, active }) => (fallback?.from ?? 0) >= own && (active ?? 0) < own,
    )
  )
}
