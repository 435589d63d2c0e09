/*
 * The gate's whole-jobs condition: a group with one of a job's own values has, for that job's other keys in its layers,
 * that job's value or a newer one. A plan breaks it if it adds or removes only part of a job.
 *
 * For example, a job sets `host` and `port`. A plan adds it in part if it delivers that host with the old port. An undo
 * removes it in part if it restores the old port, and that host remains. A port from a later job splits nothing.
 */
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { GroupContext, GroupRevision } from '../../../../../actors/group/context.ts'
import { contextAt, liveContextAt } from '../../../kernel/actor-record.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import { memoized } from './schema-check.ts'
import { declaredChange, entriesOfVersion, versionOfJob, versionsAt } from '../../job-scope.ts'
import { groupNamed } from '../../state-queries.ts'
import { type GateCondition, isExempt } from './gate-condition.ts'
import type { Preparation } from '../../preparation.ts'
import { agreeAt, changeVersions, editedKeys, type Patch, patchOf } from '../versions/patches.ts'
import { committedRevisions, entriesIn, ranBefore } from '../versions/ran-before.ts'
import { deliversOutputs } from '../../output-jobs.ts'

/** A job of which a group would have only a part. */
export interface Split {
  readonly job: string
  /** The job's patches in the group's layers. */
  readonly patches: readonly Patch[]
}

/** A group's entries of a path after a plan, or undefined if it lacks that layer. */
type Planned = (path: string) => Entries | undefined

/** What the planned job itself declared. */
interface OwnDeclaration {
  readonly job: string
  declares(path: string, key: string): boolean
  /** Returns a new job's whole document, which is not a stored version yet. */
  documentAt(path: string): Entries | undefined
}

/** One key of a job, in one group. */
interface JobKey {
  readonly patch: Patch
  readonly key: string
  readonly planned: Entries
  /** False if the job's edit only repeats the declared value. */
  readonly isOwn: boolean
  /** Whether the planned value is the one that the job wrote. */
  readonly hasJobValue: boolean
  /** Whether the plan changes the key. */
  readonly isMoving: boolean
}

/** A job of which the planned values lack at least one key. */
interface IncompleteJob extends Split {
  readonly keys: readonly JobKey[]
}

/** Only the versions of a path after `baseVersion` can be concerned. */
type Bases = readonly { readonly path: string; readonly baseVersion: number }[]

