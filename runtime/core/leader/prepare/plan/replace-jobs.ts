/*
 * A replaced value goes no further, and values that need each other stay in one job. A new job therefore takes over the
 * jobs whose values it changes, and the jobs tied to them, except for the parts that it cannot deliver in their place.
 * The gate only holds a plan back. It cannot join two jobs that would wait for each other.
 */
import {
  isFailure,
  type JobContext,
  type JobScope,
  outcomeIn,
  type Replan,
} from '../../../../../actors/job/context.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { includesVersion } from '../../../../../actors/domain/revision.ts'
import { namespacesOf } from '../../../governance/namespaces.ts'
import { contextOf, isInState, liveAt, liveContextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { isUrgentUnderWay, mustFinishFirst, overwrittenValues } from '../versions/busy-keys.ts'
import { waitsOf } from '../../commands/waits.ts'
import { pinnedEntries } from '../../committed-values.ts'
import { agreeAt, patchOf, withTakenOver } from '../versions/patches.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import {
  type Change,
  changeOfJob,
  includesUnnamed,
  jobsChanging,
  jobsRelayering,
  layersOfJob,
  mayStillDeliver,
  names,
  pathScopesOf,
  pathsOfJob,
  undeliveredKeys,
  unionOf,
  versionOfJob,
  versionsAt,
} from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed, groupsLayering } from '../../state-queries.ts'

/** A new job's change of one path. */
export interface OwnChange extends Change {
  readonly entries: Entries
  /** The keys that other jobs must stop delivering. */
  readonly replaced: ReadonlySet<string>
}

export interface NewJob {
  readonly changes: ReadonlyMap<string, OwnChange>
  /** The groups whose layers it changes. */
  readonly layers: readonly string[]
  /** An immediate job must not deliver other changes, so it takes none over. */
  readonly isImmediate: boolean
  readonly isSuperseding: boolean
  /** The changes that it would take over must not lose the judgment of their requests. */
  readonly ignoresRequests?: boolean
  /** Jobs that it takes over even if they share no key with it. */
  readonly absorbed?: readonly JobContext[]
  /** Whether it rolls back part of this job. No later group may then receive the rest, as after any rollback. */
  stopsOrder(job: JobContext): boolean
  /** Whether the job is ended by other means. */
  isSuperseded(job: JobContext): boolean
}

export interface Replacement {
  /** The jobs that have nothing left to deliver, because the new job takes over or replaces all their changes. */
  readonly ended: readonly JobContext[]
  /** The jobs that continue with new plans, by ID. */
  readonly replans: ReadonlyMap<string, Replan>
  /** The new job's changes and layers, with those that it takes over. */
  readonly changes: ReadonlyMap<string, Change>
  readonly layers: readonly string[]
  /** Whether `changes` omits values that the new job repeats from a job which waits for upstream groups. */
  readonly repeatsWaiting: boolean
}

/** `ahead` lists the jobs that the new job queues behind. They continue with their own values. */
export function replacementFor(
  preparation: Preparation,
  given: NewJob,
  ahead: readonly JobContext[] = [],
): Replacement {
  const others = overlapping(preparation, given, ahead)
  const own = given.isImmediate ? given : withQueuedValues(preparation, given, others)
  const changes = new Map<string, Change>(given.changes)
  const layers = new Set(own.layers)
  const ended: JobContext[] = []
  const replans = new Map<string, Replan>()
  for (const job of others) {
    // A job releases only the last job that queued behind it, so no part of an earlier one may remain.
    const losesPlace = ahead.some(({ next }) => next === job.id)
    const kept = losesPlace ? new Set<string>() : keptParts(preparation, own, job)
    for (const path of pathsOfJob(job).filter(one => !kept.has(one)))
      changes.set(path, unionOf([changeOfJob(preparation, job, path), changes.get(path) ?? []].flat()))
    for (const group of layersOfJob(job).filter(one => !kept.has(one))) layers.add(group)
    const scope = remainingScope(preparation, job, own, kept)
    const hasOtherPaths = !own.isImmediate && job.kind === 'retry' && job.touched.length !== 1
    const lostPaths = pathsOfJob(job).filter(path => !scope.paths.some(one => one.path === path))
    if (own.stopsOrder(job) || (isEmpty(scope) && !hasOtherPaths)) ended.push(job)
    else replans.set(job.id, { scope, groups: [], ...(lostPaths.length > 0 && { lostPaths }) })
  }
  // No plan has a value of a job that queues behind another.
  if (own.isImmediate || others.some(({ behind }) => behind === undefined))
    addDeliveringJobs(preparation, withoutKeysOf(preparation, own, ahead), replans)
  for (const { id } of ended) replans.delete(id)
  const reduced = own.isImmediate
    ? []
    : withoutWaitingKeys(preparation, own, changes, [...ended, ...ahead], replans)
  const repeatsWaiting = reduced.length > 0
  return { ended, replans, changes: new Map([...changes, ...reduced]), layers: [...layers], repeatsWaiting }
}

