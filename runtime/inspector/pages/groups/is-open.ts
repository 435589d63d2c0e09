import type { GroupView } from '../../../core/contract/views.ts'
import { isFullyRolledOut } from '../../../core/kinds/group/revision-progress.ts'

export function isRolling({ state }: GroupView): boolean {
  return state === 'rolling'
}

/** Whether the group can change without an event. Slow nodes apply a revision late. */
export function isOpen({ statuses = [], counts }: GroupView): boolean {
  return (
    statuses.some(({ subject }) => subject === 'rollout' || subject === 'pending') ||
    !isFullyRolledOut({ counts })
  )
}
