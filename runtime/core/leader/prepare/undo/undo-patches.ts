// The values of an undo. `job undo` and `config undo` differ only in the patches that they name.

import type { VersionEntry } from '../../../../../actors/configset/statechart.ts'
import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { findMap } from '../../../../lib/collections/find-map.ts'
import { isPathHidden } from '../../../governance/reader.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import { canonicalForm } from '../../../manifest/canonical-entries.ts'
import type { ManifestDocument } from '../../../manifest/manifest-document.ts'
import { keysText } from '../../committed-values.ts'
import { editTo, versionOfJob, versionsAt } from '../../job-scope.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import { groupNamed, groupsLayering } from '../../state-queries.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { editedSet, pathRequestOf } from '../versions/edited-set.ts'
import {
  agreeAt,
  changeVersions,
  declaredBefore,
  editedKeys,
  type Patch,
  patchOf,
  withTakenOver,
  writerOf,
} from '../versions/patches.ts'
import { type PreparedApply, prepareApply } from '../prepare-apply.ts'
import { isStillRestoring } from '../plan/replacing-plans.ts'
import { entriesIn, ranBefore } from '../versions/ran-before.ts'
import { deliveredPatches, type Restoration, restorationOf } from '../versions/restoration.ts'
import { type Split, WholeJobs } from '../checks/whole-jobs.ts'
import type { SkippedGroup } from '../../../../../actors/job/context.ts'

export interface Undo {
  readonly patches: readonly Patch[]
  readonly restorations: readonly Restoration[]
}

/** Removes patches, and the rest of each job that a group would otherwise keep in part. `onSplit` may refuse that. */
export function wholeUndo(
  preparation: Preparation,
  given: readonly Patch[],
  onSplit?: (split: Split) => void,
): Undo {
  const patches = given.toSorted((a, b) => a.version - b.version)
  const at = (path: string): readonly Patch[] => patches.filter(one => one.path === path)
  const paths = [...new Set(patches.map(({ path }) => path))]
  const restorations = paths.map(path => restorationOf(preparation, path, at(path)))
  const isUndone = (path: string, version: number): boolean =>
    at(path).some(one => versionOfJob(preparation.view, one.job, path)?.version === version)
  const split = splitBy(preparation, restorations, isUndone)
  if (split === undefined) return { patches, restorations }
  onSplit?.(split)
  const rest = split.patches.filter(({ path, version }) => !isUndone(path, version))
  return wholeUndo(preparation, [...patches, ...rest], onSplit)
}

export function splitBy(
  preparation: Preparation,
  restorations: readonly Pick<Restoration, 'path' | 'groups' | 'baseVersion'>[],
  isUndone: (path: string, version: number) => boolean,
): Split | undefined {
  const check = new WholeJobs(preparation, isUndone)
  const byPath = new Map(restorations.map(one => [one.path, one]))
  return findMap([...new Set(restorations.flatMap(({ groups }) => [...groups.keys()]))], name => {
    const group = groupNamed(preparation.view, name)
    return (
      group &&
      check.removedInPart(
        group,
        path => byPath.get(path)?.groups.get(name) ?? entriesIn(preparation, group.committed, path),
        (group.committed?.sets ?? []).flatMap(path => byPath.get(path) ?? []),
      )
    )
  })
}

/** Returns the patch of a version, with the patches of that path which its job took over. A creation stays. */
export function patchesOfVersion(
  preparation: Preparation,
  path: string,
  version: VersionEntry,
): readonly Patch[] {
  const job = contextAt(preparation.view, jobAddress(version.job))
  if (job !== undefined) return deliveredPatches(preparation, withTakenOver(preparation.view, job), path)
  return version.version > 1 ? [patchOf(preparation, path, version)] : []
}