/** Returns the jobs that an ordinary write queues behind, because a takeover would delay their values too much. */
export function jobsToFinishFirst(
  preparation: Preparation,
  own: NewJob,
  principal: string,
): readonly JobContext[] {
  const { view } = preparation
  const all = overlapping(preparation, own)
  const urgent = all.filter(
    job => isUrgentUnderWay(view, job) && !isEmpty(remainingScope(preparation, job, own, partsOf(job))),
  )
  const ahead = all.filter(job => urgent.includes(job) || mustFinishFirst(view, job, principal))
  if (ahead.length === 0) return []
  // What the write takes over queues with it. A job that waits at the gate may need those values first.
  const delaysOthers = overlapping(preparation, own, ahead).some(({ behind }) => behind === undefined)
  return delaysOthers && ahead.some(job => job.plan?.gated !== undefined) ? urgent : ahead
}

function isEmpty({ paths, layers }: JobScope): boolean {
  return paths.length + layers.length === 0
}

/** A job that takes over queued values also replaces the values that those waited for. */
function withQueuedValues(preparation: Preparation, own: NewJob, jobs: readonly JobContext[]): NewJob {
  const changes = new Map(own.changes)
  for (const job of jobs)
    for (const { path } of job.ownVersions ?? []) {
      const { entries } = declaredSet(preparation, path)
      const { keys } = overwrittenValues(preparation, job, path, entries)
      const change = changes.get(path) ?? { entries, keys: new Set(keys), replaced: [] }
      if (keys.length > 0) changes.set(path, { ...change, replaced: new Set([...change.replaced, ...keys]) })
    }
  return { ...own, changes }
}

function withoutKeysOf(preparation: Preparation, own: NewJob, jobs: readonly JobContext[]): NewJob {
  const changes = [...own.changes].map(([path, change]) => {
    const kept = unionOf(jobs.map(job => changeOfJob(preparation, job, path)))
    return [
      path,
      { ...change, replaced: new Set([...change.replaced].filter(key => !names(kept, key))) },
    ] as const
  })
  return { ...own, changes: new Map(changes) }
}

/** Returns the paths of a job, and the groups whose layers it changes. */
function partsOf(job: JobContext): ReadonlySet<string> {
  return new Set([...pathsOfJob(job), ...layersOfJob(job)])
}

/**
 * Returns the parts of a job that the new one cannot deliver in its place. A takeover starts the declared values
 * again. It must not revive a stopped change, or restart another Namespace's, in a group that it does not concern.
 */
function keptParts(preparation: Preparation, own: NewJob, job: JobContext): ReadonlySet<string> {
  if (own.isImmediate || own.ignoresRequests || job.ignoresRequests || job.kind === 'retry')
    return partsOf(job)
  const { view } = preparation
  const groupsOf = (path: string): readonly string[] => groupsLayering(view, path).map(({ name }) => name)
  const concerned = new Set([...own.layers, ...[...own.changes.keys()].flatMap(groupsOf)])
  const stopped = job.groups.filter(group => isStoppedIn(view, job, group))
  const mayRestart =
    stopped.length === 0 ||
    (stopped.every(group => concerned.has(group)) && staysDeclared(preparation, own, job))
  if (!mayRestart) return partsOf(job)
  const owners = new Set([...own.changes.keys()].map(path => namespacesOf(view, path)[0]?.path))
  const paths = pathsOfJob(job).filter(path => !owners.has(namespacesOf(view, path)[0]?.path))
  // Order, `rollback-all` and common layers tie groups together.
  const others = new Set(paths.filter(path => !groupsOf(path).some(group => concerned.has(group))))
  const foreign = new Set([...others].flatMap(groupsOf))
  const isTied =
    job.onFailure === 'rollback-all' ||
    pathsOfJob(job).some(path => !others.has(path) && groupsOf(path).some(group => foreign.has(group))) ||
    (job.plan?.order ?? []).some(({ group, upstream }) =>
      upstream.some(one => foreign.has(one.group) !== foreign.has(group)),
    )
  const isKept = (group: string): boolean => !isTied && foreign.has(group)
  return new Set([
    ...pathsOfJob(job).filter(path => groupsOf(path).some(isKept)),
    ...layersOfJob(job).filter(isKept),
  ])
}