/** An undo is checked before it is accepted, with `removedInPart`, because it may not wait. */
export const wholeJobsCondition: GateCondition = (preparation, gated) => {
  if (isExempt(gated)) return undefined
  const { job, declared } = gated.delivery
  const { view } = preparation
  const check = new WholeJobs(preparation)
  const stored = contextAt(view, jobAddress(job.id))
  const changeOf = memoized(
    path => declared?.get(path) ?? (stored && declaredChange(preparation, stored, path)),
  )
  const declares = (path: string, key: string): boolean =>
    changeOf(path)?.keys?.has(key) ?? declared?.has(path) === true
  const documentAt = (path: string) => declared?.get(path)?.whole?.entries
  const advice = (id: string): string =>
    liveContextAt(view, jobAddress(id)) === undefined && !deliversOutputs(view, id)
      ? ` (to discard them, run konor job undo ${id})`
      : ''
  return ({ group: name, committed, planned }) => {
    const group = committed && groupNamed(view, name)
    if (group === undefined) return undefined
    // A new job that repeats a waiting job's value leaves its delivery to that job.
    const lacksOwn = [...(declared ?? [])].some(([path, { entries }]) => {
      const [agree, own] = [agreeAt(preparation, path), planned.entries.get(path) ?? entries]
      return [...changedKeys(own, entries)].some(key => declares(path, key) && !agree(key, own, entries))
    })
    if (lacksOwn) return 'the group would get only some of its values'
    const split = check.addedInPart(group, path => planned.entries.get(path), {
      job: job.id,
      declares,
      documentAt,
    })
    return split && `the group would get only some of the values of job ${split.job}${advice(split.job)}`
  }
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

  /** Finds a job of which a plan adds only a part. */
  addedInPart(group: GroupContext, planned: Planned, own: OwnDeclaration): Split | undefined {
    const bases = Object.entries(group.committed?.pins ?? {})
      .filter(([path]) => planned(path) !== entriesIn(this.#preparation, group.committed, path))
      .map(([path, { version }]) => ({ path, baseVersion: version }))
    const isReplaced = ({ patch, key, isMoving }: JobKey): boolean =>
      patch.job !== own.job &&
      own.declares(patch.path, key) &&
      (isMoving || contextAt(this.#preparation.view, jobAddress(own.job)) === undefined)
    const isAdded = (one: JobKey): boolean =>
      one.isOwn && one.hasJobValue && one.isMoving && !isReplaced(one) && !this.#isNewer(one)
    const isLeftOut = (one: JobKey): boolean =>
      !one.hasJobValue &&
      !isReplaced(one) &&
      !this.#isRestated(one, own.documentAt(one.patch.path)) &&
      !this.#isNewer(one)
    for (const { keys, ...split } of this.#incompleteJobs(group, planned, bases))
      if (keys.some(isAdded) && keys.some(isLeftOut)) return split
    return undefined
  }

  /** Finds a job of which an undo removes only a part. */
  removedInPart(group: GroupContext, planned: Planned, bases: Bases): Split | undefined {
    const preparation = this.#preparation
    const cameWithJob = ({ patch, key }: JobKey): boolean => {
      const { isReceived, revision } = ranBefore(preparation, group, patch)
      const before = isReceived ? entriesIn(preparation, revision, patch.path) : undefined
      return before !== undefined && !agreeAt(preparation, patch.path)(key, before, patch.entries)
    }
    // A user may have set one value of a rejected job again. The group may return to that combination.
    const ran = (revision: GroupRevision, { patch: { path }, key, planned: entries }: JobKey): boolean => {
      const committed = entriesIn(preparation, revision, path)
      return committed !== undefined && agreeAt(preparation, path)(key, committed, entries)
    }
    const remains = (one: JobKey): boolean =>
      one.isOwn &&
      one.hasJobValue &&
      !this.#isUndone(one.patch.path, one.patch.version) &&
      cameWithJob(one) &&
      !this.#isNewer(one)
    const isRemoved = (one: JobKey): boolean => !one.hasJobValue && one.isMoving && !this.#isNewer(one)
    const ranTogether = (keys: readonly JobKey[]): boolean =>
      committedRevisions(group).some(revision => keys.every(one => ran(revision, one)))
    for (const { keys, ...split } of this.#incompleteJobs(group, planned, bases))
      if (keys.some(remains) && keys.some(isRemoved) && !ranTogether(keys)) return split
    return undefined
  }

  *#incompleteJobs(group: GroupContext, planned: Planned, bases: Bases): Generator<IncompleteJob> {
    const jobs = bases.flatMap(({ path, baseVersion }) => this.#changesAfter(path, baseVersion))
    for (const job of new Set(jobs.map(one => one.job))) {
      const patches = this.#patchesOf(job, bases).filter(({ path }) => planned(path) !== undefined)
      const keys = patches.flatMap(patch => this.#keysOf(patch, group, planned))
      if (keys.some(one => !one.hasJobValue)) yield { job, patches, keys }
    }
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
      hasJobValue: agree(key, planned, entries),
      isMoving: running === undefined || !agree(key, planned, running),
    }))
  }

  /** Whether a later whole document has the planned value. That is no change if an edit had dropped the job's value. */
  #isRestated({ patch: { path, version }, key, planned }: JobKey, unstored: Entries | undefined): boolean {
    const preparation = this.#preparation
    const agree = agreeAt(preparation, path)
    if (unstored !== undefined && agree(key, planned, unstored)) return true
    return this.#changesAfter(path, version)
      .filter(({ job }) => editedKeys(preparation.view, job, path) === undefined)
      .some(later => agree(key, planned, entriesOfVersion(preparation, later)))
  }

  /** Whether a later job wrote the planned value of a key. */
  #isNewer({ patch: { path, version }, key, planned }: JobKey): boolean {
    const preparation = this.#preparation
    return this.#changesAfter(path, version).some(later => {
      const named = editedKeys(preparation.view, later.job, path)
      if (this.#isUndone(path, later.version) || named?.includes(key) === false) return false
      const { keys, entries } = patchOf(preparation, path, later)
      return (
        (later.deleted || (named ?? keys).includes(key)) && agreeAt(preparation, path)(key, planned, entries)
      )
    })
  }
}
