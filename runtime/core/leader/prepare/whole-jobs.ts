/*
 * The gate's whole-jobs condition: a group with one of a job's own values has, for that job's other keys in its layers,
 * that job's value or a newer one. A plan can break it in two ways. It adds only part of a job, or it removes only part.
 */
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { versionOfJob, versionsAt } from '../job-scope.ts'
import type { Preparation } from '../preparation.ts'
import { agreeAt, changeVersions, editedKeys, type Patch, patchOf } from './patches.ts'
import { entriesIn, ranBefore } from './ran-before.ts'

/** A job of which a group would have only a part. */
export interface Split {
  readonly job: string
  readonly group: string
  /** The job's patches in the group's layers. */
  readonly patches: readonly Patch[]
  /** The path of a value that the group would have, and of one that it would lack. */
  readonly present: string
  readonly missing: string
}

/** A group's entries of a path after a plan, or undefined if it lacks that layer. */
type Planned = (path: string) => Entries | undefined

/** One key of a job, in one group. */
interface JobKey {
  readonly patch: Patch
  readonly key: string
  readonly planned: Entries
  /** False if the job's edit only repeats the declared value. */
  readonly isOwn: boolean
  readonly isPresent: boolean
  /** Whether the plan changes the key. */
  readonly isMoving: boolean
}

/** Checks the groups of one plan. */
export class WholeJobs {
  readonly #preparation: Preparation
  readonly #isUndone: (path: string, version: number) => boolean
  readonly #changes = new Map<string, ReturnType<typeof changeVersions>>()
  readonly #patches = new Map<string, readonly Patch[]>()

  /** @param isUndone Names the versions that the plan removes. */
  constructor(preparation: Preparation, isUndone: (path: string, version: number) => boolean = () => false) {
    this.#preparation = preparation
    this.#isUndone = isUndone
  }

  /** Finds a job of which a plan adds only a part. `own` names the keys that the planned job itself declared. */
  addedInPart(
    group: GroupContext,
    planned: Planned,
    own: { readonly job: string; declares(path: string, key: string): boolean },
  ): Split | undefined {
    const bases = Object.entries(group.committed?.pins ?? {})
      .filter(([path]) => planned(path) !== entriesIn(this.#preparation, group.committed, path))
      .map(([path, { version }]) => ({ path, baseVersion: version }))
    const isReplaced = ({ patch, key, isMoving }: JobKey): boolean =>
      patch.job !== own.job &&
      own.declares(patch.path, key) &&
      (isMoving || contextAt(this.#preparation.view, jobAddress(own.job)) === undefined)
    return this.#find(group, planned, bases, {
      isPresent: one => one.isMoving && !isReplaced(one),
      isMissing: one => !isReplaced(one),
    })
  }

  /** Finds a job of which an undo removes only a part. Only versions after `baseVersion` can be concerned. */
  removedInPart(
    group: GroupContext,
    planned: Planned,
    bases: readonly { readonly path: string; readonly baseVersion: number }[],
  ): Split | undefined {
    const preparation = this.#preparation
    const cameWithJob = ({ patch, key }: JobKey): boolean => {
      const { isReceived, revision } = ranBefore(preparation, group, patch)
      const before = isReceived ? entriesIn(preparation, revision, patch.path) : undefined
      return before !== undefined && !agreeAt(preparation, patch.path)(key, before, patch.entries)
    }
    return this.#find(group, planned, bases, {
      isPresent: one =>
        !one.isMoving && !this.#isUndone(one.patch.path, one.patch.version) && cameWithJob(one),
      isMissing: one => one.isMoving,
    })
  }

  #find(
    group: GroupContext,
    planned: Planned,
    bases: readonly { readonly path: string; readonly baseVersion: number }[],
    counts: Readonly<Record<'isPresent' | 'isMissing', (key: JobKey) => boolean>>,
  ): Split | undefined {
    const jobs = bases.flatMap(({ path, baseVersion }) => this.#changesAfter(path, baseVersion))
    for (const job of new Set(jobs.map(one => one.job))) {
      const patches = this.#patchesOf(job, bases).filter(({ path }) => planned(path) !== undefined)
      const keys = patches.flatMap(patch => this.#keysOf(patch, group, planned))
      if (keys.every(one => one.isPresent)) continue
      const present = keys.find(
        one => one.isOwn && one.isPresent && counts.isPresent(one) && !this.#isNewer(one),
      )
      const missing =
        present && keys.find(one => !one.isPresent && counts.isMissing(one) && !this.#isNewer(one))
      if (present && missing)
        return { job, group: group.name, patches, present: present.patch.path, missing: missing.patch.path }
    }
    return undefined
  }

  #changesAfter(path: string, version: number): ReturnType<typeof changeVersions> {
    const { view } = this.#preparation
    if ((versionsAt(view, path)[0]?.version ?? 0) <= version) return []
    const all = this.#changes.get(path) ?? changeVersions(view, path)
    this.#changes.set(path, all)
    return all.filter(one => one.version > version)
  }

  /** A job with one key cannot be split, so its versions are not loaded. */
  #patchesOf(job: string, fallback: readonly { readonly path: string }[]): readonly Patch[] {
    const { view } = this.#preparation
    const known = this.#patches.get(job)
    if (known !== undefined) return known
    const paths = contextAt(view, jobAddress(job))?.touched ?? fallback.map(({ path }) => path)
    const patches = paths.flatMap(path => {
      const own = versionOfJob(view, job, path)
      const isSingle = paths.length === 1 && editedKeys(view, job, path)?.length === 1
      return own === undefined || isSingle ? [] : patchOf(this.#preparation, path, own)
    })
    this.#patches.set(job, patches)
    return patches
  }

  #keysOf(patch: Patch, group: GroupContext, plannedAt: Planned): readonly JobKey[] {
    const { job, path, entries } = patch
    const planned = plannedAt(path) ?? entries
    const running = entriesIn(this.#preparation, group.committed, path)
    const [agree, own] = [agreeAt(this.#preparation, path), new Set(patch.keys)]
    return (editedKeys(this.#preparation.view, job, path) ?? patch.keys).map(key => ({
      patch,
      key,
      planned,
      isOwn: own.has(key),
      isPresent: agree(key, planned, entries),
      isMoving: running === undefined || !agree(key, planned, running),
    }))
  }

  /** Whether a later job wrote the planned value of a key. */
  #isNewer({ patch: { path, version }, key, planned }: JobKey): boolean {
    const preparation = this.#preparation
    return this.#changesAfter(path, version).some(later => {
      const named = editedKeys(preparation.view, later.job, path)
      if (this.#isUndone(path, later.version) || named?.includes(key) === false) return false
      const { keys, entries } = patchOf(preparation, path, later)
      return (named ?? keys).includes(key) && agreeAt(preparation, path)(key, planned, entries)
    })
  }
}
