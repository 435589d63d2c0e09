// Decides which ConfigSets of a write get a new version, and checks the version that the caller expects.

import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { EntryChange } from '../../../contract/writes.ts'
import { samePlaintext } from '../../../governance/seal-entries.ts'
import type { Blob } from '../../../../journal/journal.ts'
import type { ManifestDocument } from '../../../manifest/manifest-document.ts'
import { jobDeliveringHead } from '../versions/baseline.ts'
import { headOf } from './compile-job.ts'
import type { JobIntent } from './plan-job.ts'
import {
  prepareSetChange,
  declaredSet,
  type DeclaredSet,
  repeatedChangeOf,
  versionOfKey,
} from '../versions/documents-to-changes.ts'
import type { SetChange } from '../../commands/declare-body.ts'
import type { Preparation, JobRequest } from '../../preparation.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { groupsLayering } from '../../state-queries.ts'

export interface NewVersions {
  readonly changes: readonly SetChange[]
  readonly blobs: readonly Blob[]
  /** The ConfigSets that get no new version. */
  readonly unchanged: ReadonlySet<ManifestDocument>
  /** The paths whose content differs from their heads. */
  readonly changedPaths: ReadonlySet<string>
}

/** Creates versions for the ConfigSets that differ from their heads or are `redeclared`. */
export function newVersions(
  preparation: Preparation,
  declared: readonly ManifestDocument[],
  redeclared: readonly string[],
): NewVersions {
  const changedPaths = new Set<string>()
  const changes: SetChange[] = []
  const blobs: Blob[] = []
  const unchanged = new Set<ManifestDocument>()
  for (const document of declared) {
    if (document.kind !== 'ConfigSet') continue
    const { path, entries, labels } = document
    const head = declaredSet(preparation, path)
    const changed = prepareSetChange(path, head, entries, labels, samePlaintext(preparation.seals, path))
    if (changed === undefined) {
      if (redeclared.includes(path)) changes.push(repeatedChangeOf(path, head))
      else unchanged.add(document)
      continue
    }
    changedPaths.add(path)
    changes.push(changed.change)
    blobs.push(...changed.blobs)
  }
  return { changes, blobs, unchanged, changedPaths }
}

/**
 * Returns the declared paths that get a new version even if their content equals the head. A job needs its own version
 * if it is immediate, or if it supersedes a job that is still delivering the head.
 */
export function pathsToRedeclare(
  view: StateView,
  { changes, immediate }: JobIntent,
  { options }: JobRequest,
): readonly string[] {
  const isSuperseding = options.supersede === true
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

export function refuseChangedVersion({ path, ifMatch }: EntryChange, head: DeclaredSet): void {
  if (ifMatch === undefined) return
  const { version, key } = ifMatch
  const found = key === undefined ? (head.deleted ? 0 : head.version) : versionOfKey(head, key)
  if (found !== version)
    throw versionConflictError(key === undefined ? path : `${path}/${key}`, version, found)
}

export function versionConflictError(what: string, expected: number, found: number): KonorError {
  return new KonorError('KONOR_ENGINE_VERSION_MOVED', `${what} is at version ${found}, not ${expected}`, {
    details: { path: what, expected, found },
  })
}
