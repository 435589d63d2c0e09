import type { ConfigSetContext, VersionEntry } from '../../../../actors/configset/statechart.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import type { JobDiffOptions, JobFilter } from '../../../core/contract/reads.ts'
import type { EntryDiff, JobDiff } from '../../../core/contract/views.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupNamed, groupsLayering, groupsThatLayered } from '../../../core/leader/state-queries.ts'
import { diffVariants, type LayerStack } from '../../../core/planner/resolve-variants.ts'
import { DECODED_BYTES_MAX } from './decoded-blobs.ts'
import { pathMatcher } from './job-filter.ts'
import { groupsOfJob } from './job-view.ts'
import { versionEffectsOf } from './overridden-versions.ts'
import { CHANGES_LISTED_MAX, versionChanges, versionOutcomes } from './path-changes.ts'
import { committedBefore, layerBytes, type LayerReading, layersOf, mayRead } from './revision-layers.ts'

/** Limits of one job's diff. */
const SETS_MAX = 10
const GROUPS_MAX = 10
const CHARACTERS_MAX = 128 * 1024
/** A request starts no further comparison after this many bytes. */
const COMPARED_BYTES_MAX = DECODED_BYTES_MAX / 2

/** Implements `Control.jobDiff`. */
export async function jobDiff(
  reading: LayerReading,
  id: string,
  { work = { bytes: 0 }, hasEffects = false, pause, ...filter }: JobDiffOptions,
): Promise<JobDiff | undefined> {
  const { view, blobs, seals } = reading
  const job = contextAt(view, jobAddress(id))
  if (job === undefined) return undefined
  let room = CHARACTERS_MAX
  const reserveSpace = (change: EntryDiff): boolean => {
    const { length } = JSON.stringify(change)
    if (length > room) return false
    room -= length
    return true
  }
  const written = writtenSets(view, job, filter)
  const sets: JobDiff['sets'][number][] = []
  for (const { set, entry } of written.slice(0, SETS_MAX)) {
    if (work.bytes >= COMPARED_BYTES_MAX) break
    const { path } = set
    if (entry === undefined) {
      sets.push({ path })
      continue
    }
    const { version } = entry
    const base = baseOf(view, set, entry)
    work.bytes += entry.sizeBytes + (base?.sizeBytes ?? 0)
    const edit = job.edits?.find(one => one.path === path)
    const { changes: all, changed = 0 } = await versionChanges(blobs, set, version, {
      ...(base && { base: base.version }),
      among: edit && new Set([...edit.set, ...edit.remove]),
    })
    const changes = all?.filter(reserveSpace)
    await pause?.()
    const outcomes = hasEffects ? versionOutcomes(view, path, version, []) : []
    const effects = await versionEffectsOf(reading, { path, version }, outcomes, { work, pause })
    sets.push({ path, ...(changes && { changes, moreKeys: changed - changes.length }), ...effects })
  }
  let incomplete = sets.length < Math.min(written.length, SETS_MAX)
  const groups: NonNullable<JobDiff['groups']>[number][] = []
  const layerStackOf = async (content: GroupRevision): Promise<LayerStack> => ({
    layers: await layersOf(blobs, content),
    layering: content.layering,
    seals,
  })
  await pause?.()
  for (const [at, { group, before, after }] of changedGroups(reading, job, filter).entries()) {
    incomplete ||= at >= GROUPS_MAX || work.bytes >= COMPARED_BYTES_MAX
    if (incomplete) break
    await pause?.()
    work.bytes += layerBytes(view, before) + layerBytes(view, after)
    for (const one of diffVariants(...(await Promise.all([layerStackOf(before), layerStackOf(after)])))) {
      const changes = one.changes.slice(0, CHANGES_LISTED_MAX).filter(reserveSpace)
      if (one.changes.length > 0)
        groups.push({ group, ...one, changes, moreKeys: one.changes.length - changes.length })
    }
  }
  return {
    sets,
    moreSets: written.length - sets.length,
    ...(groups.length > 0 && { groups }),
    ...(incomplete && { incomplete }),
  }
}

/** `entry` is undefined if the job's version is no longer retained. */
function writtenSets(
  view: StateView,
  job: JobContext,
  filter: JobFilter,
): readonly { readonly set: ConfigSetContext; readonly entry: VersionEntry | undefined }[] {
  return job.touched
    .filter(pathMatcher(filter))
    .filter(path => filter.group === undefined || groupsUsing(view, path).includes(filter.group))
    .flatMap(path => {
      const set = contextAt(view, configSetAddress(path))
      const oldest = set?.versions.at(-1)
      if (set === undefined || oldest === undefined) return []
      // A queued job declares its version again if the base was rolled back. The first one is the user's edit.
      const entry = set.versions.findLast(one => one.job === job.id)
      const hasExpired = oldest.version > 1 && oldest.atMs >= job.createdAtMs
      return entry !== undefined || hasExpired ? [{ set, entry }] : []
    })
}

/** Returns the base of a change: the previous version or, after a rollback, the newest one that a group ran. */
function baseOf(
  view: StateView,
  { path, versions }: ConfigSetContext,
  entry: VersionEntry,
): VersionEntry | undefined {
  const previous = versions.find(one => one.version === entry.version - 1)
  if (previous === undefined || previous.deleted) return previous
  const previousJob = contextAt(view, jobAddress(previous.job))
  if (previousJob !== undefined && (previousJob.finishedAtMs ?? Infinity) > entry.atMs) return previous
  const running = new Set(
    groupsThatLayered(view, path).flatMap(({ revisions }) => {
      const pin = revisions.find(
        one => one.outcome === 'committed' && one.atMs <= entry.atMs && one.job !== entry.job,
      )?.pins[path]
      return pin === undefined ? [] : [pin.version, ...(pin.plus ?? [])]
    }),
  )
  const base = versions.find(one => one.version < entry.version && running.has(one.version))
  // A version that only reverts the rolled-back one shows that reversal.
  return base === undefined || (base.digest === entry.digest && !entry.deleted) ? previous : base
}

/** Returns the readable groups that a job rolled back, or whose layers it changed. No ConfigSet shows those changes. */
function changedGroups(
  reading: LayerReading,
  job: JobContext,
  filter: JobFilter,
): readonly { readonly group: string; readonly before: GroupRevision; readonly after: GroupRevision }[] {
  if (filter.path !== undefined) return []
  const layersText = ({ sets, layering }: GroupRevision): string => JSON.stringify([sets, layering])
  return [...groupsOfJob(job)]
    .filter(name => filter.group === undefined || name === filter.group)
    .flatMap(name => {
      const group = groupNamed(reading.view, name)
      const after = group?.revisions.find(one => one.job === job.id && one.kind !== 'restore')
      const before = group && after && committedBefore(group, after)
      if (before === undefined || after === undefined) return []
      const isChanged = after.kind === 'rollback' || layersText(before) !== layersText(after)
      return isChanged && [before, after].every(one => mayRead(reading, name, one))
        ? [{ group: name, before, after }]
        : []
    })
}

/** Returns the groups that layer a path, or did so in a retained revision. */
export function groupsUsing(view: StateView, path: string): readonly string[] {
  return [...groupsLayering(view, path), ...groupsThatLayered(view, path)].map(({ name }) => name)
}
