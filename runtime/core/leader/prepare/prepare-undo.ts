// Undoes one job: declares the values, layers, selectors and policies that groups had before it, as an immediate job.

import { type JobContext, plannedGroups } from '../../../../actors/job/context.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { isSameLayering } from '../../../../actors/domain/layering.ts'
import { contextAt, contextOf } from '../../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../kernel/kernel-state.ts'
import { changedKeys } from '../../manifest/edit-entries.ts'
import type { Entries, GroupDocument } from '../../manifest/manifest-document.ts'
import { authorizeCommand } from '../commands/authorize.ts'
import { keysText, pinnedEntries, sameAt, valueIn } from '../committed-values.ts'
import { declaredSet } from './documents-to-changes.ts'
import type { EarlierSpec } from './earlier-specs.ts'
import { editedSet, pathRequestOf } from './edited-set.ts'
import { declareInput } from '../input-of.ts'
import { declaredChange, editTo, entriesOfVersion, versionOfJob, versionsAt } from '../job-scope.ts'
import type { JobRequest, Preparation } from '../preparation.ts'
import { plainJob, type PreparedApply, prepareApply } from './prepare-apply.ts'
import { groupDocument, restoredSpecs, specText } from './restored-specs.ts'
import { groupNamed, groupsLayering } from '../state-queries.ts'
import { entriesBefore, revisionBefore } from './values-before.ts'

export interface PreparedUndo extends PreparedApply {
  /** The parts of the job that stay. */
  readonly warnings: readonly string[]
  /** Whether nothing of the job is left to undo. */
  readonly isEmpty: boolean
}

/** The keys that a job changed at one path, and their earlier values. */
interface UndoneKeys {
  readonly path: string
  readonly keys: readonly string[]
  readonly before: Entries
  /** The job's version, or the newest version that it delivered. */
  readonly version: number
}

const OBSTACLES_NAMED_MAX = 20

const BY_UNDONE: ActorIndex<'job'> = {
  kind: 'job',
  keysOf: record => [contextOf(record).undoes ?? []].flat(),
}

/** Returns the newest job that undoes a job. */
export function undoOf(view: StateView, id: string): JobContext | undefined {
  return view
    .listUnder(BY_UNDONE, id)
    .map(contextOf)
    .sort((a, b) => b.createdSeq - a.createdSeq)[0]
}

/** Throws `KONOR_ENGINE_UNDO_CONFLICT` if a later job changed the same key, layers, selector or policy. */
export function prepareUndo(
  preparation: Preparation,
  request: JobRequest & { readonly undoes: string },
): PreparedUndo {
  const { view } = preparation
  const { undoes } = request
  const job = contextAt(view, jobAddress(undoes))
  if (job === undefined)
    throw new KonorError(
      'KONOR_ENGINE_NOT_FOUND',
      `job ${undoes} not found: older jobs appear only in the audit log`,
    )
  // Authorize first, because the errors below describe the job. The fold denies this input and audits that.
  const bare = declareInput(request, { job: { ...plainJob(request, 'apply', [], []), undoes } })
  if (authorizeCommand(preparation, bare) !== undefined) return { input: bare, warnings: [], isEmpty: false }
  const created = job.relayered.filter(group => groupNamed(view, group)?.createdSeq === job.createdSeq)
  const relayered = job.relayered.filter(group => !created.includes(group))
  const paths = job.kind === 'retry' ? retriedKeys(preparation, job) : declaredKeys(preparation, job, created)
  const warnings = remainingParts(job, created)
  if (paths.length + relayered.length === 0 && job.specs === undefined) throw cannotUndo(job, warnings)
  const edits = paths
    .map(one => ({
      path: one.path,
      ...editTo(one.before, remainingKeys(preparation, job, one)),
      urgent: true,
    }))
    .filter(({ set, remove }) => Object.keys(set).length + remove.length > 0)
  const groups = relayered.flatMap(group => restoredGroup(view, job, group) ?? [])
  // A deleted ConfigSet keeps its labels.
  const sets = edits.map(edit => ({
    ...editedSet(preparation, edit),
    labels: contextAt(view, configSetAddress(edit.path))?.labels ?? {},
  }))
  const specs = restoredSpecs(preparation, request, job, groups)
  refuseLaterSpecChange(view, job, specs.restored)
  const documents = [...sets, ...specs.documents]
  const [obstacle] = specs.obstacles
  if (documents.length === 0 && obstacle !== undefined && undoOf(view, job.id) === undefined) {
    if (obstacle.denied !== undefined) return { input: obstacle.denied, warnings: [], isEmpty: false }
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `cannot undo job ${job.id}: ${obstacle.reason}`)
  }
  const prepared = prepareApply(preparation, request, documents, edits.map(pathRequestOf))
  return {
    ...prepared,
    warnings: [...warnings, ...specs.obstacles.slice(0, OBSTACLES_NAMED_MAX).map(({ reason }) => reason)],
    isEmpty: documents.length === 0,
  }
}

