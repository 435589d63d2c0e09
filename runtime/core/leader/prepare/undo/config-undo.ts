// `config undo`: removes a ConfigSet's last change, or restores one of its versions.

import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { EntryChange } from '../../../contract/writes.ts'
import { firstHiddenSet } from '../../../governance/reader.ts'
import type { DeclareBody } from '../../commands/declare-body.ts'
import { versionsAt } from '../../job-scope.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { documentAt } from '../versions/edited-set.ts'
import { changeVersions } from '../versions/patches.ts'
import { refuseChangedVersion } from '../plan/new-versions.ts'
import { type PreparedApply, prepareEntries } from '../prepare-apply.ts'
import {
  patchesOfVersion,
  prepareRestorations,
  refuseLaterChange,
  splitBy,
  wholeUndo,
} from './undo-patches.ts'
import type { Split } from '../checks/whole-jobs.ts'

/** Throws `KONOR_ENGINE_UNDO_CONFLICT` if a group would keep the part of a job that is in another ConfigSet. */
export function prepareConfigUndo(
  preparation: Preparation,
  request: JobRequest,
  change: EntryChange,
): PreparedApply {
  const { view } = preparation
  const { path, from } = change
  // The errors below describe the path. For a hidden one, this prepares the denial.
  if (firstHiddenSet(view, request.caller.principal, [documentAt(path, {}, {})]) !== undefined)
    return prepareEntries(preparation, request, change)
  if (from !== undefined) return prepareVersion(preparation, request, { ...change, from })
  const versions = versionsAt(view, path)
  if (versions.length === 0)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `ConfigSet ${path} not found`, { details: { path } })
  refuseChangedVersion(change, declaredSet(preparation, path))
  for (const last of changeVersions(view, path)) {
    // The undo of a recreation restores the deleted values.
    const deletion = versions.filter(one => one.deleted && one.version === last.version - 1)
    const patches = [...deletion, last].flatMap(one => patchesOfVersion(preparation, path, one))
    const undo = wholeUndo(preparation, patches, split => {
      if (split.patches.some(one => one.path !== path)) throw splitError(path, split)
    })
    // Skip a change that is no longer declared and runs nowhere.
    if (undo.restorations.every(({ keys }) => keys.length === 0)) continue
    refuseLaterChange(preparation, request, last.job, undo)
    return prepareRestorations(preparation, request, undo)
  }
  const message = `${path} has no earlier, different version that was not rolled back: specify the version to restore`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { path } })
}

function prepareVersion(
  preparation: Preparation,
  request: JobRequest,
  change: EntryChange & { readonly from: number },
): PreparedApply {
  const { path, from } = change
  const prepared = prepareEntries(preparation, request, change)
  if ((prepared.input.body as unknown as DeclareBody).job.immediate !== 'undo') return prepared
  const groups = (prepared.from?.compiled.explanations ?? []).flatMap(({ group, after }) =>
    after.flatMap(layer => (layer.path === path ? [[group, layer.entries] as const] : [])),
  )
  const restoration = { path, groups: new Map(groups), baseVersion: from }
  const split = splitBy(preparation, [restoration], (one, version) => one === path && version > from)
  if (split !== undefined) throw splitError(path, split)
  return prepared
}

/** The caller may be unable to view the other ConfigSet or the group, so the error names neither. */
function splitError(path: string, { job }: Split): KonorError {
  const message = `cannot undo only ${path}: job ${job} changed it together with another ConfigSet of the same group, which would keep its new values. To undo both, run konor job undo ${job}`
  return new KonorError('KONOR_ENGINE_UNDO_CONFLICT', message, { details: { job, path } })
}
