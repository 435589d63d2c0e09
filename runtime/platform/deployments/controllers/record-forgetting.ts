import type { StackContext } from '../../../../actors/stack/context.ts'
import { CLUSTER } from '../../../../actors/vocabulary/addresses.ts'
import { encodeCanonical } from '../../../../actors/vocabulary/canonical/encode-canonical.ts'
import { countChanges } from '../../../../actors/vocabulary/engine-plan.ts'
import { forgettingText } from '../../../core/contract/deployment-views.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { TaskResult } from '../../../network/links/runner-protocol.ts'
import { withBlobs } from '../../../server/central/writes/preview.ts'
import { deniedApply, factsInput, recordProgress } from './record-progress.ts'

/**
 * Completes the tasks of a forget operation on behalf of the runner, with an empty plan and then an apply without
 * outputs. The operation therefore passes the approval gate and the rules, and withdraws its outputs, like any
 * deletion.
 */
export function recordForgetting(
  options: Parameters<typeof recordProgress>[0],
  { path, task, runner }: StackContext,
): Promise<unknown> | undefined {
  const { leader } = options
  if (task === null || runner === null) return undefined
  if (task.do === 'apply' && contextAt(leader.view, CLUSTER)?.frozen !== null) return undefined
  const text = forgettingText(path)
  const result: TaskResult =
    task.do === 'plan'
      ? { is: 'planned', counts: countChanges([]), changes: [], text }
      : { is: 'done', outputs: encodeCanonical({}) }
  return withBlobs(leader, preparation => deniedApply(preparation, path)).then(async denied => {
    if (denied !== undefined)
      return leader.submit(() => ({ input: factsInput({ path, task: task.id, events: [denied] }) }))
    return recordProgress(options, runner.node, { t: 'progress', task: task.id, path, log: [text], result })
  })
}
