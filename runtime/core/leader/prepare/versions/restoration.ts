/*
 * The gate's undo condition: each undone key gets the value that its group had committed before. For example:
 *
 *     job                                    staging   production   ConfigSet
 *                                            pool=10   pool=10      pool=10
 *     1  pool=20, rolled back in production  pool=20   pool=10      pool=20
 *     2  pool=30                             pool=30   pool=30      pool=30
 *     undo of job 2                          pool=20   pool=10      pool=20
 */
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'
import type { JobContext } from '../../../../../actors/job/context.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import { changedKeys, withEdit } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import {
  changeOfJob,
  editTo,
  includesUnnamed,
  jobsChanging,
  names,
  undeliveredKeys,
  unionOf,
  versionOfJob,
  versionsAt,
} from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import { overwrittenValues } from './busy-keys.ts'
import { declaredSet } from './documents-to-changes.ts'
import { agreeAt, declaredBefore, editedKeys, type Patch, patchOf, writerOf } from './patches.ts'
import { committedRevisions, entriesIn, ranBefore } from './ran-before.ts'

/** One path without some patches. */
export interface Restoration {
  readonly path: string
  /** The keys that change in the head or in a group, or that an open job of the patches may still change. */
  readonly keys: readonly string[]
  readonly head: Entries
  /** Groups with the same history share one object. */
  readonly groups: ReadonlyMap<string, Entries>
  /** Every group ran at least this version before the patches. */
  readonly baseVersion: number
  /** The keys whose earlier value no group's revisions have. They get the earlier declared value. */
  readonly assumed: readonly string[]
}

/** The groups that run the same entries, and ran the same ones before each patch that they received. */
interface History {
  readonly groups: string[]
  readonly running: Entries
  /** By key. Undefined if the groups began with the undone value, so that they follow the head. */
  readonly before: ReadonlyMap<string, Entries | undefined>
  readonly baseVersion: number
}

/** Removes patches of one path, given oldest first. A key that no longer has one of their values stays. */
export function restorationOf(
  preparation: Preparation,
  path: string,
  patches: readonly Patch[],
  among: readonly GroupContext[] = groupsLayering(preparation.view, path),
): Restoration {
  const agree = agreeAt(preparation, path)
  const byKey = new Map<string, Patch[]>()
  for (const patch of patches)
    for (const key of patch.keys) byKey.set(key, [...(byKey.get(key) ?? []), patch])
  const isUndone = (key: string, entries: Entries): boolean =>
    (byKey.get(key) ?? []).some(patch => agree(key, entries, patch.entries))
  const histories = historiesOf(preparation, path, patches, among)
  const sourceIn = ({ running, before }: History, key: string): Entries | undefined =>
    before.has(key) && isUndone(key, running) ? before.get(key) : running
  const stored = declaredSet(preparation, path).entries
  const overwritten = jobsChanging(preparation.view, path)
    .filter(({ id }) => !patches.some(one => one.job === id))
    .map(job => overwrittenValues(preparation, job, path, stored))
  const assumed = new Set<string>()
  const sourceOfHead = (key: string): Entries => {
    const [first] = byKey.get(key) ?? []
    if (first === undefined || !isUndone(key, stored)) return stored
    // The job ahead of an undone queued write still delivers its own value.
    const ahead = overwritten.find(({ keys }) => keys.includes(key))
    if (ahead !== undefined) return ahead.entries
    const all = histories.map(history => sourceIn(history, key)).filter(one => one !== undefined)
    const others = all.filter(one => !agree(key, one, stored))
    const declared = declaredBefore(preparation, path, first.version)
    // The earlier declaration may have been rejected, so it counts only if a group keeps it or no group knows better.
    const source = all.find(one => declared && agree(key, one, declared)) ?? others[0] ?? all[0] ?? declared
    if (source === undefined) throw notRetained(first.job, path)
    if (all.length === 0 && histories.length > 0) assumed.add(key)
    return source
  }
  const changed = new Set<string>()
  const restore = (entries: Entries, sourceOf: (key: string) => Entries): Entries => {
    const keys = [...byKey.keys()].filter(key => !agree(key, entries, sourceOf(key)))
    for (const key of keys) changed.add(key)
    const edits = keys.map(key => editTo(sourceOf(key), [key]))
    const set = Object.fromEntries(edits.flatMap(one => Object.entries(one.set)))
    const remove = edits.flatMap(one => one.remove)
    return keys.length === 0 ? entries : withEdit(entries, set, remove)
  }
  const head = restore(stored, sourceOfHead)
  const groups = histories.flatMap(history => {
    const entries = restore(history.running, key => sourceIn(history, key) ?? head)
    return history.groups.map(group => [group, entries] as const)
  })
  for (const job of jobsChanging(preparation.view, path).filter(({ id }) =>
    patches.some(one => one.job === id),
  )) {
    const change = changeOfJob(preparation, job, path)
    for (const key of byKey.keys()) if (names(change, key)) changed.add(key)
  }
  const baseVersion = histories.at(-1)?.baseVersion ?? Infinity
  return { path, keys: [...changed], head, groups: new Map(groups), baseVersion, assumed: [...assumed] }
}

