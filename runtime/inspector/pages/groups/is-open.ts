import type { GroupView } from '../../../core/contract/views.ts'
import { isFullyRolledOut } from '../../../core/kinds/group/revision-progress.ts'

export function isRolling({ state }: GroupView): boolean {
  return state === 'rolling'
}

/** Whether nodes may still be converging. Slow nodes apply a revision after it is committed. */
export function isOpen({ state, counts }: GroupView): boolean {
  return state === 'paused' || !isFullyRolledOut({ counts })
}
