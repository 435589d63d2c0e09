// Retries one job: writes its stopped values again as an ordinary change, with that change's order and soak.

import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { declareInput } from '../input-of.ts'
import { editTo, withValuesOf } from '../job-scope.ts'
import type { JobRequest, Preparation, Prepared } from '../preparation.ts'
import { groupNamed, groupsLayering } from '../state-queries.ts'
import { blockerAt } from './checks/blockers.ts'
import { recordedEntries } from './manifests/manifest-records.ts'
import { areLayersHeld, layerWriters } from './manifests/layer-state.ts'
import { heldKeys, type MissingValue, missingValuesOf, tiedValues } from './manifests/missing-values.ts'
import { redeliverCommand } from './manifests/resume-values.ts'
import { plainJob } from './plan/job-input.ts'
import { prepareApply } from './prepare-apply.ts'
import { prepareRetry } from './prepare-held.ts'
import { declaredSet } from './versions/documents-to-changes.ts'
import { documentAt, pathRequestOf } from './versions/edited-set.ts'
import { agreeAt, editedKeys, finalJob, withTakenOver } from './versions/patches.ts'
import { entriesIn } from './versions/ran-before.ts'
import { deliveredPatches } from './versions/restoration.ts'

/** One path of a job's groups. */
interface RetriedSet {
  readonly path: string
  /** The job's stopped keys, and the head with its values of them. */
  readonly keys: readonly string[]
  readonly entries: Entries
  /** Whether they are exactly the held keys. */
  readonly isAllHeld: boolean
  /** A value that belongs to them, but that a user undid or replaced with a stopped edit. */
  readonly obstacle: MissingValue | undefined
}

export function prepareJobRetry(preparation: Preparation, request: JobRequest, id: string): Prepared {
  const { view } = preparation
  const job = finalJob(view, id)
  if (job === undefined)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `job ${id} not found`, {
      details: { what: 'job', name: id },
    })
  const only = job.groups.length === 1 ? job.groups[0] : undefined
  if (only !== undefined && job.kind !== 'apply') return prepareRetry(preparation, request, only)
  const jobs = withTakenOver(view, job)
  const all = retriedSets(preparation, job, jobs)
  const held = job.groups
    .flatMap(name => groupNamed(view, name) ?? [])
    .filter(one => areLayersHeld(view, one))
  const layers = held
    .map(({ name }) => name)
    .filter(name => jobs.some(one => one.id === layerWriters(view, name).at(-1)?.id))
  const isAllHeld =
    layers.length === held.length && all.every(one => one.isAllHeld && one.obstacle === undefined)
  // The retry of a group also clears its quarantines if nothing is held.
  if (only !== undefined && isAllHeld) return prepareRetry(preparation, request, only)
  const sets = all.filter(({ keys }) => keys.length > 0)
  const groups = [...new Set([...layers, ...sets.flatMap(set => groupsLacking(preparation, set))])].sort()
  // Authorize first, because later errors describe the job. The fold denies this input and audits that.
  const retry = groups.length > 0 ? groups : job.groups
  if (retry.some(name => blockerAt(preparation, request.caller.principal, `group/${name}`) !== undefined))
    return { input: declareInput(request, { job: plainJob(request, 'apply', [], []), retry }) }
  for (const { obstacle } of all)
    if (obstacle !== undefined) throw partialRetryError(preparation, id, obstacle)
  if (groups.length === 0)
    throw new KonorError(
      'KONOR_ENGINE_NOT_POSSIBLE',
      `job ${id} has no stopped value that is still declared`,
      {
        details: { job: id, groups: job.groups },
        help: 'Nothing was changed. To retry everything that one group lacks, run `konor rollout retry GROUP`.',
      },
    )
  const message = request.caller.message ?? `Retry: ${job.message?.split('\n', 1)[0] ?? `job ${id}`}`
  return prepareApply(
    preparation,
    { ...request, caller: { ...request.caller, message }, retries: { groups, layers } },
    sets.map(({ path, entries }) => documentAt(path, declaredSet(preparation, path).labels, entries)),
    sets.map(({ path, entries, keys }) => ({
      ...pathRequestOf({ path, ...editTo(entries, keys) }),
      written: [],
    })),
  )
}

function partialRetryError(
  { view }: Preparation,
  id: string,
  { path, state, job = id }: MissingValue,
): KonorError {
  const [why, advice] =
    state === 'undone'
      ? ['was undone', `To deliver all values together, run \`${redeliverCommand(view, job)}\`.`]
      : [
          'was replaced by an edit that is stopped too',
          `Undo or retry that edit first: \`konor config history ${path}\` names its job.`,
        ]
  return new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `cannot retry job ${id}: a part of its change ${why}`, {
    details: { job: id },
    help: `Nothing was changed. ${advice}`,
  })
}

/** A value that an edit has dropped from the head is still declared if the last manifest has it. */
function retriedSets(
  preparation: Preparation,
  job: JobContext,
  jobs: readonly JobContext[],
): readonly RetriedSet[] {
  const { view } = preparation
  const sets = [...new Set(job.groups.flatMap(name => groupNamed(view, name)?.sets ?? []))].flatMap(path => {
    const { entries: head, deleted } = declaredSet(preparation, path)
    const entries = recordedEntries(preparation, path) ?? head
    return deleted ? [] : { path, head, entries, held: heldKeys(preparation, path) }
  })
  const ids = new Set(jobs.map(({ id }) => id))
  const tied = tiedValues(sets.flatMap(set => missingValuesOf(preparation, set, set.held)))
    .filter(part => part.some(value => value.jobs.some(id => ids.has(id))))
    .flat()
  return sets.map(({ path, head, entries, held }) => {
    const agree = agreeAt(preparation, path)
    const edits = jobs.filter(
      one => editedKeys(view, one.id, path) !== undefined || one.immediate === 'urgent',
    )
    const edited = deliveredPatches(preparation, edits, path).flatMap(patch =>
      patch.keys.filter(key => held.has(key) && agree(key, patch.entries, head)),
    )
    const values = tied.filter(one => one.path === path)
    const own = values.filter(({ state }) => state === 'held' || state === 'dropped')
    const isLacking = (key: string): boolean => {
      const [merge = [], edit = []] = [entries, head].map(one =>
        groupsLacking(preparation, { path, keys: [key], entries: one }),
      )
      return held.has(key) && !edited.includes(key) && merge.some(group => edit.includes(group))
    }
    const obstacle = values.find(({ state, key }) =>
      state === 'edited' ? isLacking(key) : state === 'undone',
    )
    const dropped = own.flatMap(({ key, state }) => (state === 'dropped' ? key : []))
    const keys = [...new Set([...own.map(({ key }) => key), ...edited])]
    const isAllHeld = dropped.length === 0 && keys.length === held.size
    return { path, keys, entries: withValuesOf(head, entries, dropped), isAllHeld, obstacle }
  })
}

function groupsLacking(
  preparation: Preparation,
  { path, keys, entries }: Pick<RetriedSet, 'path' | 'keys' | 'entries'>,
): readonly string[] {
  const agree = agreeAt(preparation, path)
  return groupsLayering(preparation.view, path).flatMap(({ name, committed }) => {
    const running = entriesIn(preparation, committed, path)
    return running && keys.every(key => agree(key, running, entries)) ? [] : name
  })
}
