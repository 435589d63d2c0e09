import type { ConfigSetContext } from '../../../actors/configset/chart.ts'
import { type JobContext, outcomeIn } from '../../../actors/job/context.ts'
import { configSetAddress } from '../../../actors/vocabulary/address.ts'
import { jobAddress } from '../../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Pin } from '../../../actors/vocabulary/revision.ts'
import { contextOf, isDone } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { canonicalForm, mapInBlob } from '../manifest/canonical-entries.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../planner/observed.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { Preparation } from './leader.ts'
import { groupNamed, groupsLayering } from './lookups.ts'

/*
 * The baseline of a ConfigSet: the entries that an edit of single keys starts from. It is not always the head, the
 * newest declared version, since the head may hold a value that was taken back. With one group:
 *
 *   version  edit          its job                   the version holds   baseline afterwards
 *   1        a=1 b=1 c=1   committed                 a=1 b=1 c=1         a=1 b=1 c=1
 *   2        a=2           rejected and rolled back  a=2 b=1 c=1         a=1 b=1 c=1
 *   3        b=2           still rolling             a=1 b=2 c=1         a=1 b=2 c=1
 *   4        c=2           waits for job 3           a=1 b=2 c=2         a=1 b=2 c=2
 *
 * Made from the head, version 3 would have brought the rejected a=2 back. Should job 3 fail too, job 4 is made again
 * from the baseline of then, and brings a=1 b=1 c=2.
 *
 * So the baseline is what the groups have committed, and on top of it the edits of the jobs that may still commit.
 */

/** A group that committed a version of a path. */
export interface RunningGroup {
  readonly group: string
  readonly pin: Pin
}

/** What each group runs of a path, the newest first. `among`: only these groups are asked. */
export function runningGroups(view: StateView, path: string, among?: readonly string[]): RunningGroup[] {
  const found: RunningGroup[] = []
  const asked = among && new Set(among)
  for (const { name, committed } of groupsLayering(view, path)) {
    const pin = committed?.pins[path]
    if (pin !== undefined && asked?.has(name) !== false) found.push({ group: name, pin })
  }
  return found.sort((a, b) => b.pin.version - a.pin.version)
}

/**
 * The baseline of a path; undefined where it is simply the head. Throws `KONOR_ENGINE_VERSIONS_DIFFER` when its groups
 * have different baselines.
 *
 * @param among only these groups are asked.
 * @param without jobs whose edits do not count: those that are `rolling` out, or all that are `open`.
 */
export function baselineOf(
  preparation: Preparation,
  path: string,
  among?: readonly string[],
  without?: 'rolling' | 'open',
): Entries | undefined {
  const { view } = preparation
  const set = setAt(view, path)
  // Where no group runs the path yet, nothing can have been taken back.
  const running = set === undefined ? [] : runningGroups(view, path, among)
  if (set === undefined || running.every(({ pin }) => pin.version === set.head.version)) return undefined
  // Groups that run the same version and await the same changes have the same entries: these are made once.
  const made = new Map<string, Entries>()
  for (const { group, pin } of running) {
    const undone = without === 'rolling' ? groupNamed(view, group)?.holder : undefined
    const coming = set.versions.filter(
      ({ version, job }) =>
        without !== 'open' && job !== undone && version > pin.version && mayStillCome(view, job, group),
    )
    const key = [pin.version, ...coming.map(({ version }) => version)].join()
    if (!made.has(key)) made.set(key, entriesAfter(preparation, path, pin, coming))
  }
  const found = [...made.values()]
  if (new Set(found.map(entries => canonicalForm(entries).digest)).size > 1)
    throw versionsDiffer(path, running)
  return found[0]
}

/** The entries of every version of a path that a group runs, or that is on its way to one. */
export function liveVersions({ view, blob }: Preparation, path: string): readonly Entries[] {
  const running = runningGroups(view, path)
  const coming = (setAt(view, path)?.versions ?? []).filter(
    ({ deleted, job }) =>
      !deleted &&
      jobNamed(view, job) !== undefined &&
      running.some(({ group }) => mayStillCome(view, job, group)),
  )
  const digests = new Set([...running.map(({ pin }) => pin.digest), ...coming.map(({ digest }) => digest)])
  digests.delete(NO_ENTRIES_DIGEST)
  return [...digests].map(digest => mapInBlob(blob(digest)))
}