/** The newest base version comes first. */
function historiesOf(
  preparation: Preparation,
  path: string,
  patches: readonly Patch[],
  among: readonly GroupContext[],
): readonly History[] {
  const histories = new Map<string, History>()
  for (const group of among) {
    const [pin, running] = [group.committed?.pins[path], entriesIn(preparation, group.committed, path)]
    if (pin === undefined || running === undefined) continue
    // Jobs pass each other, so the patch that arrived first decides, and not the oldest.
    const received = patches
      .map(patch => ({ patch, ...ranBefore(preparation, group, patch) }))
      .filter(({ isReceived }) => isReceived)
      .sort((a, b) => (b.revision?.revision ?? 0) - (a.revision?.revision ?? 0))
    const id = JSON.stringify([pin, received.map(one => [one.patch.job, one.revision?.pins[path]])])
    const known = histories.get(id)
    known?.groups.push(group.name)
    if (known !== undefined) continue
    const before = received.flatMap(({ patch, revision }) => {
      const entries = entriesIn(preparation, revision, path)
      return patch.keys.map(key => [key, entries] as const)
    })
    const versions = received.map(({ patch, revision }) => revision?.pins[path]?.version ?? patch.version - 1)
    const baseVersion = Math.min(pin.version, ...versions)
    histories.set(id, { groups: [group.name], running, before: new Map(before), baseVersion })
  }
  return [...histories.values()].sort((a, b) => b.baseVersion - a.baseVersion)
}

export function notRetained(job: string, path: string): KonorError {
  const message = `cannot undo job ${job}: ${path} no longer retains the version before it. Set the values that you want with konor config set --urgent`
  return new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message)
}

/**
 * Returns a job's patch of a path, or undefined if its version is no longer retained. It includes the rolled-back
 * values that the job delivers again. A retry or a repeated edit has only those, and no version of its own.
 */
export function deliveredPatch(preparation: Preparation, job: JobContext, path: string): Patch | undefined {
  const { view } = preparation
  const own = versionOfJob(view, job.id, path)
  const version =
    own ??
    versionsAt(view, path).find(
      one =>
        one.atMs <= job.createdAtMs &&
        (contextAt(view, jobAddress(one.job))?.createdSeq ?? 0) < job.createdSeq,
    )
  if (version === undefined) return undefined
  const patch = patchOf(preparation, path, version)
  const named = editedKeys(view, job.id, path)
  const isNamed = named && new Set(named)
  const repeated = [
    ...groupsLayering(view, path).flatMap(group => offeredKeys(preparation, job, group, patch)),
    ...pendingKeys(preparation, job, patch),
  ].filter(key => isNamed?.has(key) ?? true)
  const keys = [...new Set([...(own ? patch.keys : []), ...repeated])]
  return { ...patch, job: job.id, atMs: job.createdAtMs, keys }
}

/** Returns these jobs' patches of a path, except one that has no retained version before it. */
export function deliveredPatches(
  preparation: Preparation,
  jobs: readonly JobContext[],
  path: string,
): readonly Patch[] {
  return jobs
    .flatMap(job => (job.touched.includes(path) ? (deliveredPatch(preparation, job, path) ?? []) : []))
    .filter(({ version }) => version > (versionsAt(preparation.view, path).at(-1)?.version ?? 1))
}

/** Returns the keys to which a job's rollout in a group gave the values of these entries. */
function offeredKeys(
  preparation: Preparation,
  { id }: JobContext,
  group: GroupContext,
  { path, entries }: Patch,
): readonly string[] {
  const own = group.revisions.find(one => one.job === id && one.kind !== 'restore')
  const base = own && committedRevisions(group).findLast(one => one.revision < own.revision)
  const [was, is] = [base, own].map(one => entriesIn(preparation, one, path))
  const keys = was && is ? [...changedKeys(was, is)].filter(key => !changedKeys(is, entries).has(key)) : []
  if (own?.batch === undefined) return keys
  // A batch also has the values of the jobs that were still open.
  return keys.filter(key => {
    const writer = contextAt(
      preparation.view,
      jobAddress(writerOf(preparation, path, [key], [entries])?.job ?? id),
    )
    return writer === undefined || (writer.finishedAtMs ?? Infinity) < own.atMs
  })
}

/** Returns the keys of these entries that only this open job may still deliver. */
function pendingKeys(preparation: Preparation, job: JobContext, { path, entries }: Patch): readonly string[] {
  const open = jobsChanging(preparation.view, path)
  if (!open.some(({ id }) => id === job.id)) return []
  const own = changeOfJob(preparation, job, path)
  const others = unionOf(open.flatMap(one => (one.id === job.id ? [] : changeOfJob(preparation, one, path))))
  const head = declaredSet(preparation, path).entries
  return [...undeliveredKeys(preparation, path, entries)].filter(
    key => (names(own, key) || includesUnnamed(own, head, key)) && !names(others, key),
  )
}
