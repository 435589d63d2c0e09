import { groupAddress, lockAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import { groupsBehindHead, jobDeliveringHead } from './baseline.ts'
import { headOf } from './compile-job.ts'
import type { PathRequest } from './edited-set.ts'
import { groupsLayering } from './state-queries.ts'

/**
 * Returns the declared paths that get a new version even if their content equals the head. A job needs its own version
 * in two cases:
 *
 * - It supersedes a job that is still delivering the head. That job may end without delivering it.
 * - It repeats a rolled-back edit and has to queue. A queued edit is rebuilt from the versions of the open jobs
 *   (`baselineOf`), so an edit without a version would be lost.
 */
export function pathsToRedeclare(
  view: StateView,
  declared: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[],
  isSuperseding: boolean,
): readonly string[] {
  const edited = new Set(pathRequests.flatMap(({ edit }) => edit?.path ?? []))
  return declared
    .flatMap(document => (document.kind === 'ConfigSet' ? [document.path] : []))
    .filter(
      path =>
        (isSuperseding && isHeadPending(view, path)) || (edited.has(path) && isHeldInBusyGroup(view, path)),
    )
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

function isHeldInBusyGroup(view: StateView, path: string): boolean {
  return (
    groupsBehindHead(view, path).length > 0 &&
    groupsLayering(view, path).some(
      ({ name }) => (contextAt(view, lockAddress(groupAddress(name)))?.holder ?? null) !== null,
    )
  )
}
