import { groupAddress } from '../../../actors/domain/addresses.ts'
import type { Caller } from '../../core/contract/caller.ts'
import type { AccessReads } from '../../core/contract/reads.ts'
import type { GroupView } from '../../core/contract/views.ts'
import { oncePerKey } from '../../lib/collections/once-per-key.ts'

/**
 * Returns a function that removes the actions that a caller may not take. An undo needs rights to the job's paths, and
 * not to the group. Hundreds of groups can share a job, so the function remembers that answer.
 */
export function keepPermittedActions(
  access: Pick<AccessReads, 'blocker' | 'mayUndo'>,
  { principal, scopes }: Pick<Caller, 'principal' | 'scopes'>,
): (group: GroupView) => GroupView {
  const mayUndo = oncePerKey((job: string) => access.mayUndo(principal, job))
  return group => {
    let mayControl: boolean | undefined
    const statuses = (group.statuses ?? []).map(status => ({
      ...status,
      actions: status.actions.filter(action => {
        if (!scopes.includes('admin')) return false
        if (action === 'undo') return status.job !== undefined && mayUndo(status.job)
        mayControl ??= access.blocker(principal, groupAddress(group.name)) === undefined
        return mayControl
      }),
    }))
    return { ...group, statuses }
  }
}
