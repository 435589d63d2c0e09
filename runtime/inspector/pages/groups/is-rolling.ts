import type { GroupView } from '../../../core/contract/views.ts'

export function isRolling({ state }: GroupView): boolean {
  return state === 'rolling'
}
