/*
 * The values of the last manifests that some group lacks, and that no open job delivers. The values of one merge belong
 * together, and so do those of a merge and its failed corrections:
 *
 *     merge  values           result     missing afterwards
 *     1      host=x user=new  rejected   {host user}
 *     2      banner=x         rejected   {host user} {banner}
 *     3      host=y port=2    rejected   {host user port} {banner}
 */
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { contextAt, contextOf, isInState } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { versionsAt } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import { heldChange } from '../versions/baseline.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { isWrite, type KeyChange, KeyHistories } from '../versions/key-changes.ts'
import { agreeAt, editedKeys } from '../versions/patches.ts'
import { entriesIn } from '../versions/ran-before.ts'
import { keysEditedSince, type PathEntries } from './manifest-records.ts'

export interface MissingValue {
  readonly path: string
  readonly key: string
  /**
   * - `held`: the head has the value.
   * - `dropped`: an edit of another key removed the stopped value from the head.
   * - `undone`: a user undid it.
   * - `undone-along`: a user undid another merge, which had taken it over or repeated it.
   * - `edited`: a user wrote another value.
   */
  readonly state: 'held' | 'dropped' | 'undone' | 'undone-along' | 'edited'
  /** The job that introduced the value, if its version is retained. */
  readonly job: string | undefined
  /** That job, and the others that failed to deliver this key. */
  readonly jobs: readonly string[]
}

/** Returns the keys whose declared value some group neither runs nor awaits. */
export function heldKeys(preparation: Preparation, path: string): ReadonlySet<string> {
  const [head] = versionsAt(preparation.view, path)
  const behind = groupsLayering(preparation.view, path).filter(
    ({ committed }) => (committed?.pins[path] ?? head)?.digest !== head?.digest,
  )
  return new Set(behind.flatMap(group => [...(heldChange(preparation, group, path).keys ?? [])]))
}

/** An urgent change that every group has rejected mitigates nothing. */
export function isHeldEverywhere(preparation: Preparation, path: string, key: string): boolean {
  const groups = groupsLayering(preparation.view, path)
  return groups.length > 0 && groups.every(group => heldChange(preparation, group, path).keys?.has(key))
}

export function missingValuesOf(
  preparation: Preparation,
  last: PathEntries,
  held: ReadonlySet<string>,
): readonly MissingValue[] {
  const { path, entries } = last
  const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
  const edited = new Set(keysEditedSince(preparation, last, head))
  const histories = new KeyHistories(preparation, path)
  return [...new Set([...edited, ...held])].sort().map(key => {
    const { origin, later } = histories.trace(key, entries)
    const job = origin?.version.job
    const jobs = failedWriters(
      preparation,
      histories,
      last,
      key,
      (later.at(-1)?.version.version ?? Infinity) - 1,
    )
    const value = { path, key, job, jobs: [...new Set([job ?? [], jobs].flat())] }
    if (!edited.has(key)) return { ...value, state: 'held' }
    const isEdit = later.some(one => one.isInEffect && agree(key, one.entries, head))
    if (isEdit || job === undefined) return { ...value, state: 'edited' }
    const undo = later.find(({ kind }) => kind === 'undo')
    if (undo === undefined) return { ...value, state: 'dropped' }
    const target = undoneMerge(preparation.view, path, undo) ?? job
    return { ...value, state: target === job ? 'undone' : 'undone-along', jobs: [...value.jobs, target] }
  })
}

/** Returns the jobs that wrote a key since its last delivered value. */
function failedWriters(
  preparation: Preparation,
  histories: KeyHistories,
  { path, entries }: PathEntries,
  key: string,
  upTo: number,
): readonly string[] {
  const { view } = preparation
  const agree = agreeAt(preparation, path)
  let running = groupsLayering(view, path)
    .map(({ committed }) => entriesIn(preparation, committed, path) ?? entries)
    .filter(one => !agree(key, one, entries))
  const jobs: string[] = []
  for (const change of histories.changes(key, upTo)) {
    if (change.kind === 'drop') continue
    running = running.filter(one => !agree(key, one, change.entries))
    const record = view.get(jobAddress(change.version.job))
    if (running.length === 0 || !isWrite(change) || record === undefined) break
    // The groups may run a later edit, which no earlier version has.
    if (
      upTo < Infinity &&
      change.isInEffect &&
      isInState(record, 'succeeded') &&
      !contextOf(record).narrowedBy
    )
      break
    jobs.push(change.version.job)
  }
  return jobs
}

/** Returns the keys for which a group runs the value of an edit, and the manifest has another. */
export function runningEdits(
  preparation: Preparation,
  { path, entries }: PathEntries,
  keys: readonly string[],
): readonly string[] {
  const [histories, agree] = [new KeyHistories(preparation, path), agreeAt(preparation, path)]
  return keys.filter(key =>
    groupsLayering(preparation.view, path).some(({ committed }) => {
      const running = entriesIn(preparation, committed, path) ?? entries
      return !agree(key, running, entries) && histories.trace(key, running).origin?.kind === 'edit'
    }),
  )
}

/** Returns the job that an undo names, unless that job declared no manifest. */
function undoneMerge(view: StateView, path: string, { version }: KeyChange): string | undefined {
  const { undoes, undoneVersions = [] } = contextAt(view, jobAddress(version.job)) ?? {}
  const undone = undoneVersions.find(one => one.path === path)?.versions ?? []
  const id = undoes ?? versionsAt(view, path).find(one => undone.includes(one.version))?.job ?? ''
  const isMerge = contextAt(view, jobAddress(id))?.kind === 'apply' && !editedKeys(view, id, path)
  return isMerge ? id : undefined
}

/** Partitions the values. Two values are in one part if a chain of common jobs connects them. */
export function tiedValues<Value extends MissingValue>(
  values: readonly Value[],
): readonly (readonly Value[])[] {
  const parents = new Map<string, string>()
  const rootOf = (job: string): string => {
    const parent = parents.get(job) ?? job
    return parent === job ? job : rootOf(parent)
  }
  for (const { jobs } of values) for (const job of jobs) parents.set(rootOf(job), rootOf(jobs[0] ?? job))
  const parts = new Map<string | Value, Value[]>()
  for (const value of values) {
    const root = value.jobs[0] === undefined ? value : rootOf(value.jobs[0])
    const part = parts.get(root) ?? []
    part.push(value)
    parts.set(root, part)
  }
  return [...parts.values()]
}
