// Which keys each open job delivers. A job delivers only these, so jobs can reach a group in any order.

import type { GroupRevision } from '../../../actors/group/context.ts'
import type { VersionEntry } from '../../../actors/configset/statechart.ts'
import { type JobContext, outcomeIn, type PathScope } from '../../../actors/job/context.ts'
import { configSetAddress } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { includesVersion } from '../../../actors/domain/revision.ts'
import { contextAt, contextOf, isDone } from '../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../kernel/kernel-state.ts'
import { changedKeys, withEdit } from '../manifest/edit-entries.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import { NO_ENTRIES } from '../planner/observed.ts'
import { pinnedEntries } from './committed-values.ts'
import type { Preparation } from './preparation.ts'
import { groupNamed, groupsLayering } from './state-queries.ts'

/** Maximum number of keys per job that its scope lists. A larger scope covers every key of its paths. */
const SCOPE_KEYS_MAX = 5_000

/** A `PathScope` with its content loaded. */
export interface Change {
  /** Undefined means every key. */
  readonly keys: ReadonlySet<string> | undefined
  readonly whole?: { readonly digest: Digest; readonly entries: Entries } | undefined
}

type StateReader = Pick<Preparation, 'view' | 'blob'>

const OPEN_BY_PATH: ActorIndex<'job'> = {
  kind: 'job',
  keysOf: record => (isDone(record) ? [] : new Set(pathsOfJob(contextOf(record)))),
}

const OPEN_BY_LAYERS: ActorIndex<'job'> = {
  kind: 'job',
  keysOf: record => (isDone(record) ? [] : layersOfJob(contextOf(record))),
}

export function pathsOfJob({ scope, touched }: JobContext): readonly string[] {
  return scope?.paths.map(({ path }) => path) ?? touched
}

export function layersOfJob({ scope, relayered }: JobContext): readonly string[] {
  return scope?.layers ?? relayered
}

/** Returns the open jobs that deliver a change of a path. */
export function jobsChanging(view: StateView, path: string): readonly JobContext[] {
  return view.listUnder(OPEN_BY_PATH, path).map(contextOf)
}

/** Returns the open jobs that deliver a change of a group's layers. */
export function jobsRelayering(view: StateView, group: string): readonly JobContext[] {
  return view.listUnder(OPEN_BY_LAYERS, group).map(contextOf)
}

/** Returns whether an open job has neither committed nor ended its change in a group. */
export function mayStillDeliver(view: StateView, job: JobContext, group: string): boolean {
  if (job.kind === 'retry' && !job.groups.includes(group)) return false
  const outcome = outcomeIn(job.outcomes, group)
  if (outcome === undefined) return true
  if (outcome.outcome !== 'pending' || job.isGoingBack === true) return false
  // The job learns the outcome only when the nodes have settled.
  return !(groupNamed(view, group)?.revisions ?? []).some(
    one =>
      one.job === job.id &&
      one.kind !== 'restore' &&
      one.outcome !== 'pending' &&
      one.isWithdrawn !== true &&
      one.batch !== 'split',
  )
}

/** Returns the newest revision of another job that carries this one in a group. */
export function batchWith(view: StateView, job: string, group: string): GroupRevision | undefined {
  return groupNamed(view, group)?.revisions.find(({ carries }) => carries?.includes(job))
}

/**
 * Returns the groups that already have changes of a job that has not started, because an earlier job's rollout included
 * them. `isWhole` means that the job has nothing else to deliver.
 */
export function earlyDelivery(
  view: StateView,
  job: JobContext,
): { readonly groups: readonly string[]; readonly isWhole: boolean } {
  const versions = job.touched.flatMap(path => {
    const own = job.outcomes.length === 0 ? versionOfJob(view, job.id, path) : undefined
    return own === undefined ? [] : [{ path, version: own.version }]
  })
  const parts = job.groups.flatMap(group => {
    const { sets = [], candidate, committed } = groupNamed(view, group) ?? {}
    return versions
      .filter(({ path }) => sets.includes(path))
      .map(({ path, version }) => ({
        group,
        isThere: [committed, candidate].some(one => includesVersion(one?.pins[path], version)),
      }))
  })
  const groups = [...new Set(parts.filter(({ isThere }) => isThere).map(({ group }) => group))]
  const hasMore =
    job.relayered.length > 0 || job.stacks !== undefined || parts.some(({ isThere }) => !isThere)
  return { groups, isWhole: groups.length > 0 && !hasMore }
}

