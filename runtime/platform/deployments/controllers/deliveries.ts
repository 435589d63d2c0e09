import type { DeploymentOperation } from '../../../../actors/deployment/context.ts'
import { deploymentStateAddress, jobAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import type { Delivery } from '../../../../actors/domain/delivery.ts'
import { BRANCH_DEFAULT, type SourceSpec } from '../../../core/contract/source-views.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Progress, Task } from '../../../network/links/runner-protocol.ts'
import { factsInput } from './record-progress.ts'
import { declaredDocument } from '../../../core/leader/state-queries.ts'

/**
 * Returns a task's `target` field. No other part of the source leaves central, because a runner has its own
 * credentials.
 */
export function targetField(
  view: StateView,
  { options, jobs, to, isUpgrade, follows }: DeploymentOperation,
  what: Task['do'],
): Pick<Task, 'target'> {
  const source = options?.deliver && declaredDocument(view, 'source', options.deliver.git)
  if (source === undefined) return {}
  const { url, branch = BRANCH_DEFAULT, path = '' } = source.spec as unknown as SourceSpec
  const isRepair = to === 'repair' && what !== 'preview'
  const isAutomatic = to === 'change' && (isUpgrade === true || follows !== undefined)
  const [job = ''] = jobs
  const message = options?.deliver?.message && contextAt(view, jobAddress(job))?.message
  return {
    target: {
      url,
      branch,
      path,
      job,
      isRepair,
      ...(isAutomatic && { isAutomatic }),
      ...(message && { message }),
    },
  }
}

/**
 * Records the delivery status that a deployment's runner observed. A report from outside the open task, such as from a
 * diff, counts only while the deployment is idle and only for the commit that central knows.
 */
export async function recordDelivery(
  leader: SealingLeader,
  node: string,
  { path, task, delivery }: Progress,
): Promise<void> {
  if (delivery === undefined) return
  const isNew = (view: StateView): boolean => {
    const stack = contextAt(view, deploymentStateAddress(path))
    if (stack?.runner?.node !== node || isSame(stack.delivery, delivery)) return false
    return stack.task === null ? stack.delivery?.commit === delivery.commit : stack.task.id === task
  }
  if (!isNew(leader.view)) return
  await leader.submit(({ view }) => {
    const open = contextAt(view, deploymentStateAddress(path))?.task?.id ?? null
    const events = isNew(view) ? [{ type: 'DELIVERED', delivery } as const] : []
    return { input: factsInput({ path, task: open, events }) }
  })
}

function isSame(known: Delivery | undefined, seen: Delivery): boolean {
  return digestOf((known ?? null) as unknown as CborValue) === digestOf(seen as unknown as CborValue)
}