/** A ConfigSet that the job created together with a group has no earlier values that the group could run. */
function declaredKeys(
  preparation: Preparation,
  job: JobContext,
  created: readonly string[],
): readonly UndoneKeys[] {
  const { view } = preparation
  return job.touched.flatMap(path => {
    const own = versionOfJob(view, job.id, path)
    const oldest = versionsAt(view, path).at(-1)
    if (own === undefined && (oldest?.atMs ?? 0) < job.createdAtMs)
      return repeatedKeys(preparation, job, path)
    const before = entriesBefore(preparation, job, path)
    if (own === undefined || before === undefined)
      throw new KonorError(
        'KONOR_ENGINE_NOT_POSSIBLE',
        `cannot undo job ${job.id}: ${path} no longer retains the version before it. Set the values that you want with konor config set --urgent`,
      )
    if (own.version === 1 && groupsLayering(view, path).some(({ name }) => created.includes(name))) return []
    const after = entriesOfVersion(preparation, own)
    const { keys: named = changedKeys(before, after), whole } = declaredChange(preparation, job, path)
    // A whole document also delivers the rolled-back values that it repeats.
    const repeated = whole && job.replaces === undefined ? repeatedKeys(preparation, job, path) : []
    const keys = new Set([...named, ...repeated.flatMap(one => one.keys)])
    const isSame = sameAt(preparation.seals, path)
    const changed = [...keys].filter(key => !isSame(key, valueIn(before, key), valueIn(after, key)))
    return [{ path, keys: changed, before, version: own.version }]
  })
}

function retriedKeys(preparation: Preparation, job: JobContext): readonly UndoneKeys[] {
  return job.touched
    .flatMap(path => repeatedKeys(preparation, job, path))
    .filter(({ keys }) => keys.length > 0)
}

/** A retry or a repeated edit declares no version. Its change is the difference that its plan made in a group. */
function repeatedKeys(preparation: Preparation, job: JobContext, path: string): readonly UndoneKeys[] {
  const { view } = preparation
  const plans = new Map(job.plan?.groups.map(plan => [plan.group, plan]))
  for (const group of plannedGroups(job)) {
    // A finished job with a wide plan retains only the names of its groups.
    const own = plans.get(group) ?? groupNamed(view, group)?.revisions.findLast(one => one.job === job.id)
    const [pin, old] = [own?.pins[path], revisionBefore(view, job, group)?.pins[path]]
    if (pin === undefined || old === undefined || pin.digest === old.digest) continue
    const before = pinnedEntries(preparation, old)
    const keys = [...changedKeys(before, pinnedEntries(preparation, pin))]
    return [{ path, keys, before, version: pin.plus?.at(-1) ?? pin.version }]
  }
  return []
}

/** Returns the keys that the head declares, or a group has or may get, with another value than before the job. */
function remainingKeys(preparation: Preparation, job: JobContext, undone: UndoneKeys): readonly string[] {
  const { view } = preparation
  const { path, keys, before } = undone
  const isSame = sameAt(preparation.seals, path)
  const differsIn = (entries: Entries, key: string): boolean =>
    !isSame(key, valueIn(entries, key), valueIn(before, key))
  const head = declaredSet(preparation, path).entries
  refuseLaterChange(
    preparation,
    job,
    undone,
    keys.filter(key => differsIn(head, key)),
  )
  const pins = groupsLayering(view, path)
    .flatMap(({ committed, candidate }) => [committed, candidate])
    .flatMap(one => one?.pins[path] ?? [])
  const running = [...new Map(pins.map(pin => [pin.digest, pin])).values()].map(pin =>
    pinnedEntries(preparation, pin),
  )
  return keys.filter(key => [head, ...running].some(entries => differsIn(entries, key)))
}

