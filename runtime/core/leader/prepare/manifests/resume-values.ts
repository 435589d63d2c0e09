// Decides which missing values of the last manifests a merge delivers again.

import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { MergeOptions } from '../../../contract/writes.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { keysText } from '../../committed-values.ts'
import { memoized } from '../checks/schema-check.ts'
import { type MissingValue, tiedValues } from './missing-values.ts'
import { wasStoppedByUser } from './user-rollbacks.ts'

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

/** Decides about each value that the manifests repeat. Throws if they would deliver half of an undone job. */
export function decideOnValues(
  view: StateView,
  values: readonly MergedValue[],
  { keepEdits, skipRejected, redeliver }: MergeOptions,
): ReadonlyMap<MergedValue, Decision> {
  const isNamed = ({ jobs }: MergedValue): boolean =>
    redeliver !== undefined && jobs.some(job => job.endsWith(redeliver))
  if (redeliver !== undefined && !values.some(isNamed))
    throw new KonorError(
      'KONOR_ENGINE_NOT_POSSIBLE',
      `cannot redeliver job ${redeliver}: these manifests have no undone or stopped value of it`,
    )
  const isStoppedByUser = memoized(job => wasStoppedByUser(view, job))
  const decisions = new Map<MergedValue, Decision>()
  for (const part of tiedValues(values)) {
    const repeated = part.filter(({ manifest }) => manifest === 'repeats')
    const undone = repeated.filter(({ state }) => state === 'undone')
    const isRequested = part.some(isNamed)
    if (keepEdits === true && !isRequested) refuseHalfCommit(part, undone)
    const isResumed = isRequested || (undone.length === 0 && repeated.length < part.length)
    const hasUserDecided = repeated.some(({ state }) => state !== 'held' && state !== 'dropped')
    const decide = ({ state, job = '' }: MergedValue): Decision => {
      if (state === 'edited') return 'kept'
      if (isResumed) return 'resumed'
      if (state !== 'held' && (hasUserDecided || isStoppedByUser(job))) return 'kept'
      return skipRejected === true ? 'skipped' : 'offered'
    }
    for (const value of repeated) decisions.set(value, decide(value))
  }
  return decisions
}

/** After an undo, nobody knows which key was bad. Neither the old nor the undone value is safe beside the new one. */
function refuseHalfCommit(part: readonly MergedValue[], undone: readonly MergedValue[]): void {
  const changed = part.filter(({ manifest }) => manifest === 'changes')
  const job = undone[0]?.job
  if (job === undefined || changed.length === 0) return
  const named = (values: readonly MergedValue[]): string =>
    keysText(values.map(({ path, key }) => `${key} in ${path}`))
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `cannot deliver half of the undone job ${job}: the manifests change ${named(changed)}, and repeat the undone value of ${named(undone)}`,
    {
      details: { job },
      help: `Nothing was changed. Revert the undone values in Git. Or deliver all values together with \`${redeliverCommand(job)}\`.`,
    },
  )
}

export function redeliverCommand(job: string): string {
  return `konor apply -f DIR --keep-edits --skip-rejected --redeliver ${job}`
}
