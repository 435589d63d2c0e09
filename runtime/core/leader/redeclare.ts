import type { StateView } from '../kernel/kernel-state.ts'
import { jobDeliveringHead } from './baseline.ts'
import { headOf } from './compile-job.ts'
import type { JobIntent } from './plan-job.ts'
import { groupsLayering } from './state-queries.ts'

/**
 * Returns the declared paths that get a new version even if their content equals the head. A job needs its own version
 * if it is immediate, or if it supersedes a job that is still delivering the head.
 */
export function pathsToRedeclare(
  view: StateView,
  { changes, immediate }: JobIntent,
  isSuperseding: boolean,
): readonly string[] {
  return [...changes]
    .filter(
      ([path, { replaced }]) =>
        (immediate !== undefined && replaced.size > 0) || (isSuperseding && isHeadPending(view, path)),
    )
    .map(([path]) => path)
}

function isHeadPending(view: StateView, path: string): boolean {
  const head = headOf(view, path)
  if (head === undefined) return false
  return groupsLayering(view, path).some(
    ({ name, candidate, committed }) =>
      committed?.pins[path]?.version !== head.version &&
      (candidate?.pins[path]?.version === head.version || jobDeliveringHead(view, path, name) !== undefined),
  )
}
