import type { DeploymentContext } from '../../../../actors/deployment/context.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import {
  type DeploymentState,
  isInDesiredState,
  heldOutputsText,
} from '../../../core/contract/deployment-states.ts'
import { isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { upstreamOf } from '../../../core/kinds/group/order.ts'
import { jobsChanging, mayStillDeliver } from '../../../core/leader/job-scope.ts'
import { lacksOutputs } from '../../../core/leader/output-jobs.ts'
import { groupNamed, groupsLayering } from '../../../core/leader/state-queries.ts'
import { isOutdated } from '../dependencies.ts'

interface Hold {
  readonly held: string
  readonly heldIn?: readonly string[]
}

/** Returns why a deployment whose engine has finished is not fully in effect, and the command that ends that. */
export function holdOf(view: StateView, state: DeploymentState, stack: DeploymentContext): Hold | undefined {
  if (!isInDesiredState(state)) return undefined
  const { path, declared, applied } = stack
  const retry = `To try again, run konor rollout retry ${path}`
  if (applied?.digest !== declared.digest)
    return {
      held: `the latest change was aborted, so the previous configuration is still running. ${retry}. To discard the change, run konor rollout undo ${path}`,
    }
  if (isOutdated(view, stack))
    return { held: `a referenced output changed, but the resulting plan was aborted. ${retry}` }
  const heldIn = groupsLackingOutputs(view, path)
  return heldIn.length === 0 ? undefined : { held: heldOutputsText(heldIn), heldIn }
}

/** Returns the groups that need a retry to get a deployment's outputs, upstream groups first. */
export function groupsLackingOutputs(view: StateView, path: string): readonly string[] {
  const before = (name: string): readonly string[] => groupNamed(view, name)?.after?.groups ?? []
  return groupsLayering(view, path)
    .filter(group => needsRetry(view, group, path))
    .map(({ name }) => ({ name, upstreamCount: upstreamOf(name, before).length }))
    .sort((a, b) => a.upstreamCount - b.upstreamCount)
    .map(({ name }) => name)
}

function needsRetry(
  view: StateView,
  { name, sets, committed, previous }: GroupContext,
  path: string,
): boolean {
  const record = view.get(groupAddress(name))
  if (record === undefined || committed === null || !sets.includes(path)) return false
  // A node that rejected the committed revision still runs the previous one.
  const running = isInState(record, 'degraded') ? [committed, previous ?? committed] : [committed]
  return (
    running.some(({ pins }) => lacksOutputs(view, path, pins[path])) &&
    !jobsChanging(view, path).some(job => job.groups.includes(name) && mayStillDeliver(view, job, name))
  )
}
