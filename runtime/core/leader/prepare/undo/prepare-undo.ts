// Undoes one job: declares the values, layers, selectors and policies that groups had before it, as an immediate job.

import { type JobContext } from '../../../../../actors/job/context.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { isSameLayering } from '../../../../../actors/domain/layering.ts'
import { contextAt, contextOf } from '../../../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../kernel/kernel-state.ts'
import type { GroupDocument } from '../../../manifest/manifest-document.ts'
import { authorizeCommand } from '../../commands/authorize.ts'
import { keysText } from '../../committed-values.ts'
import type { EarlierSpec } from '../versions/earlier-specs.ts'
import { declareInput } from '../../input-of.ts'
import { jobsChanging, versionOfJob } from '../../job-scope.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import { plainJob } from '../plan/job-input.ts'
import { type PreparedApply } from '../prepare-apply.ts'
import { groupDocument, restoredSpecs, specText } from './restored-specs.ts'
import { groupNamed, groupsLayering } from '../../state-queries.ts'
import { type Patch, withTakenOver } from '../versions/patches.ts'
import { layersBefore } from '../versions/ran-before.ts'
import { deliveredPatch, notRetained } from '../versions/restoration.ts'
import { conflict, prepareRestorations, refuseLaterChange, wholeUndo } from './undo-patches.ts'
import { deliversOutputs } from '../../output-jobs.ts'
import { type ChangedLayers, changedLayers } from './returning-layers.ts'

export interface PreparedUndo extends PreparedApply {
  /** The parts of the job that stay. */
  readonly warnings: readonly string[]
  /** If nothing of the job is left to undo, the undo that removed it. Nodes may not have applied that one yet. */
  readonly earlier?: string | undefined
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

/**
 * Throws `KONOR_ENGINE_UNDO_CONFLICT` if a later job changed the same key, layers, selector or policy.
 * @param kept The groups whose declared layers stay. The first plan finds them.
 */
export function prepareUndo(
  preparation: Preparation,
  request: JobRequest & { readonly undoes: string },
  kept: readonly ChangedLayers[] = [],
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
  if (authorizeCommand(preparation, bare) !== undefined) return { input: bare, warnings: [] }
  const jobs = withTakenOver(view, job)
  const patches = jobs.flatMap(one => patchesOf(preparation, one, one === job))
  const relayered = job.relayered.length > createdGroups(view, job).length
  const remaining = remainingParts(job, createdGroups(view, job))
  if (patches.length === 0 && !relayered && job.specs === undefined) throw cannotUndo(job, remaining)
  const undo = wholeUndo(preparation, patches, split => refuseLaterJob(view, job, split.job))
  refuseLaterChange(preparation, request, job.id, undo)
  const groups = restoredGroups(preparation, job, jobs).filter(({ name }) =>
    kept.every(one => one.group !== name),
  )
  const specs = restoredSpecs(preparation, request, job, groups)
  refuseLaterSpecChange(view, job, specs.restored)
  const isEmpty = specs.documents.length === 0 && undo.restorations.every(({ keys }) => keys.length === 0)
  const reasons = kept.slice(0, OBSTACLES_NAMED_MAX).map(({ reason }) => reason)
  if (isEmpty && kept.length > 0)
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `cannot undo job ${job.id}: ${reasons.join('; ')}`)
  const [obstacle] = specs.obstacles
  if (isEmpty && obstacle !== undefined && undoOf(view, job.id) === undefined) {
    if (obstacle.denied !== undefined) return { input: obstacle.denied, warnings: [] }
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `cannot undo job ${job.id}: ${obstacle.reason}`)
  }
  const others = [...new Set(undo.patches.map(one => one.job))].filter(id => id !== job.id && !isEmpty)
  const warnings = [
    ...(others.length === 0
      ? []
      : [
          `job ${job.id} completed the change of job ${keysText(others)}, so this undo removes that change too`,
        ]),
    ...(isEmpty ? [`no ConfigSet declares a value of job ${job.id}, and no group has one committed`] : []),
    ...remaining,
    ...reasons,
    ...specs.obstacles.slice(0, OBSTACLES_NAMED_MAX).map(({ reason }) => reason),
  ]
  const earlier = isEmpty ? (undoOf(view, job.id) ?? openUndoOf(view, patches))?.id : undefined
  const skipped = kept.flatMap(({ isRolledBack, ...one }) => (isRolledBack ? [] : one))
  const prepared = prepareRestorations(preparation, request, undo, specs.documents, skipped)
  const changed = changedLayers(preparation, groups, prepared)
  if (changed.length > 0 && authorizeCommand(preparation, prepared.input) === undefined)
    return prepareUndo(preparation, request, [...kept, ...changed])
  return { ...prepared, warnings, earlier }
}