/** Throws `KONOR_ENGINE_UNDO_CONFLICT` if a later change of an undone key is in effect. */
export function refuseLaterChange(
  preparation: Preparation,
  { caller }: JobRequest,
  id: string,
  { patches, restorations }: Undo,
): void {
  const { view } = preparation
  const undone = new Set(patches.map(({ job }) => job))
  for (const restoration of restorations) {
    const { path } = restoration
    const own = patches.filter(one => one.path === path)
    const firstOf = new Map(own.toReversed().flatMap(patch => patch.keys.map(key => [key, patch] as const)))
    for (const later of changeVersions(view, path)) {
      if (later.version <= (own[0]?.version ?? 0)) break
      if (undone.has(later.job) || editedKeys(view, later.job, path)?.every(key => !firstOf.has(key)))
        continue
      const shared = patchOf(preparation, path, later).keys.filter(key => {
        const first = firstOf.get(key)
        return first && first.version < later.version && !isReverted(preparation, restoration, first, key)
      })
      if (shared.length === 0) continue
      const inEffect = new Set(
        restorationOf(preparation, path, patchesOfVersion(preparation, path, later)).keys,
      )
      const keys = shared.filter(key => inEffect.has(key))
      if (keys.length === 0) continue
      if (isPathHidden(view, caller.principal, path))
        throw conflict(id, later.job, 'a ConfigSet that you cannot view', {})
      throw conflict(id, later.job, `${keysText(keys)} in ${path}`, { path, keys })
    }
  }
}

/** A later job that only returned a key to its earlier value is no conflict. The undo delivers that value at once. */
function isReverted(preparation: Preparation, { groups }: Restoration, patch: Patch, key: string): boolean {
  const { view } = preparation
  const { path, version } = patch
  const ran = groupsLayering(view, path)
    .map(group => entriesIn(preparation, ranBefore(preparation, group, patch).revision, path))
    .filter(one => one !== undefined)
  const before = ran.length > 0 ? ran : [declaredBefore(preparation, path, version)]
  const [agree, head] = [agreeAt(preparation, path), declaredSet(preparation, path).entries]
  return [...new Set([...before, ...groups.values()])].every(one => one && agree(key, one, head))
}

export function conflict(
  id: string,
  later: string,
  what: string,
  details: Readonly<Record<string, string | readonly string[]>>,
): KonorError {
  const message = `cannot undo job ${id}: the later job ${later} also changed ${what}. To undo that job first, run konor job undo ${later}`
  return new KonorError('KONOR_ENGINE_UNDO_CONFLICT', message, { details: { job: later, ...details } })
}

/** An undo succeeds only when the values are gone, so it repeats a rollback that nodes have not applied yet. */
function withUnsettledKeys(
  preparation: Preparation,
  restoration: Restoration,
  patches: readonly Patch[],
): Restoration {
  const { path, keys, head, groups } = restoration
  if (keys.length > 0 || ![...groups.keys()].some(name => isStillRestoring(preparation.view, name)))
    return restoration
  const [agree, all] = [agreeAt(preparation, path), [...new Set(groups.values())]]
  const own = new Set(patches.flatMap(one => (one.path === path ? one.keys : [])))
  return { ...restoration, keys: [...own].filter(key => all.every(one => agree(key, one, head))) }
}

/** No policy judges an undo, so it must not restore a value that was rejected, or that central cannot decrypt. */
function refuseUnusableValues(
  preparation: Preparation,
  { path, keys, head, groups, assumed }: Restoration,
): void {
  for (const entries of new Set(groups.values())) preparation.seals.openAll(path, editTo(entries, keys).set)
  const rejected = assumed.filter(key => {
    const writer = writerOf(preparation, path, [key], [head])
    const job = writer && contextAt(preparation.view, jobAddress(writer.job))
    return job?.outcomes.some(({ group, outcome }) => outcome === 'rolled-back' && groups.has(group))
  })
  if (rejected.length === 0) return
  const message = `cannot restore ${keysText(rejected)} in ${path}: the earlier declared value was rolled back, and no group retains a revision from that time. Set the values that you want with konor config set --urgent`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { path } })
}

