import type { ConfigSetContext } from '../../../actors/configset/statechart.ts'
import { type JobContext, outcomeIn } from '../../../actors/job/context.ts'
import { configSetAddress } from '../../../actors/vocabulary/address.ts'
import { jobAddress } from '../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Pin } from '../../../actors/vocabulary/revision.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { canonicalForm, mapInBlob } from '../manifest/canonical-entries.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../planner/observed.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { pinnedEntries } from './committed-values.ts'
import { groupNamed, groupsLayering } from './state-queries.ts'
import type { Preparation } from './preparation.ts'
import { withEdit } from '../manifest/edit-entries.ts'
import type { EntryChange } from '../contract/writes.ts'
import { waitOf } from './commands/waits.ts'
import { contextAt, liveContextAt } from '../kernel/actor-record.ts'

/*
 * The baseline of a ConfigSet is the set of entries that a per-key edit starts from. It can differ from the head,
 * which may contain a rolled-back value. For example, with one group:
 *
 *     version  edit          job                       version's entries   baseline afterwards
 *     1        a=1 b=1 c=1   committed                 a=1 b=1 c=1         a=1 b=1 c=1
 *     2        a=2           rejected and rolled back  a=2 b=1 c=1         a=1 b=1 c=1
 *     3        b=2           still rolling out         a=1 b=2 c=1         a=1 b=2 c=1
 *     4        c=2           waits for job 3           a=1 b=2 c=2         a=1 b=2 c=2
 *
 * Based on the head, version 3 would reintroduce the rejected a=2. If job 3 also fails, job 4 is rebased and rolls out
 * a=1 b=1 c=2.
 *
 * The baseline is therefore the committed entries plus the edits of jobs that may still commit.
 */

/** A group that committed a version of a path. */
export interface RunningGroup {
  readonly group: string
  readonly pin: Pin
}

/** Returns the version of a path that each group runs, newest first. `among` restricts the groups. */
export function runningGroups(view: StateView, path: string, among?: readonly string[]): RunningGroup[] {
  const found: RunningGroup[] = []
  const asked = among && new Set(among)
  for (const { name, committed } of groupsLayering(view, path)) {
    const pin = committed?.pins[path]
    if (pin !== undefined && asked?.has(name) !== false) found.push({ group: name, pin })
  }
  return found.sort((a, b) => b.pin.version - a.pin.version)
}

interface BaselineOptions {
  /** Restricts the groups. */
  readonly among?: readonly string[]
  /** Excludes the edits of `rolling` jobs, or of all `open` jobs. */
  readonly without?: 'rolling' | 'open' | undefined
  /** Excludes the edits of later versions. */
  readonly upTo?: number
  /** The edit that will be applied. The groups may disagree about the keys that it overwrites. */
  readonly edit?: Pick<EntryChange, 'set' | 'remove'>
}

/**
 * Returns a path's baseline, or undefined if it is the head. Throws `KONOR_ENGINE_VERSIONS_DIFFER` if its groups have
 * different baselines.
 */
export function baselineOf(
  preparation: Preparation,
  path: string,
  { among, without, upTo = Infinity, edit }: BaselineOptions,
): Entries | undefined {
  const { view } = preparation
  const set = setAt(view, path)
  // If no group runs the path yet, nothing can have been rolled back.
  const running = set === undefined ? [] : runningGroups(view, path, among)
  if (set === undefined || running.every(({ pin }) => pin.version === set.head.version)) return undefined
  // Groups with the same version and the same pending changes share one result.
  const entriesByKey = new Map<string, Entries>()
  for (const { group, pin } of running) {
    const undone =
      without === 'rolling' ? (groupNamed(view, group)?.holder ?? waitOf(view, group)?.job) : undefined
    const pending = set.versions.filter(
      ({ version, job }) =>
        without !== 'open' &&
        job !== undone &&
        version > pin.version &&
        version <= upTo &&
        mayStillDeliver(view, job, group),
    )
    const key = [pin.version, ...pending.map(({ version }) => version)].join()
    if (!entriesByKey.has(key)) entriesByKey.set(key, entriesAfter(preparation, path, pin, pending))
  }
  const found = [...entriesByKey.values()]
  const edited = (entries: Entries): Entries =>
    edit === undefined ? entries : withEdit(entries, edit.set, edit.remove)
  if (found.length > 1 && new Set(found.map(entries => canonicalForm(edited(entries)).digest)).size > 1)
    throw versionsDiffer(path, running)
  return found[0]
}

/** Returns the entries of every version of a path that a group runs or may still receive. */
export function liveVersions({ view, blob }: Preparation, path: string): readonly Entries[] {
  const running = runningGroups(view, path)
  const pending = (setAt(view, path)?.versions ?? []).filter(
    ({ deleted, job }) =>
      !deleted &&
      jobNamed(view, job) !== undefined &&
      running.some(({ group }) => mayStillDeliver(view, job, group)),
  )
  const digests = new Set([...running.map(({ pin }) => pin.digest), ...pending.map(({ digest }) => digest)])
  digests.delete(NO_ENTRIES_DIGEST)
  return [...digests].map(digest => mapInBlob(blob(digest)))
}

