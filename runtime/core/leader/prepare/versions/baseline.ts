import { orderOfGroup } from '../../../../../actors/job/order.ts'
import type { ConfigSetContext, VersionEntry } from '../../../../../actors/configset/statechart.ts'
import { type JobContext, type KeyEdit, outcomeIn } from '../../../../../actors/job/context.ts'
import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { isKonorError, KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { includesVersion, type Pin } from '../../../../../actors/domain/revision.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { mapInBlob } from '../../../manifest/canonical-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../../../planner/observed.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'
import { overwrittenValues } from './busy-keys.ts'
import { isTimeout } from '../../../contract/cause.ts'
import { parseCause } from '../../parse-cause.ts'
import { writerOf } from './patches.ts'
import { pinnedEntries, plusField } from '../../committed-values.ts'
import { groupNamed, groupsLayering } from '../../state-queries.ts'
import type { Preparation } from '../../preparation.ts'
import { changedKeys, withEdit } from '../../../manifest/edit-entries.ts'
import type { EntryChange } from '../../../contract/writes.ts'
import { jobsInGroup } from '../../commands/waits.ts'
import { contextAt, contextOf, isInState, liveAt } from '../../../kernel/actor-record.ts'
import {
  type Change,
  changeOfJob,
  entriesOfVersion,
  includesUnnamed,
  jobsChanging,
  mayStillDeliver,
  names,
  unionOf,
  withValuesOf,
} from '../../job-scope.ts'
import { versionText } from '../../../../lib/text/version-text.ts'
import { deliversOutputs } from '../../output-jobs.ts'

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
 * The baseline is therefore the committed entries plus the edits of jobs that may still commit. It needs no history:
 * before a job that it has not received, a group runs its committed revision.
 */

/** A group that committed a version of a path. */
export interface RunningGroup {
  readonly group: string
  readonly pin: Pin
}

/** Returns the version of a path that each group runs, newest first. `among` restricts the groups. */
export function runningGroups(view: StateView, path: string, among?: readonly string[]): RunningGroup[] {
  const found: RunningGroup[] = []
  // A shared path has hundreds of groups, so the few that a caller names are read directly.
  const groups = among
    ? [...new Set(among)].flatMap(name => groupNamed(view, name) ?? [])
    : groupsLayering(view, path)
  for (const { name, committed } of groups) {
    const pin = committed?.pins[path]
    if (pin !== undefined) found.push({ group: name, pin })
  }
  return found.sort((a, b) => b.pin.version - a.pin.version || (a.group < b.group ? -1 : 1))
}

interface BaselineOptions {
  /** Restricts the groups. */
  readonly among?: readonly string[]
  /** Excludes the edits of `rolling` jobs, or of all `open` jobs. */
  readonly without?: 'rolling' | 'open' | undefined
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
  { among, without, edit }: BaselineOptions,
): Entries | undefined {
  const { view } = preparation
  const set = setAt(view, path)
  // If no group runs the path yet, nothing can have been rolled back.
  const running = set === undefined ? [] : runningGroups(view, path, among)
  if (set === undefined || running.every(({ pin }) => isHead(pin, set.head))) return undefined
  const head = entriesOfVersion(preparation, set.head)
  const open = without === 'open' ? [] : jobsChanging(view, path)
  // Groups with the same entries and the same pending changes share one result.
  const entriesByKey = new Map<string, Entries>()
  for (const { group, pin } of running) {
    const undone = without === 'rolling' ? jobsInGroup(view, group) : []
    const pending = open.filter(job => !undone.includes(job.id) && isComing(view, job, group))
    const key = [pin.digest, ...pending.map(({ id }) => id)].join()
    if (entriesByKey.has(key)) continue
    const coming = unionOf(pending.map(job => changeOfJob(preparation, job, path)))
    const committed = pinnedEntries(preparation, pin)
    const abandoned = [...changedKeys(committed, head)].filter(
      one => !names(coming, one) && !includesUnnamed(coming, head, one),
    )
    entriesByKey.set(
      key,
      withoutCancelledValues(preparation, path, pending, withValuesOf(head, committed, abandoned)),
    )
  }
  const found = [...entriesByKey.values()]
  const edited = (entries: Entries): Entries =>
    edit === undefined ? entries : withEdit(entries, edit.set, edit.remove)
  const [first = head, ...others] = found.length > 1 ? found.map(edited) : []
  const keys = new Set(others.flatMap(one => [...changedKeys(first, one)]))
  if (keys.size > 0) throw versionsDiffer(view, path, running, writerOf(preparation, path, keys, found)?.job)
  return found[0]
}

function isComing(view: StateView, job: JobContext, group: string): boolean {
  return mayStillDeliver(view, job, group) && !isRolledBackUpstream(view, job, group)
}

/** The group's wait learns of the rollback only when the upstream nodes have restored their values. */
function isRolledBackUpstream(view: StateView, job: JobContext, group: string): boolean {
  if (outcomeIn(job.outcomes, group)?.revision !== null) return false
  return (orderOfGroup(job, group)?.upstream ?? []).some(upstream =>
    groupNamed(view, upstream.group)?.waiting.some(one => one.job === job.id && one.split === undefined),
  )
}

/** A write that was canceled while it queued behind a job leaves its value in a key that the job still delivers. */
function withoutCancelledValues(
  preparation: Preparation,
  path: string,
  pending: readonly JobContext[],
  head: Entries,
): Entries {
  return pending
    .filter(({ next }) => next !== undefined)
    .reduce((result, job) => {
      const queued = unionOf(
        pending.filter(({ id }) => id === job.next).map(one => changeOfJob(preparation, one, path)),
      )
      const { keys, entries } = overwrittenValues(preparation, job, path, result)
      return withValuesOf(
        result,
        entries,
        keys.filter(key => !names(queued, key)),
      )
    }, head)
}

/** Returns the result of `baselineOf`, or undefined for the head if the groups have different baselines. */
export function agreedBaseline(baseline: () => Entries | undefined): Entries | undefined {
  try {
    return baseline()
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_VERSIONS_DIFFER')) return undefined
    throw thrown
  }
}

/** Returns the entries of every version of a path that a group runs or may still receive. */
export function liveVersions({ view, blob }: Preparation, path: string): readonly Entries[] {
  const running = runningGroups(view, path)
  const pending = (setAt(view, path)?.versions ?? []).filter(
    ({ deleted, job }) => !deleted && running.some(({ group }) => isUnderWay(view, job, group)),
  )
  const digests = new Set([...running.map(({ pin }) => pin.digest), ...pending.map(({ digest }) => digest)])
  digests.delete(NO_ENTRIES_DIGEST)
  return [...digests].map(digest => mapInBlob(blob(digest)))
}

/** Whether a pin has the entries of the head. */
function isHead(pin: Pin, head: VersionEntry): boolean {
  return pin.digest === (head.deleted ? NO_ENTRIES_DIGEST : head.digest)
}

/** Returns the open job that delivers a job's changes: that job, or the one that took it over. */
export function successorOf(view: StateView, id: string): JobContext | undefined {
  let record = liveAt(view, jobAddress(id))
  while (record !== undefined && isInState(record, 'following'))
    record = liveAt(view, jobAddress(contextOf(record).supersededBy ?? ''))
  return record && contextOf(record)
}

export function isUnderWay(view: StateView, id: string, group: string): boolean {
  const job = successorOf(view, id)
  return job !== undefined && mayStillDeliver(view, job, group)
}

/**
 * Returns whether a version newer than the running one was abandoned, so that the head may contain rolled-back values.
 */
export function isRolledBack(view: StateView, path: string, newest: Pin): boolean {
  const later = setAt(view, path)?.versions.filter(({ version }) => version > newest.version) ?? []
  return later.some(({ job: id }) => {
    const job = successorOf(view, id)
    return job?.groups.some(group => mayStillDeliver(view, job, group)) !== true
  })
}

/** Returns the newest open job that may still deliver a change of a path to a group. */
export function jobDeliveringHead(view: StateView, path: string, group: string): string | undefined {
  const head = setAt(view, path)?.head
  const coming = jobsChanging(view, path).filter(
    job => job.groups.includes(group) && mayStillDeliver(view, job, group),
  )
  if (head === undefined || coming.length === 0) return undefined
  const own = successorOf(view, head.job)
  if (coming.some(({ id }) => id === own?.id)) return own?.id
  // A retry delivers a version that another job declared. So does a job that an immediate one has passed.
  const isPassed = includesVersion(groupNamed(view, group)?.committed?.pins[path], head.version)
  // The revert of a value that never reached the group ends before the jobs ahead of it.
  const { outcomes = [] } = contextAt(view, jobAddress(head.job)) ?? {}
  const isRevert = outcomeIn(outcomes, group)?.outcome === 'unchanged'
  return coming.findLast(({ kind }) => isPassed || isRevert || kind === 'retry')?.id
}

/** Returns the groups that run other entries than a path's head, and will not receive it. */
export function groupsBehindHead(view: StateView, path: string): readonly string[] {
  const head = setAt(view, path)?.head
  if (head === undefined) return []
  return runningGroups(view, path)
    .filter(({ group, pin }) => !isHead(pin, head) && !isUnderWay(view, head.job, group))
    .filter(({ group, pin }) => pin.plus === undefined || jobDeliveringHead(view, path, group) === undefined)
    .map(({ group }) => group)
}

/** Returns the keys in which a held path's head differs from what the group runs, and which no open job delivers. */
export function heldChange(
  preparation: Preparation,
  { name, committed }: GroupContext,
  path: string,
): Change {
  const { view } = preparation
  const pin = committed?.pins[path]
  const differing = changedKeys(
    pin ? pinnedEntries(preparation, pin) : NO_ENTRIES,
    entriesOfVersion(preparation, setAt(view, path)?.head),
  )
  const coming = jobsChanging(view, path)
    .filter(job => job.kind !== 'retry' && isComing(view, job, name))
    .map(job => changeOfJob(preparation, job, path))
  return { keys: new Set([...differing].filter(key => !coming.some(change => names(change, key)))) }
}

/** Returns the groups in which a write that repeats the head would retry a held value. */
export function groupsToRetry(
  preparation: Preparation,
  { path, edit }: { readonly path: string; readonly edit?: KeyEdit },
): readonly string[] {
  return groupsBehindHead(preparation.view, path).filter(name => {
    const group = groupNamed(preparation.view, name)
    if (edit === undefined || group === undefined) return true
    const held = heldChange(preparation, group, path)
    return [...edit.set, ...edit.remove].some(key => names(held, key))
  })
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

function versionsDiffer(
  view: StateView,
  path: string,
  running: readonly RunningGroup[],
  job: string | undefined,
): KonorError {
  const versions = [...new Set(running.map(({ pin }) => pin.version))].map(version => ({
    version,
    groups: running.filter(({ pin }) => pin.version === version).map(({ group }) => group),
  }))
  const texts = running.map(({ pin }) => versionText(pin.version, plusField(view, path, pin).plus))
  const what = [...new Set(texts)].map(text => {
    const groups = running.filter((_, at) => texts[at] === text).map(({ group }) => group)
    return `${text} in ${groups.join(', ')}`
  })
  const subject =
    what.length > 1
      ? `groups run different versions of ${path} (${what.join(' and ')})`
      : `groups run or will receive different values of ${path}`
  const timedOut = contextAt(view, jobAddress(job ?? ''))?.outcomes.find(
    ({ group, outcome, reason }) =>
      outcome === 'rolled-back' && isTimeout(parseCause(reason)) && isHeldIn(view, group, path),
  )?.group
  const stopped =
    timedOut === undefined
      ? 'was stopped in some of them'
      : `timed out in ${timedOut}. To deliver it there, run konor rollout retry ${timedOut}`
  const isOutputs = deliversOutputs(view, job)
  const message =
    job === undefined || isOutputs
      ? `${subject}: choose the base version with --from`
      : `${subject}, because job ${job} ${stopped}. To remove its change from all groups, run konor job undo ${job}. Or choose the base version with --from`
  return new KonorError('KONOR_ENGINE_VERSIONS_DIFFER', message, {
    details: { path, running: versions, ...(job !== undefined && { job }) },
    ...(isOutputs && { help: "Some groups lack the deployment's outputs. Run `konor rollout retry GROUP`." }),
  })
}

function isHeldIn(view: StateView, name: string, path: string): boolean {
  const group = groupNamed(view, name)
  return group !== undefined && heldPaths(view, group).some(one => one.path === path)
}

export interface HeldPath {
  readonly path: string
  readonly pinned: number | null
  readonly head: number
}

/**
 * Returns a group's held paths, sorted. A path whose head is in the candidate is not held. A group has no held paths
 * before its first commit.
 */
export function heldPaths(
  view: StateView,
  { sets, committed, candidate }: Pick<GroupContext, 'sets' | 'committed' | 'candidate'>,
): readonly HeldPath[] {
  if (committed === null) return []
  return sets.toSorted().flatMap(path => {
    const head = setAt(view, path)?.head
    const pins = [committed.pins[path], candidate?.pins[path]]
    if (head === undefined || pins.some(pin => pin !== undefined && isHead(pin, head))) return []
    return [{ path, pinned: pins[0]?.version ?? null, head: head.version }]
  })
}
