// A replaced value goes no further. This file decides what a new job does to the open jobs whose values it changes.

import {
  isFailure,
  type JobContext,
  type JobScope,
  outcomeIn,
  type Replan,
} from '../../../../actors/job/context.ts'
import { groupAddress, jobAddress } from '../../../../actors/domain/addresses.ts'
import { includesVersion } from '../../../../actors/domain/revision.ts'
import { namespacesOf } from '../../governance/namespaces.ts'
import { isInState, liveContextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { changedKeys } from '../../manifest/edit-entries.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { overwrittenValues, withQueueNeighbors } from './busy-keys.ts'
import { waitsOf } from '../commands/waits.ts'
import { pinnedEntries } from '../committed-values.ts'
import { agreeAt, patchOf } from './patches.ts'
import { declaredSet } from './documents-to-changes.ts'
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
} from '../job-scope.ts'
import type { Preparation } from '../preparation.ts'
import { groupNamed, groupsLayering } from '../state-queries.ts'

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
  const others = overlapping(preparation, given).filter(job => !ahead.some(({ id }) => id === job.id))
  const own = given.isImmediate ? given : withQueuedValues(preparation, given, others)
  const changes = new Map<string, Change>(given.changes)
  const layers = new Set(own.layers)
  const ended: JobContext[] = []
  const replans = new Map<string, Replan>()
  for (const job of others) {
    const mayTakeOver = !own.isImmediate && job.kind !== 'retry' && !hasLostValues(preparation, job)
    const kept = mayTakeOver ? keptParts(preparation.view, own, job) : partsOf(job)
    for (const path of pathsOfJob(job).filter(one => !kept.has(one)))
      changes.set(path, unionOf([changeOfJob(preparation, job, path), changes.get(path) ?? []].flat()))
    for (const group of layersOfJob(job).filter(one => !kept.has(one))) layers.add(group)
    const scope = remainingScope(preparation, job, own, kept)
    const isEmpty = scope.paths.length + scope.layers.length === 0
    const hasOtherPaths = !own.isImmediate && job.kind === 'retry' && job.touched.length !== 1
    if (own.stopsOrder(job) || (isEmpty && !hasOtherPaths)) ended.push(job)
    else replans.set(job.id, { scope, groups: [] })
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
 * Returns the parts that a replaced job still delivers itself. A takeover starts a change again, so it leaves a group
 * alone that the new job does not concern, if the change was stopped there or belongs to another Namespace.
 */
function keptParts(view: StateView, own: NewJob, job: JobContext): ReadonlySet<string> {
  const groupsOf = (path: string): readonly string[] => groupsLayering(view, path).map(({ name }) => name)
  const concerned = new Set([...own.layers, ...[...own.changes.keys()].flatMap(groupsOf)])
  if (job.groups.some(group => !concerned.has(group) && isStoppedIn(view, job, group))) return partsOf(job)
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

/** Whether a value of a job was stopped and then dropped from its head. A successor could not deliver it. */
function hasLostValues(preparation: Preparation, job: JobContext): boolean {
  const { view } = preparation
  if (job.next !== undefined || !job.groups.some(group => isStoppedIn(view, job, group))) return false
  return pathsOfJob(job).some(path => {
    const [own, change] = [versionOfJob(view, job.id, path), changeOfJob(preparation, job, path)]
    const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
    const { keys = [], entries = head } = own ? patchOf(preparation, path, own) : {}
    return keys.some(key => names(change, key) && !agree(key, entries, head))
  })
}

function isStoppedIn(view: StateView, job: JobContext, name: string): boolean {
  const [record, group] = [view.get(groupAddress(name)), groupNamed(view, name)]
  if (record === undefined || group === undefined) return false
  if (mayStillDeliver(view, job, name))
    return group.holder === job.id && isInState(record, 'rolling', 'paused')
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
export function overlapping(preparation: Preparation, own: NewJob): readonly JobContext[] {
  const { view } = preparation
  const byKey = [...own.changes].flatMap(([path, { replaced }]) => [
    ...jobsDelivering(preparation, path, replaced),
    // The repeat of a queued write with `supersede` changes no value.
    ...(own.isSuperseding && !own.isImmediate ? jobsChanging(view, path).filter(({ behind }) => behind) : []),
  ])
  const direct = [...byKey, ...own.layers.flatMap(group => jobsRelayering(view, group))]
  const all = own.isImmediate ? direct : withQueueNeighbors(view, withRemainders(view, direct))
  return [...new Map(all.map(job => [job.id, job])).values()]
    .filter(job => !own.isSuperseded(job) && job.groups.some(group => mayStillDeliver(view, job, group)))
    .sort((a, b) => a.createdSeq - b.createdSeq)
}

/** Adds the jobs that lost values to an urgent one among these. They need the values that replace it. */
function withRemainders(view: StateView, jobs: readonly JobContext[]): readonly JobContext[] {
  const all = new Set(jobs)
  for (const { id, immediate, touched } of all)
    for (const version of immediate === 'urgent' ? touched.flatMap(path => versionsAt(view, path)) : []) {
      const job = liveContextAt(view, jobAddress(version.job))
      if (job?.narrowedBy === id && partsOf(job).size > 0) all.add(job)
    }
  return [...all]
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

/** Returns whether a job has changes that the new job does not replace. */
export function hasOtherChanges(preparation: Preparation, job: JobContext, own: NewJob): boolean {
  const { paths, layers } = remainingScope(preparation, job, own, partsOf(job))
  return paths.length + layers.length > 0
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
    // The keys of a change without a list are those that some group does not run yet.
    const keys = [...(change.keys ?? undeliveredKeys(preparation, path, entries))].filter(
      key => !replaced.has(key),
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
