import type { GroupView } from '../../contract/views.ts'

/** Whether `konor rollout keep` applies: a change was rolled back, and no other change is in progress. */
export function canKeepRunning({ candidate, held }: GroupView): boolean {
  return (
    candidate === undefined &&
    held.some(({ pinned }) => pinned !== null) &&
    held.every(({ job }) => job === undefined)
  )
}
