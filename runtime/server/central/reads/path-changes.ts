import type { ConfigSetContext, VersionEntry } from '../../../../actors/configset/statechart.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { includesVersion } from '../../../../actors/domain/revision.ts'
import { versionsAt } from '../../../core/leader/job-scope.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { undosAt } from '../../../core/leader/prepare/versions/patches.ts'
import type { EntryDiff, GroupOutcome, HistoryView } from '../../../core/contract/views.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { diffEntries, layerEntries } from '../../../core/planner/resolve-bundle.ts'
import { NO_ENTRIES } from '../../../core/planner/observed.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { groupNamed, groupsLayering, groupsThatLayered } from '../../../core/leader/state-queries.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { jobView } from './job-view.ts'

/** Maximum changed keys listed with values per version. The rest are counted. */
export const CHANGES_LISTED_MAX = 100

/** Adds a version's changes, for all keys or one key, and the outcome of its job. */
export async function withChanges(
  leader: PositionedState,
  blobs: DecodedBlobs,
  set: ConfigSetContext,
  version: HistoryView,
  key?: string,
): Promise<HistoryView> {
  return {
    ...version,
    ...jobFields(leader, version),
    ...(await versionChanges(blobs, set, version.version, { key })),
  }
}

interface Comparison {
  /** The version to compare with. Defaults to the predecessor. */
  readonly base?: number
  /** Compares only these keys. */
  readonly among?: ReadonlySet<string> | undefined
  /** Lists only this key, and counts the others. */
  readonly key?: string | undefined
}

/** Compares a version with an earlier one. */
export async function versionChanges(
  blobs: DecodedBlobs,
  set: ConfigSetContext,
  version: number,
  { base = version - 1, among, key }: Comparison,
): Promise<Pick<HistoryView, 'changes' | 'changed'>> {
  const after = set.versions.find(one => one.version === version)
  const before = set.versions.find(one => one.version === base)
  // The oldest retained version has no predecessor to compare with.
  if (after === undefined || (before === undefined && version > 1)) return {}
  const [old, fresh] = await Promise.all([entriesOf(blobs, before), entriesOf(blobs, after)])
  const changes = diffEntries(layered(set.path, old), layered(set.path, fresh)).filter(
    one => among?.has(one.key) !== false,
  )
  const reported = changes
    .filter(one => key === undefined || one.key === key)
    .slice(0, CHANGES_LISTED_MAX)
    .map(withoutOrigin)
  return { changes: await markReencrypted(blobs, after, base, reported), changed: changes.length }
}

/**
 * Returns the retained versions that changed or removed a key, newest first. Each version records when its keys last
 * changed, so the versions in between are skipped.
 */
export async function versionsChanging(
  blobs: DecodedBlobs,
  { versions }: ConfigSetContext,
  key: string,
): Promise<readonly VersionEntry[]> {
  const found: VersionEntry[] = []
  const numbered = (version: number) => versions.find(one => one.version === version)
  for (let entry = versions[0]; entry !== undefined;) {
    const since = await valueSince(blobs, entry, key)
    const changing = since === undefined ? entry : numbered(since)
    if (changing === undefined) break
    const before = numbered(changing.version - 1)
    if (since !== undefined || (before && (await valueSince(blobs, before, key)) !== undefined))
      found.push(changing)
    entry = before
  }
  return found
}

/** Returns undefined if the key is absent. */
async function valueSince(
  blobs: DecodedBlobs,
  entry: VersionEntry,
  key: string,
): Promise<number | undefined> {
  if (entry.deleted) return undefined
  const versions = await blobs.get(entry.versions)
  return Object.hasOwn(versions, key) ? Math.min(Number(versions[key]), entry.version) : undefined
}

/**
 * Distinguishes re-encrypted values from changed ones without decrypting them. An entry's version increases only when
 * its value changes.
 */
async function markReencrypted(
  blobs: DecodedBlobs,
  { versions }: VersionEntry,
  base: number,
  changes: readonly EntryDiff[],
): Promise<readonly EntryDiff[]> {
  const isSealedChange = ({ op, after }: EntryDiff): boolean => op === 'changed' && isSealed(after)
  if (!changes.some(isSealedChange)) return changes
  const changedAt = await blobs.get(versions)
  return changes.map(one =>
    isSealedChange(one) ? { ...one, resealed: Number(changedAt[one.key]) <= base } : one,
  )
}

async function entriesOf(blobs: DecodedBlobs, entry: VersionEntry | undefined): Promise<Entries> {
  return entry === undefined || entry.deleted ? NO_ENTRIES : ((await blobs.get(entry.digest)) as Entries)
}

function layered(path: string, entries: Entries) {
  return layerEntries([{ path, entries }])
}

/** All changes belong to this path, so `from` is redundant. */
function withoutOrigin({ from: _from, ...change }: EntryDiff): EntryDiff {
  return change
}

/** Returns a version's message and outcome, while its job is retained. */
function jobFields(
  at: PositionedState,
  { path, version, job }: HistoryView,
): Pick<HistoryView, 'outcome' | 'message'> {
  const { view } = at
  const record = view.get(jobAddress(job))
  if (record === undefined) return {}
  const { state, reason, message, groups: reported } = jobView(at, record)
  const groups = versionOutcomes(view, path, version, reported)
  const outcome = {
    state,
    ...(reason !== undefined && { reason }),
    groups,
    ...(undosAt(view, path).gone.has(version) && { undone: true }),
  }
  return message === undefined ? { outcome } : { outcome, message }
}

/**
 * Returns a version's outcome in each group. Its job may have rolled out a later version, and another job may have
 * rolled out this one. The group's revisions therefore decide, and the job's outcome is only a fallback.
 */
export function versionOutcomes(
  view: StateView,
  path: string,
  version: number,
  ofJob: readonly GroupOutcome[],
): readonly GroupOutcome[] {
  const groups = groupsLayering(view, path).filter(({ sets }) => sets.includes(path))
  const jobOutcomes = new Map(ofJob.map(one => [one.group, one]))
  // A job that changes several paths also reports groups that never layered this one.
  const former = groupsThatLayered(view, path).filter(({ name }) => jobOutcomes.has(name))
  const names = new Set([...groups, ...former].map(({ name }) => name))
  const writer = versionsAt(view, path).find(one => one.version === version)?.job ?? ''
  return [...names].flatMap(group => {
    const reported = jobOutcomes.get(group)
    const revisions = groupNamed(view, group)?.revisions ?? []
    const having = revisions.filter(({ job, carries, pins: { [path]: pin } }) =>
      // A batch pins only the newest version of its jobs.
      carries !== undefined && (job === writer || carries.includes(writer))
        ? includesVersion(pin, version)
        : pin?.version === version || pin?.plus?.includes(version),
    )
    const one = having.find(({ outcome }) => outcome === 'committed') ?? having[0]
    if (one === undefined) {
      // The job's revision has another version of this path, or none.
      const hasRevision = revisions.some(({ revision }) => revision === reported?.revision)
      return reported === undefined || hasRevision ? [] : [reported]
    }
    const { revision, outcome } = one
    const reason = reported?.outcome === outcome ? reported.reason : undefined
    return [{ group, revision, outcome, ...(reason === undefined ? {} : { reason }) }]
  })
}