function refuseLaterChange(
  preparation: Preparation,
  job: JobContext,
  { path, version }: UndoneKeys,
  keys: readonly string[],
): void {
  const { view } = preparation
  const isSame = sameAt(preparation.seals, path)
  const versions = keys.length === 0 ? [] : versionsAt(view, path)
  for (const [index, later] of versions.entries()) {
    if (later.version <= version) return
    const other = contextAt(view, jobAddress(later.job))
    if (later.job === job.id || isCancelledOut(view, job, other)) continue
    const edit = other?.edits?.find(one => one.path === path)
    const named = keys.filter(
      key => edit === undefined || edit.set.includes(key) || edit.remove.includes(key),
    )
    if (named.length === 0) continue
    const [after, before] = [later, versions[index + 1]].map(one => entriesOfVersion(preparation, one)) as [
      Entries,
      Entries,
    ]
    const changed = named.filter(key => !isSame(key, valueIn(before, key), valueIn(after, key)))
    if (changed.length > 0)
      throw conflict(job, later.job, `${keysText(changed)} in ${path}`, { path, keys: changed })
  }
}

/** A later job and its own undo have no effect together. */
function isCancelledOut(view: StateView, job: JobContext, other: JobContext | undefined): boolean {
  if (other === undefined) return false
  const undone = other.undoes === undefined ? undefined : contextAt(view, jobAddress(other.undoes))
  if (undone !== undefined && undone.createdSeq >= job.createdSeq) return undoOf(view, other.id) === undefined
  const undo = undoOf(view, other.id)
  return undo !== undefined && undoOf(view, undo.id) === undefined
}

function restoredGroup(view: StateView, job: JobContext, name: string): GroupDocument | undefined {
  const [group, before] = [groupNamed(view, name), revisionBefore(view, job, name)]
  if (group === undefined || before === undefined || isSameLayering(group, before)) return undefined
  const later = view
    .list('job')
    .map(contextOf)
    .findLast(
      one =>
        one.createdSeq > job.createdSeq && one.relayered.includes(name) && !isCancelledOut(view, job, one),
    )
  if (later !== undefined) throw conflict(job, later.id, `the layers of group ${name}`, { group: name })
  return groupDocument(group, before)
}

function refuseLaterSpecChange(view: StateView, job: JobContext, restored: readonly EarlierSpec[]): void {
  const later = (restored.length === 0 ? [] : view.list('job'))
    .map(contextOf)
    .filter(one => one.specs && one.createdSeq > job.createdSeq && !isCancelledOut(view, job, one))
    .sort((a, b) => b.createdSeq - a.createdSeq)
  for (const { id, specs } of later) {
    const spec = restored.find(({ of, name }) => specs?.[of].includes(name))
    if (spec !== undefined)
      throw conflict(job, id, specText(spec), { [spec.of === 'policies' ? 'policy' : 'group']: spec.name })
  }
}

function remainingParts(job: JobContext, created: readonly string[]): readonly string[] {
  const { id, documents = [], stacks = [] } = job
  const covered = new Set([...created, ...(job.specs?.selectors ?? [])].map(group => `group/${group}`))
  return [
    ...created.map(
      group => `job ${id} created group ${group}, which stays: to remove it, run konor delete group ${group}`,
    ),
    ...stacks.map(
      path =>
        `deployment ${path} stays as job ${id} changed it: to roll it back, run konor rollout undo ${path}`,
    ),
    ...documents
      .filter(({ address }) => !address.startsWith('deployment/') && !covered.has(address))
      .map(
        ({ address }) =>
          `${address} stays as job ${id} changed it: to change it back, apply its earlier manifest`,
      ),
  ]
}

function cannotUndo({ id, kind, groups }: JobContext, warnings: readonly string[]): KonorError {
  const why =
    kind === 'rollback'
      ? `it is a rollback. To roll the change out again, run konor rollout retry ${groups.join(' ')}`
      : ['it changed no earlier values or layers', ...warnings].join('; ')
  return new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `cannot undo job ${id}: ${why}`, {
    details: { job: id },
  })
}

function conflict(
  { id }: JobContext,
  later: string,
  what: string,
  details: Readonly<Record<string, string | readonly string[]>>,
): KonorError {
  const message = `cannot undo job ${id}: the later job ${later} also changed ${what}. To undo that job first, run konor job undo ${later}`
  return new KonorError('KONOR_ENGINE_UNDO_CONFLICT', message, { details: { job: later, ...details } })
}