/** Any edit, also the new one, drops stopped values. A job with a queue behind it has its own versions. */
function staysDeclared(preparation: Preparation, { changes }: NewJob, job: JobContext): boolean {
  const { view } = preparation
  if (job.next !== undefined) return true
  const writers = withTakenOver(view, job)
  return pathsOfJob(job).every(path => {
    const change = changeOfJob(preparation, job, path)
    const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
    const patches = writers
      .flatMap(({ id }) => versionOfJob(view, id, path) ?? [])
      .map(one => patchOf(preparation, path, one))
    const newest = new Map(patches.flatMap(({ keys, entries }) => keys.map(key => [key, entries] as const)))
    const next = changes.get(path)
    const stays = (key: string): boolean =>
      next === undefined || names(next, key) || agree(key, head, next.entries)
    return [...newest].every(
      ([key, entries]) => !names(change, key) || (agree(key, entries, head) && stays(key)),
    )
  })
}

/** A pause stops nothing for good, and the gate keeps it through a takeover. */
function isStoppedIn(view: StateView, job: JobContext, name: string): boolean {
  const group = groupNamed(view, name)
  if (group === undefined || mayStillDeliver(view, job, name)) return false
  const { outcome = 'pending' } = outcomeIn(job.outcomes, name) ?? {}
  if (outcome !== 'pending' && isFailure(outcome)) return true
  return pathsOfJob(job).some(path => {
    const [pin, version] = [group.committed?.pins[path], versionOfJob(view, job.id, path)?.version]
    return (
      outcome !== 'unchanged' && pin !== undefined && version !== undefined && !includesVersion(pin, version)
    )
  })
}

/**
 * Lists the keys of each change whose path has a job that waits for upstream groups, less the keys of that job. If that
 * job is canceled, a later plan of the new job must not deliver its values, which upstream groups may never have run.
 */
function withoutWaitingKeys(
  preparation: Preparation,
  own: NewJob,
  changes: ReadonlyMap<string, Change>,
  ended: readonly JobContext[],
  replans: ReadonlyMap<string, Replan>,
): readonly (readonly [string, Change])[] {
  return [...own.changes].flatMap(([path, { entries, replaced }]) => {
    const change = changes.get(path)
    const open = jobsChanging(preparation.view, path).filter(
      job =>
        job.groups.some(group => mayStillDeliver(preparation.view, job, group)) &&
        !ended.some(({ id }) => id === job.id) &&
        !own.isSuperseded(job),
    )
    const waiting = open.filter(job => job.plan?.order !== undefined)
    if (change?.keys === undefined || waiting.length === 0) return []
    const changeOf = (job: JobContext): Change =>
      changeOfJob(preparation, { ...job, scope: replans.get(job.id)?.scope ?? job.scope }, path)
    const [reserved, coming] = [unionOf(waiting.map(changeOf)), unionOf(open.map(changeOf))]
    const unnamed = [...undeliveredKeys(preparation, path, entries)].filter(
      key => includesUnnamed(change, entries, key) && !names(coming, key),
    )
    const keys = [...change.keys, ...unnamed].filter(key => replaced.has(key) || !names(reserved, key))
    return [[path, { keys: new Set(keys) }] as const]
  })
}

/** Returns the jobs that may still deliver a value that the new job replaces, oldest first. */
function overlapping(
  preparation: Preparation,
  own: NewJob,
  ahead: readonly JobContext[] = [],
): readonly JobContext[] {
  const { view } = preparation
  const byKey = [...own.changes].flatMap(([path, { replaced }]) => [
    ...jobsDelivering(preparation, path, replaced),
    // The repeat of a queued write with `supersede` changes no value.
    ...(own.isSuperseding && !own.isImmediate ? jobsChanging(view, path).filter(({ behind }) => behind) : []),
  ])
  const direct = [
    ...byKey,
    ...own.layers.flatMap(group => jobsRelayering(view, group)),
    ...(own.absorbed ?? []),
  ]
  const all = new Map(direct.map(job => [job.id, job]))
  for (const job of own.isImmediate ? [] : all.values()) {
    const isAhead = ahead.some(({ id }) => id === job.id)
    for (const tied of tiedJobs(view, job, isAhead)) all.set(tied.id, tied)
  }
  for (const { id } of ahead) all.delete(id)
  // A queued job whose groups were deleted must lose its place too, or nothing would release it.
  const isOpen = (job: JobContext): boolean =>
    job.behind !== undefined || job.groups.some(group => mayStillDeliver(view, job, group))
  return [...all.values()]
    .filter(job => !own.isSuperseded(job) && isOpen(job))
    .sort((a, b) => a.createdSeq - b.createdSeq)
}

