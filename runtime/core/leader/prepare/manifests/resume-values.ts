// Decides which missing values of the last manifests a merge delivers again.

import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { ApplyOptions } from '../../../contract/writes.ts'
import { keysText } from '../../committed-values.ts'
import { changeOfJob, mayStillDeliver, names } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import { successorOf } from '../versions/baseline.ts'
import { memoized } from '../checks/schema-check.ts'
import { type MissingValue, tiedValues } from './missing-values.ts'
import { wasStoppedByUser } from './user-rollbacks.ts'
import { approvalsIn, namespacePaths, namespacesOf } from '../../../governance/namespaces.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'

export interface MergedValue extends MissingValue {
  /** The new manifest has the missing value, the head's value, or a third one. */
  readonly manifest: 'repeats' | 'adopts' | 'changes'
}

/**
 * - `resumed`: the merge corrects the value's job, or the caller asked for it.
 * - `offered`: the merge repeats a rejected value, as any manifest does without `skipRejected`.
 * - `skipped`: it does not.
 * - `kept`: a user's decision against the value stands.
 */
export type Decision = 'resumed' | 'offered' | 'skipped' | 'kept'

type PathKey = Pick<MissingValue, 'path' | 'key'>

/**
 * Decides about each value that the manifests repeat. Throws if they would deliver half of an undone job.
 * @param changedKeysOf Returns those of a job's keys for which the manifests have a new value.
 */
export function decideOnValues(
  preparation: Preparation,
  values: readonly MergedValue[],
  { keepEdits, skipRejected, redeliver, urgent }: ApplyOptions,
  changedKeysOf: (job: string) => readonly PathKey[],
): ReadonlyMap<MergedValue, Decision> {
  const isNamed = (value: MergedValue): boolean => isRedelivered(value, redeliver)
  if (redeliver !== undefined && !values.some(isNamed))
    throw new KonorError(
      'KONOR_ENGINE_NOT_POSSIBLE',
      `cannot redeliver job ${redeliver}: these manifests have no undone or stopped value of it`,
    )
  const isStoppedByUser = memoized(job => wasStoppedByUser(preparation.view, job))
  const decisions = new Map<MergedValue, Decision>()
  for (const part of tiedValues(values)) {
    const repeated = part.filter(({ manifest }) => manifest === 'repeats')
    const undone = repeated.filter(({ state }) => state === 'undone')
    const isRequested = part.some(isNamed)
    const job = undone[0]?.job
    if (keepEdits === true && !isRequested && job !== undefined)
      refuseHalfCommit(
        preparation.view,
        job,
        [...part.filter(one => one.manifest === 'changes'), ...changedKeysOf(job)],
        undone,
      )
    const isCorrected = part.some(isCorrection) || correctsOpenJob(preparation, part, changedKeysOf)
    // An urgent change carries no other change.
    const isResumed = isRequested || (undone.length === 0 && isCorrected && urgent !== true)
    const hasUserDecided = repeated.some(
      one => (one.state !== 'held' && one.state !== 'dropped') || isStoppedByUser(one.job ?? ''),
    )
    const decide = ({ state, job: own = '' }: MergedValue): Decision => {
      if (state === 'edited') return 'kept'
      if (isResumed) return 'resumed'
      if (state === 'dropped' && skipRejected === true && !isStoppedByUser(own)) return 'skipped'
      if (state !== 'held' && hasUserDecided) return 'kept'
      return skipRejected === true ? 'skipped' : 'offered'
    }
    // A dropped value that returns to the head needs the rest of its commit.
    const isReturning = repeated.some(one => one.state === 'dropped' && decide(one) === 'offered')
    for (const value of repeated) decisions.set(value, isReturning ? 'resumed' : decide(value))
  }
  return decisions
}

export function isRedelivered({ jobs }: MissingValue, redeliver: string | undefined): boolean {
  return redeliver !== undefined && jobs.some(job => job.endsWith(redeliver))
}

/** A revert of one key corrects a commit too. Copying a hotfix into Git changes nothing. */
function isCorrection({ manifest, state }: MergedValue): boolean {
  return manifest === 'changes' || (manifest === 'adopts' && state !== 'edited')
}

/** A job that one group has stopped may still be open in another. That group needs its stopped values too. */
function correctsOpenJob(
  preparation: Preparation,
  part: readonly MissingValue[],
  changedKeysOf: (job: string) => readonly PathKey[],
): boolean {
  const { view } = preparation
  const paths = new Set(part.map(({ path }) => path))
  return [...new Set(part.flatMap(({ jobs }) => jobs))].some(id => {
    const job = successorOf(view, id)
    if (job === undefined) return false
    return changedKeysOf(id)
      .filter(({ path, key }) => names(changeOfJob(preparation, job, path), key))
      .flatMap(({ path }) => groupsLayering(view, path))
      .some(({ name, sets }) => mayStillDeliver(view, job, name) && sets.some(path => paths.has(path)))
  })
}

/** An undo does not show which key was bad. Neither the old nor the undone value is safe beside the new one. */
function refuseHalfCommit(
  view: StateView,
  job: string,
  changed: readonly PathKey[],
  undone: readonly PathKey[],
): void {
  if (changed.length === 0) return
  const named = (values: readonly PathKey[]): string =>
    keysText([...new Set(values.map(({ path, key }) => `${key} in ${path}`))])
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `cannot deliver half of the undone job ${job}: the manifests change ${named(changed)}, and repeat the undone value of ${named(undone)}`,
    {
      details: { job },
      help: `Nothing was changed. Revert the undone values in Git. Or deliver all values together with \`${redeliverCommand(view, job)}\`.`,
    },
  )
}

/** The manifests may have any path, and `--request` also works for those without approvals. */
export function redeliverCommand(view: StateView, job: string): string {
  const hasApprovals = namespacePaths(view).some(path => approvalsIn(namespacesOf(view, path)) > 0)
  return `konor apply -f DIR --redeliver ${job}${hasApprovals ? ' --request' : ''}`
}