/** Applies the pending changes to the entries that a group runs. */
function entriesAfter(
  preparation: Preparation,
  path: string,
  pin: Pin,
  pending: ConfigSetContext['versions'],
): Entries {
  return pending.reduceRight(
    (before, version) => {
      if (version.deleted) return NO_ENTRIES
      const after = pinnedEntries(preparation, version)
      const edit = jobNamed(preparation.view, version.job)?.edits?.find(one => one.path === path)
      return edit === undefined ? after : withEdit(before, pick(after, edit.set), edit.remove)
    },
    pinnedEntries(preparation, pin),
  )
}

/**
 * Returns whether a job may still deliver its change to a group: it has finished neither overall nor for that group.
 */
function mayStillDeliver(view: StateView, job: string, group: string): boolean {
  const found = jobNamed(view, job)
  if (found === undefined) return false
  const revisions = groupNamed(view, group)?.revisions ?? []
  const isOver =
    revisions.some(one => one.job === job && one.kind !== 'restore' && one.outcome !== 'pending') ||
    // A job that shares another job's outcome has no revision of its own.
    (outcomeIn(found.outcomes, group)?.outcome ?? 'pending') !== 'pending'
  return !isOver
}

/**
 * Returns whether a version newer than the running one was abandoned, so that the head may contain rolled-back values.
 */
export function isRolledBack(view: StateView, path: string, newest: Pin): boolean {
  const later = setAt(view, path)?.versions.filter(({ version }) => version > newest.version) ?? []
  return later.some(
    ({ job }) => jobNamed(view, job)?.groups.some(group => mayStillDeliver(view, job, group)) !== true,
  )
}

/** Returns the open job that may still deliver a path's head to a group. */
export function jobDeliveringHead(view: StateView, path: string, group: string): string | undefined {
  const head = setAt(view, path)?.head
  const wait = waitOf(view, group)
  // A retry delivers a version that another job declared.
  if (head !== undefined && wait?.plan.pins[path]?.version === head.version) return wait.job
  const job = head?.job
  const isComing = job !== undefined && jobNamed(view, job)?.groups.includes(group) === true
  return isComing && mayStillDeliver(view, job, group) ? job : undefined
}

/** Returns the groups that run an older version of a path and will not receive its head. */
export function groupsBehindHead(view: StateView, path: string): readonly string[] {
  const head = setAt(view, path)?.head
  if (head === undefined) return []
  return runningGroups(view, path)
    .filter(({ group, pin }) => pin.version !== head.version && !mayStillDeliver(view, head.job, group))
    .map(({ group }) => group)
}

/** Returns the entries of a retained or running version. */
export function entriesAt({ view, blob }: Preparation, path: string, version: number): Entries {
  const found =
    setAt(view, path)?.versions.find(one => one.version === version && !one.deleted) ??
    runningGroups(view, path).find(({ pin }) => pin.version === version)?.pin
  if (found === undefined)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `version ${version} of ${path} not found`, {
      details: { path, version },
    })
  return pinnedEntries({ blob }, found)
}

function setAt(view: StateView, path: string): ConfigSetContext | undefined {
  return contextAt(view, configSetAddress(path))
}

/** Returns the job only if it is still open. */
function jobNamed(view: StateView, id: string): JobContext | undefined {
  return liveContextAt(view, jobAddress(id))
}

function pick(entries: Entries, keys: readonly string[]): Readonly<Record<string, CborValue>> {
  const picked = Object.create(null) as Record<string, CborValue>
  for (const key of keys) {
    const value = Object.hasOwn(entries, key) ? entries[key] : undefined
    if (value !== undefined) picked[key] = value
  }
  return picked
}

function versionsDiffer(path: string, running: readonly RunningGroup[]): KonorError {
  const versions = [...new Set(running.map(({ pin }) => pin.version))].map(version => ({
    version,
    groups: running.filter(({ pin }) => pin.version === version).map(({ group }) => group),
  }))
  const what = versions.map(({ version, groups }) => `version ${version} in ${groups.join(', ')}`)
  return new KonorError(
    'KONOR_ENGINE_VERSIONS_DIFFER',
    `groups run different versions of ${path} (${what.join(' and ')}): choose the base version with --from`,
    { details: { path, running: versions } },
  )
}

export interface PathHeld {
  readonly path: string
  readonly pinned: number | null
  readonly head: number
}

/**
 * Returns a group's held paths, sorted. A path whose head is in the candidate is not held. A group has no held paths
 * before its first commit.
 */
export function pathsHeld(
  view: StateView,
  { sets, committed, candidate }: Pick<GroupContext, 'sets' | 'committed' | 'candidate'>,
): readonly PathHeld[] {
  if (committed === null) return []
  return sets.toSorted().flatMap(path => {
    const head = setAt(view, path)?.head.version
    const pinned = committed.pins[path]?.version ?? null
    if (head === undefined || pinned === head || candidate?.pins[path]?.version === head) return []
    return [{ path, pinned, head }]
  })
}
