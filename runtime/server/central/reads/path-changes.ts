import type { ConfigSetContext, VersionEntry } from '../../../../actors/configset/chart.ts'
import { jobAddress } from '../../../../actors/vocabulary/addresses.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import type { EntryDiff, GroupOutcome, HistoryView } from '../../../core/contract/views.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { diffEntries, layerEntries } from '../../../core/planner/resolve-bundle.ts'
import { NO_ENTRIES } from '../../../core/planner/observed.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { groupNamed, groupsLayering, groupsThatLayered } from '../../../core/leader/lookups.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { jobView } from './job-view.ts'

/** Keys of one version that are told with their values; the others are counted. */
const CHANGES_LISTED_MAX = 100

/** A version of a path with what it changed, key by key or of one key, and what became of its job. */
export async function withChanges(
  leader: PositionedState,
  blobs: DecodedBlobs,
  set: ConfigSetContext,
  version: HistoryView,
  key?: string,
): Promise<HistoryView> {
  const view = { ...version, ...toldByJob(leader, version) }
  const after = set.versions.find(one => one.version === version.version)
  const before = set.versions.find(one => one.version === version.version - 1)
  // The changes of the oldest version that is kept are unknown: the one before it is gone.
  if (after === undefined || (before === undefined && version.version > 1)) return view
  const [old, fresh] = await Promise.all([entriesOf(blobs, before), entriesOf(blobs, after)])
  const changes = diffEntries(layered(set.path, old), layered(set.path, fresh))
  const told = changes
    .filter(one => key === undefined || one.key === key)
    .slice(0, CHANGES_LISTED_MAX)
    .map(withoutOrigin)
  return { ...view, changes: await withSeals(blobs, after, told), changed: changes.length }
}

/**
 * The kept versions that gave a key another value, or took it away, the newest first. Each version knows since when
 * its keys have their values, so the versions in between are not read.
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

/** Undefined where the key is not there. */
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
 * Tells values that were only sealed anew from changed ones, without opening them: the version of an entry rises with
 * its value alone.
 */
async function withSeals(
  blobs: DecodedBlobs,
  { version, versions }: VersionEntry,
  changes: readonly EntryDiff[],
): Promise<readonly EntryDiff[]> {
  const isSealedAnew = ({ op, after }: EntryDiff): boolean => op === 'changed' && isSealed(after)
  if (!changes.some(isSealedAnew)) return changes
  const changedAt = await blobs.get(versions)
  return changes.map(one => (isSealedAnew(one) ? { ...one, resealed: changedAt[one.key] !== version } : one))
}

async function entriesOf(blobs: DecodedBlobs, entry: VersionEntry | undefined): Promise<Entries> {
  return entry === undefined || entry.deleted ? NO_ENTRIES : ((await blobs.get(entry.digest)) as Entries)
}

function layered(path: string, entries: Entries) {
  return layerEntries([{ path, entries }])
}

/** All of it is of this path. */
function withoutOrigin({ from: _from, ...change }: EntryDiff): EntryDiff {
  return change
}

/** Why a version was asked for and what became of it, as long as its job is still readable. */
function toldByJob(
  at: PositionedState,
  { path, version, job }: HistoryView,
): Pick<HistoryView, 'outcome' | 'message'> {
  const { view } = at
  const record = view.get(jobAddress(job))
  if (record === undefined) return {}
  const { state, reason, message, groups: told } = jobView(at, record)
  const groups = versionOutcomes(view, path, version, told)
  const outcome = reason === undefined ? { state, groups } : { state, reason, groups }
  return message === undefined ? { outcome } : { outcome, message }
}

/**
 * What became of a version of a path, group by group. The job that declared it may have rolled out a later one, and
 * another job this one: the revisions of the groups tell, and what the job says of groups where none of them does.
 */
export function versionOutcomes(
  view: StateView,
  path: string,
  version: number,
  ofJob: readonly GroupOutcome[],
): readonly GroupOutcome[] {
  const groups = groupsLayering(view, path).filter(({ sets }) => sets.includes(path))
  const toldOf = new Map(ofJob.map(one => [one.group, one]))
  // A job that changes several paths also reports groups that never layered this one.
  const former = groupsThatLayered(view, path).filter(({ name }) => toldOf.has(name))
  const names = new Set([...groups, ...former].map(({ name }) => name))
  return [...names].flatMap(group => {
    const told = toldOf.get(group)
    const revisions = groupNamed(view, group)?.revisions ?? []
    const having = revisions.filter(({ pins }) => pins[path]?.version === version)
    const one = having.find(({ outcome }) => outcome === 'committed') ?? having[0]
    if (one === undefined) {
      // The job's revision has another version of this path, or none.
      const hasRevision = revisions.some(({ revision }) => revision === told?.revision)
      return told === undefined || hasRevision ? [] : [told]
    }
    const { revision, outcome } = one
    const reason = told?.outcome === outcome ? told.reason : undefined
    return [{ group, revision, outcome, ...(reason === undefined ? {} : { reason }) }]
  })
}