/** Declares the restored heads and `others` as an immediate job. Groups that ran other values get those. */
export function prepareRestorations(
  preparation: Preparation,
  request: JobRequest,
  undo: Undo,
  others: readonly ManifestDocument[] = [],
  skipped: readonly SkippedGroup[] = [],
): PreparedApply {
  const { view } = preparation
  const restorations = undo.restorations
    .map(one => withUnsettledKeys(preparation, one, undo.patches))
    .filter(({ keys }) => keys.length > 0)
  const edits = restorations.map(({ path, head, keys }) => ({ path, ...editTo(head, keys), urgent: true }))
  // A deleted ConfigSet keeps its labels.
  const sets = edits.map(edit => ({
    ...editedSet(preparation, edit),
    labels: contextAt(view, configSetAddress(edit.path))?.labels ?? {},
  }))
  const differing = restorations
    .map(one => withSkippedGroups(preparation, one, skipped))
    .flatMap(({ path, head, keys, groups }) =>
      [...new Set(groups.values())]
        .filter(entries => keys.some(key => !agreeAt(preparation, path)(key, entries, head)))
        .map(entries => ({
          path,
          groups: [...groups.keys()].filter(group => groups.get(group) === entries),
          ...canonicalForm(editTo(entries, keys).set),
        })),
    )
  const blobs = differing.map(({ digest, bytes }) => ({ digest, bytes }))
  const broughtBack = (request.undoes === undefined ? sets : []).flatMap(({ path, entries }) => {
    const { digest } = canonicalForm(entries)
    const same = versionsAt(view, path).find(one => one.digest === digest && !one.deleted)
    return same === undefined ? [] : [{ path, version: same.version }]
  })
  const undoFields = {
    undoneVersions: restorations.map(({ path }) => ({
      path,
      versions: undo.patches.flatMap(
        one => (one.path === path && versionOfJob(view, one.job, path)?.version) || [],
      ),
    })),
    ...(differing.length > 0 && {
      groupValues: differing.map(({ path, groups, digest }) => ({ path, groups, digest })),
    }),
    ...(broughtBack.length > 0 && { broughtBack }),
    ...(skipped.length > 0 && { skipped }),
  }
  const prepared = prepareApply(
    {
      ...preparation,
      blob: digest => blobs.find(one => one.digest === digest)?.bytes ?? preparation.blob(digest),
    },
    { ...request, undoFields },
    [...sets, ...others],
    edits.map(edit => ({ ...pathRequestOf(edit), written: [] })),
  )
  // Without `from`, the input is a denial, and no error may describe the paths.
  if (prepared.from !== undefined) for (const one of restorations) refuseUnusableValues(preparation, one)
  const warnings = [
    ...(prepared.from?.warnings ?? []),
    ...restorations.flatMap(one => differenceWarning(preparation, one) ?? []),
  ]
  return {
    ...prepared,
    ...(prepared.from && { from: { ...prepared.from, warnings } }),
    blobs: [...(prepared.blobs ?? []), ...blobs],
  }
}

/** A skipped group keeps the job's values too, because they may replace those of a removed layer. */
function withSkippedGroups(
  preparation: Preparation,
  restoration: Restoration,
  skipped: readonly SkippedGroup[],
): Restoration {
  const groups = new Map(restoration.groups)
  for (const { group } of skipped) {
    const running = entriesIn(preparation, groupNamed(preparation.view, group)?.committed, restoration.path)
    if (running !== undefined) groups.set(group, running)
  }
  return { ...restoration, groups }
}

function differenceWarning(
  preparation: Preparation,
  { path, keys, head, groups }: Restoration,
): string | undefined {
  const [agree, all] = [agreeAt(preparation, path), [...new Set(groups.values())]]
  const differing = keys.filter(key => !all.every(one => agree(key, one, head)))
  const job = differing.length === 0 ? undefined : writerOf(preparation, path, differing, all)?.job
  return (
    job &&
    `groups return to different values of ${keysText(differing)} in ${path}, because job ${job} reached only some of them. To remove that change too, run konor job undo ${job}`
  )
}