export function versionsAt(view: StateView, path: string): readonly VersionEntry[] {
  return contextAt(view, configSetAddress(path))?.versions ?? []
}

/** Returns the version that a job declared when it was accepted, if it is still retained. */
export function versionOfJob(view: StateView, job: string, path: string): VersionEntry | undefined {
  return versionsAt(view, path).findLast(one => one.job === job)
}

export function entriesOfVersion(reading: StateReader, version: VersionEntry | undefined): Entries {
  return version === undefined || version.deleted ? NO_ENTRIES : pinnedEntries(reading, version)
}

/** Returns what an open job delivers of one of its paths. */
export function changeOfJob(reading: StateReader, job: JobContext, path: string): Change {
  if (job.scope === undefined) return declaredChange(reading, job, path)
  const { keys, whole } = job.scope.paths.find(one => one.path === path) ?? { keys: [] }
  return {
    keys: keys && new Set(keys),
    whole: whole && { digest: whole, entries: pinnedEntries(reading, { version: 0, digest: whole }) },
  }
}

/** Returns the change that a job itself declared: its edit, or the difference that its version made. */
export function declaredChange(
  reading: StateReader,
  job: Pick<JobContext, 'id' | 'edits'>,
  path: string,
): Change {
  const edit = job.edits?.find(one => one.path === path)
  if (edit !== undefined) return { keys: new Set([...edit.set, ...edit.remove]) }
  const own = versionOfJob(reading.view, job.id, path)
  const before = own && versionsAt(reading.view, path).find(({ version }) => version === own.version - 1)
  if (own === undefined || own.deleted || (before === undefined && own.version > 1))
    return { keys: undefined }
  const entries = entriesOfVersion(reading, own)
  return {
    keys: changedKeys(entriesOfVersion(reading, before), entries),
    whole: { digest: own.digest, entries },
  }
}

/** Returns the keys for which some group has committed another value than these entries have. */
export function undeliveredKeys(
  preparation: Preparation,
  path: string,
  entries: Entries,
): ReadonlySet<string> {
  const pins = groupsLayering(preparation.view, path).flatMap(({ committed }) => committed?.pins[path] ?? [])
  const distinct = new Map(pins.map(pin => [pin.digest, pin]))
  return new Set(
    [...distinct.values()].flatMap(pin => [...changedKeys(pinnedEntries(preparation, pin), entries)]),
  )
}

/** Combines changes, given oldest first. Only the newest whole document can still match the head. */
export function unionOf(changes: readonly Change[]): Change {
  const whole = changes.findLast(one => one.whole !== undefined)?.whole
  const keys = new Set<string>()
  for (const change of changes) {
    if (change.keys === undefined) return { keys: undefined, whole }
    for (const key of change.keys) keys.add(key)
  }
  return { keys, whole }
}

export function names({ keys }: Change, key: string): boolean {
  return keys?.has(key) ?? true
}

/** Whether the change delivers the head's value of a key that it does not name. */
export function includesUnnamed({ whole }: Change, head: Entries, key: string): boolean {
  return whole !== undefined && !changedKeys(whole.entries, head).has(key)
}

export function pathScopesOf(changes: ReadonlyMap<string, Change>): readonly PathScope[] {
  let room = SCOPE_KEYS_MAX
  return [...changes].map(([path, { keys, whole }]) => {
    const fits = keys !== undefined && keys.size <= room
    if (fits) room -= keys.size
    return { path, ...(fits && { keys: [...keys].sort() }), ...(whole && { whole: whole.digest }) }
  })
}

/** Returns `entries` with the values that `source` has for these keys. A key that `source` lacks is removed. */
export function withValuesOf(entries: Entries, source: Entries, keys: readonly string[]): Entries {
  if (keys.length === 0) return entries
  const { set, remove } = editTo(source, keys)
  return withEdit(entries, set, remove)
}

/** Returns the edit that gives these keys the values of `source`. */
export function editTo(source: Entries, keys: Iterable<string>): { set: Entries; remove: readonly string[] } {
  const set = Object.create(null) as Record<string, CborValue>
  const remove: string[] = []
  for (const key of keys) {
    if (Object.hasOwn(source, key)) set[key] = source[key] ?? null
    else remove.push(key)
  }
  return { set, remove }
}