/** Returns an unfinished undo of a path or of another job that removes one of these patches. */
function openUndoOf(view: StateView, patches: readonly Patch[]): JobContext | undefined {
  return patches.flatMap(({ path, version }) =>
    jobsChanging(view, path).filter(({ undoneVersions = [] }) =>
      undoneVersions.some(one => one.path === path && one.versions.includes(version)),
    ),
  )[0]
}

/** Later changes of other keys stay, so an undo cannot remove a later job that repeats one of its values. */
function refuseLaterJob(view: StateView, job: JobContext, other: string): void {
  if ((contextAt(view, jobAddress(other))?.createdSeq ?? 0) > job.createdSeq)
    throw conflict(job.id, other, 'one of its keys', {})
}

function createdGroups(view: StateView, job: JobContext): readonly string[] {
  return job.relayered.filter(group => groupNamed(view, group)?.createdSeq === job.createdSeq)
}

/** A ConfigSet that the job created together with a group has no earlier values that the group could run. */
function patchesOf(preparation: Preparation, job: JobContext, isRequired: boolean): readonly Patch[] {
  const { view } = preparation
  const created = new Set(createdGroups(view, job))
  return job.touched.flatMap(path => {
    const patch = deliveredPatch(preparation, job, path)
    if (patch === undefined && isRequired) throw notRetained(job.id, path)
    if (patch === undefined || (patch.keys.length === 0 && !versionOfJob(view, job.id, path))) return []
    return patch.version === 1 && groupsLayering(view, path).some(({ name }) => created.has(name))
      ? []
      : [patch]
  })
}

/** A later job and its own undo have no effect together. */
function isCancelledOut(view: StateView, job: JobContext, other: JobContext | undefined): boolean {
  if (other === undefined) return false
  const undone = other.undoes === undefined ? undefined : contextAt(view, jobAddress(other.undoes))
  if (undone !== undefined && undone.createdSeq >= job.createdSeq) return undoOf(view, other.id) === undefined
  const undo = undoOf(view, other.id)
  if (undo !== undefined) return undoOf(view, undo.id) === undefined
  const successor = contextAt(view, jobAddress(other.supersededBy ?? ''))
  return (
    other.specs === undefined &&
    successor?.replaces?.includes(other.id) === true &&
    isCancelledOut(view, job, successor)
  )
}

/** `jobs` has the undone job and those that it took over, oldest first. */
function restoredGroups(
  preparation: Preparation,
  job: JobContext,
  jobs: readonly JobContext[],
): readonly GroupDocument[] {
  const { view } = preparation
  return [...new Set(jobs.flatMap(({ relayered }) => relayered))].flatMap(name => {
    const group = groupNamed(view, name)
    const first = jobs.find(one => one.relayered.includes(name) && one.createdSeq !== group?.createdSeq)
    const before = group && first && layersBefore(preparation, group, first)
    if (!group || !before || isSameLayering(group, before)) return []
    const later = view
      .list('job')
      .map(contextOf)
      .findLast(
        one =>
          one.createdSeq > job.createdSeq && one.relayered.includes(name) && !isCancelledOut(view, job, one),
      )
    if (later !== undefined && deliversOutputs(view, later.id)) {
      const message = `cannot undo job ${job.id}: a deployment has changed the layers of group ${name} since then`
      throw new KonorError('KONOR_ENGINE_UNDO_CONFLICT', message, {
        details: { job: later.id, group: name },
        help: "Apply the group's earlier manifest. The group keeps the deployment's outputs.",
      })
    }
    if (later !== undefined) throw conflict(job.id, later.id, `the layers of group ${name}`, { group: name })
    return [groupDocument(group, before)]
  })
}

function refuseLaterSpecChange(view: StateView, job: JobContext, restored: readonly EarlierSpec[]): void {
  const later = (restored.length === 0 ? [] : view.list('job'))
    .map(contextOf)
    .filter(one => one.specs && one.createdSeq > job.createdSeq && !isCancelledOut(view, job, one))
    .sort((a, b) => b.createdSeq - a.createdSeq)
  for (const { id, specs } of later) {
    const spec = restored.find(({ of, name }) => specs?.[of].includes(name))
    if (spec !== undefined)
      throw conflict(job.id, id, specText(spec), { [spec.of === 'policies' ? 'policy' : 'group']: spec.name })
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