/** Returns the jobs that share keys with a job: its queue and, unless it continues, those that lost values to it. */
function tiedJobs(view: StateView, job: JobContext, continues: boolean): readonly JobContext[] {
  const { id, behind = [], next, immediate, touched } = job
  const narrowed = (immediate === 'urgent' && !continues ? touched : [])
    .flatMap(path => versionsAt(view, path).map(version => version.job))
    .filter(other => liveContextAt(view, jobAddress(other))?.narrowedBy === id)
  return [...(next === undefined ? behind : [next]), ...narrowed]
    .flatMap(other => liveAt(view, jobAddress(other)) ?? [])
    .filter(record => !isInState(record, 'following'))
    .map(contextOf)
}

/** Returns the open jobs that name one of these keys, or whose whole document repeats a rolled-back value of one. */
function jobsDelivering(
  preparation: Preparation,
  path: string,
  keys: ReadonlySet<string>,
): readonly JobContext[] {
  const open = keys.size === 0 ? [] : jobsChanging(preparation.view, path)
  const changes = open.map(job => changeOfJob(preparation, job, path))
  const all = unionOf(changes)
  const head = all.whole && declaredSet(preparation, path).entries
  const repeated = head
    ? [...undeliveredKeys(preparation, path, head)].filter(key => keys.has(key) && !names(all, key))
    : []
  return open.filter((_, index) => {
    const change = changes[index] ?? all
    if (change.keys === undefined || [...change.keys].some(key => keys.has(key))) return true
    return head !== undefined && repeated.some(key => includesUnnamed(change, head, key))
  })
}

function remainingScope(
  preparation: Preparation,
  job: JobContext,
  own: NewJob,
  kept: ReadonlySet<string>,
): JobScope {
  const paths = pathsOfJob(job).filter(path => kept.has(path))
  const remaining = paths.flatMap((path): [string, Change][] => {
    const change = changeOfJob(preparation, job, path)
    const { replaced, entries } = own.changes.get(path) ?? {}
    if (replaced === undefined || entries === undefined) return [[path, change]]
    // The undo of a queued write returns to this job's value, which other groups may still need.
    const version = own.isImmediate ? job.ownVersions?.find(one => one.path === path) : undefined
    const isRestored = (key: string): boolean =>
      version !== undefined && agreeAt(preparation, path)(key, pinnedEntries(preparation, version), entries)
    // The keys of a change without a list are those that some group does not run yet.
    const keys = [...(change.keys ?? undeliveredKeys(preparation, path, entries))].filter(
      key => !replaced.has(key) || isRestored(key),
    )
    // A whole document would deliver a replaced value again if an undo declared it.
    return keys.length === 0 ? [] : [[path, { keys: new Set(keys) }]]
  })
  return {
    paths: pathScopesOf(new Map(remaining)),
    layers: layersOfJob(job).filter(group => kept.has(group) && !own.layers.includes(group)),
  }
}

/** Adds the jobs whose plans may contain a replaced value. A job also delivers the changes queued behind it. */
function addDeliveringJobs(preparation: Preparation, own: NewJob, replans: Map<string, Replan>): void {
  const { view } = preparation
  const groupsOf = new Map<string, Set<string>>()
  const add = (job: string, ...groups: string[]): unknown =>
    groupsOf.set(job, new Set([...(groupsOf.get(job) ?? []), ...groups]))
  for (const [path, change] of own.changes)
    for (const { name, candidate, committed } of groupsLayering(view, path)) {
      for (const wait of waitsOf(view, name)) add(wait.job)
      const [next, running] = [candidate?.pins[path], committed?.pins[path]]
      if (candidate === null || next === undefined) continue
      const entries = pinnedEntries(preparation, next)
      const moving = running && changedKeys(pinnedEntries(preparation, running), entries)
      const outdated = [...changedKeys(entries, change.entries)].filter(key => change.replaced.has(key))
      if (outdated.some(key => moving?.has(key) ?? true)) add(candidate.job, name)
    }
  for (const group of own.layers) for (const job of jobsRelayering(view, group)) add(job.id, group)
  for (const [job, groups] of groupsOf) replans.set(job, { ...replans.get(job), groups: [...groups].sort() })
}
