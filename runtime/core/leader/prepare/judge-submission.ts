// Compares everything that a job submitted with what each group has committed. Other jobs may deliver or replace it.

import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { isSameLayering } from '../../../../actors/domain/layering.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { liveContextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { changedKeys, withEdit } from '../../manifest/edit-entries.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { finishedRevision } from '../committed-values.ts'
import {
  type Change,
  changeOfJob,
  entriesOfVersion,
  includesUnnamed,
  jobsChanging,
  jobsRelayering,
  mayStillDeliver,
  names,
  versionsAt,
} from '../job-scope.ts'
import type { ValueReading } from '../preparation.ts'
import { groupNamed } from '../state-queries.ts'
import { memoized } from './checks/schema-check.ts'
import { recordedEntries } from './manifests/manifest-records.ts'
import { hasCommittedIn, layerWriters, undoneBy } from './manifests/layer-state.ts'
import type { Submission, SubmittedSet } from './manifests/submitted-values.ts'
import { isWrite, type KeyChange, KeyHistories } from './versions/key-changes.ts'
import { agreeAt } from './versions/patches.ts'
import { entriesIn } from './versions/ran-before.ts'

/** A submitted value that one group has not simply committed. Without a path, it concerns the group's layers. */
export interface Finding {
  readonly state: 'pending' | 'kept' | 'stopped' | 'dropped' | 'undone'
  readonly group: string
  readonly path?: string
  readonly key?: string
  /** The job that delivers a pending value. Otherwise the one that wrote the kept, stopped or undone value. */
  readonly job: string | undefined
}

type Verdict = Pick<Finding, 'state' | 'job'> | undefined

/** Judges the layers of some groups, which the job declared or which still lack one of its ConfigSets. */
export function judgeGroups(
  view: StateView,
  job: JobContext,
  submitted: Submission,
  groupNames: readonly string[],
): Finding[] {
  return groupNames.flatMap(name => {
    const group = groupNamed(view, name)
    const verdict = group && judgeLayers(view, job, group, submitted.groups.get(name))
    return verdict ? { ...verdict, group: name } : []
  })
}

/** One ConfigSet of a job, beside its present state. */
interface Comparison {
  readonly reading: ValueReading
  readonly histories: KeyHistories
  readonly path: string
  readonly version: number
  readonly submitted: Entries
  readonly head: Entries
  /** The last manifest, unless the job is an edit. */
  readonly manifest: Entries | undefined
  /** Returns the open jobs that may still deliver the path to a group. */
  readonly openIn: (group: string) => readonly { readonly id: string; readonly change: Change }[]
}

/**
 * Judges one ConfigSet in some of the groups that layer it.
 * @param named The keys of the job's edit, or undefined if it submitted a whole document.
 * @param isEdit Whether the job's values are missing from the last manifest, as those of an urgent apply are.
 */
export function judgeSet(
  reading: ValueReading,
  path: string,
  { version, edit }: SubmittedSet,
  named: readonly string[] | undefined,
  groupNames: readonly string[],
  isEdit: boolean,
): Finding[] {
  const { view } = reading
  const versions = versionsAt(view, path)
  const groups = groupNames.flatMap(name => groupNamed(view, name) ?? [])
  const own = versions.find(one => one.version === version)
  const isCommitted = (group: GroupContext): boolean =>
    [group.committed, finishedRevision(view, group)].every(one => one?.pins[path]?.digest === own?.digest)
  if (own === versions[0] && !own?.deleted && edit === undefined && groups.every(isCommitted)) return []
  const head = entriesOfVersion(reading, versions[0])
  const manifest = isEdit ? undefined : recordedEntries(reading, path)
  // Once the job's version is evicted, the later writes answer for it.
  const declared = own === undefined ? (manifest ?? head) : entriesOfVersion(reading, own)
  const submitted = own && edit ? withEdit(declared, edit.set, edit.remove) : declared
  const histories = new KeyHistories(reading, path)
  const open = jobsChanging(view, path).map(one => ({ ...one, change: changeOfJob(reading, one, path) }))
  const comparison = {
    openIn: memoized(group =>
      open.filter(one => one.groups.includes(group) && mayStillDeliver(view, one, group)),
    ),
    reading,
    histories,
    path,
    version: own?.version ?? Infinity,
    submitted,
    head,
    manifest,
  }
  return groups.flatMap(group => {
    const committed = entriesIn(reading, group.committed, path)
    if (committed === undefined) return []
    const finished = entriesIn(reading, finishedRevision(view, group), path) ?? committed
    const differing = new Set([committed, finished].flatMap(one => [...changedKeys(submitted, one)]))
    return (named?.filter(key => differing.has(key)) ?? [...differing]).flatMap(key => {
      const verdict = judgeKey(comparison, group, key, committed)
      // A policy can still roll a revision back between its commit and the end of its rollout.
      const settling = changedKeys(finished, committed).has(key) && openJob(view, group.committed?.job)
      const isUnsettled =
        !isMissing(verdict) && settling && isMissing(judgeKey(comparison, group, key, finished))
      const result: Verdict = isUnsettled ? { state: 'pending', job: settling } : verdict
      return result ? { ...result, group: group.name, path, key } : []
    })
  })
}