/** What a group runs, with the changes that are on their way to it. */
function entriesAfter(
  { view, blob }: Preparation,
  path: string,
  pin: Pin,
  coming: ConfigSetContext['versions'],
): Entries {
  const entriesOf = (digest: Digest): Entries =>
    digest === NO_ENTRIES_DIGEST ? NO_ENTRIES : mapInBlob(blob(digest))
  return coming.reduceRight((before, { job, deleted, digest }) => {
    if (deleted) return NO_ENTRIES
    const after = entriesOf(digest)
    const edit = jobNamed(view, job)?.edits?.find(one => one.path === path)
    return edit === undefined ? after : withEdit(before, pick(after, edit.set), edit.remove)
  }, entriesOf(pin.digest))
}

/** Whether a job may still bring a group what it declared: it is not over, neither as a whole nor there. */
function mayStillCome(view: StateView, job: string, group: string): boolean {
  const found = jobNamed(view, job)
  if (found === undefined) return false
  const revisions = groupNamed(view, group)?.revisions ?? []
  const isOver =
    revisions.some(one => one.job === job && one.kind !== 'restore' && one.outcome !== 'pending') ||
    // It shares the end of another job that tried the same, and has no revision of its own there.
    (outcomeIn(found.outcomes, group)?.outcome ?? 'pending') !== 'pending'
  return !isOver
}

/** Whether a version above the newest one that runs will not come any more: the head may hold what was taken back. */
export function isTakenBack(view: StateView, path: string, newest: Pin): boolean {
  const later = setAt(view, path)?.versions.filter(({ version }) => version > newest.version) ?? []
  return later.some(
    ({ job }) => jobNamed(view, job)?.groups.some(group => mayStillCome(view, job, group)) !== true,
  )
}

/** The job under way that may still bring a group the newest version of a path. */
export function jobBringingHead(view: StateView, path: string, group: string): string | undefined {
  const job = setAt(view, path)?.head.job
  const isComing = job !== undefined && jobNamed(view, job)?.groups.includes(group) === true
  return isComing && mayStillCome(view, job, group) ? job : undefined
}

/** Groups that run an older version of a path, and to which its newest one is not on its way. */
export function groupsBehindHead(view: StateView, path: string): readonly string[] {
  const head = setAt(view, path)?.head
  if (head === undefined) return []
  return runningGroups(view, path)
    .filter(({ group, pin }) => pin.version !== head.version && !mayStillCome(view, head.job, group))
    .map(({ group }) => group)
}

/** The entries of a version that is kept, or runs. */
export function entriesAt({ view, blob }: Preparation, path: string, version: number): Entries {
  const found =
    setAt(view, path)?.versions.find(one => one.version === version && !one.deleted) ??
    runningGroups(view, path).find(({ pin }) => pin.version === version)?.pin
  if (found === undefined)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `version ${version} of ${path} not found`, {
      details: { path, version },
    })
  return found.digest === NO_ENTRIES_DIGEST ? NO_ENTRIES : mapInBlob(blob(found.digest))
}

/** Entries with some keys set and others removed. */
export function withEdit(
  entries: Entries,
  set: Readonly<Record<string, CborValue>>,
  remove: readonly string[],
): Entries {
  const after: Record<string, CborValue> = Object.assign(Object.create(null), entries)
  for (const key of remove) delete after[key]
  return Object.assign(after, set) as Entries
}

function setAt(view: StateView, path: string): ConfigSetContext | undefined {
  const record = view.get(configSetAddress(path))
  return record === undefined ? undefined : contextOf(record)
}

/** A job that is not over. */
function jobNamed(view: StateView, id: string): JobContext | undefined {
  const record = view.get(jobAddress(id))
  return record === undefined || isDone(record) ? undefined : contextOf(record)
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
 * The sets of a group whose committed version is behind the newest, by path. What its candidate brings is on its way
 * and not held; before its first commit a group holds nothing back.
 */
export function pathsHeld(
  view: StateView,
  { sets, committed, candidate }: Pick<GroupContext, 'sets' | 'committed' | 'candidate'>,
): readonly PathHeld[] {
  if (committed === null) return []
  return sets.toSorted().flatMap(path => {
    const record = view.get(configSetAddress(path))
    const head = record && contextOf(record).head.version
    const pinned = committed.pins[path]?.version ?? null
    if (head === undefined || pinned === head || candidate?.pins[path]?.version === head) return []
    return [{ path, pinned, head }]
  })
}