function isMissing(verdict: Verdict): boolean {
  return verdict !== undefined && verdict.state !== 'kept'
}

function openJob(view: StateView, id: string | null = null): string | undefined {
  return liveContextAt(view, jobAddress(id ?? ''))?.id
}

function judgeKey(comparison: Comparison, group: GroupContext, key: string, committed: Entries): Verdict {
  const { reading, histories, path, version, submitted, head, manifest } = comparison
  const agree = agreeAt(reading, path)
  const isCommitted = (entries: Entries): boolean => agree(key, entries, committed)
  if (isCommitted(submitted)) return undefined
  const { origin, later } = histories.trace(key, submitted, version)
  // A revert in Git changes no head that an undo has already restored.
  const isInGit = manifest !== undefined && isCommitted(manifest)
  if (isInGit && isCommitted(head)) return undefined
  const replacement = later.find(one => one.isInEffect && isCommitted(one.entries))
  if (replacement !== undefined) {
    const isKept = replacement.kind === 'edit' || replacement.version.version <= version
    return isKept && !isInGit ? { state: 'kept', job: replacement.version.job } : undefined
  }
  // The edit is older than the retained versions.
  if (origin === undefined && isCommitted(head) && later.length === 0)
    return { state: 'kept', job: undefined }
  const current = later.find(one => one.isInEffect && agree(key, one.entries, head))
  const isDeclared = current !== undefined || agree(key, submitted, head)
  const carrier = isDeclared || later.some(isWrite) ? carrierOf(comparison, group, key) : undefined
  if (carrier !== undefined) return { state: 'pending', job: carrier }
  if (isDeclared) return { state: 'stopped', job: histories.trace(key, head).origin?.version.job }
  const last: KeyChange | undefined = later.find(({ kind }) => kind === 'manifest') ?? origin
  const isUndone = later.some(
    one => one.kind === 'undo' && one.version.version > (last?.version.version ?? 0),
  )
  return { state: isUndone ? 'undone' : 'dropped', job: last?.version.job }
}

/** Returns the first open job that may still deliver a key to a group. */
function carrierOf({ openIn, head }: Comparison, { name }: GroupContext, key: string): string | undefined {
  const open = openIn(name)
  const own = open.find(({ change }) => names(change, key))
  return (own ?? open.find(({ change }) => includesUnnamed(change, head, key)))?.id
}

/** A group lacks its declared layers before its first commit, and while a change of them is open or stopped. */
function judgeLayers(
  view: StateView,
  job: JobContext,
  group: GroupContext,
  undone: string | null | undefined,
): Verdict {
  const { name, committed, createdSeq = 0, holder } = group
  if (createdSeq > job.createdSeq) return undefined
  const writers = layerWriters(view, name)
  const own = writers.findLastIndex(one => one.createdSeq <= job.createdSeq)
  const undoes = writers.at(-1)?.undoes
  if (undoes !== undefined && undoes === (undone ?? writers[own]?.id)) return { state: 'undone', job: undoes }
  if (undone && undone === undoneBy(view, group.layerEdits)) return { state: 'undone', job: undone }
  if (committed !== null && isSameLayering(group, committed)) return undefined
  // Only a later job's layers are missing.
  const since = writers.slice(undone ? own + 1 : own, -1)
  if (own < 0 ? writers.length > 0 : since.some(one => hasCommittedIn(one, name))) return undefined
  const carrier = jobsRelayering(view, name).find(one => mayStillDeliver(view, one, name))?.id
  const isCandidate = group.candidate !== null && isSameLayering(group, group.candidate)
  const open = carrier ?? (isCandidate ? openJob(view, holder) : undefined)
  return open === undefined ? { state: 'stopped', job: writers.at(-1)?.id } : { state: 'pending', job: open }
}
