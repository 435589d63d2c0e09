import { requestAddress } from '../../../../actors/domain/addresses.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { DraftProblem } from '../../../../actors/request/statechart.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { userOf } from '../../../core/governance/user.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { type RequestStepBody, whyStepRefused } from '../../../core/leader/commands/requests.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import { headOf } from '../../../core/leader/prepare/plan/compile-job.ts'
import { refuseChangedReview } from '../../../core/leader/prepare/review/review-digest.ts'
import { versionConflictError } from '../../../core/leader/prepare/plan/new-versions.ts'

/** As in `DraftOptions`. `review` is that of the request that an edit replaces. */
interface Conditions {
  readonly review?: Digest | undefined
  readonly ifVersions: Readonly<Record<string, number>> | undefined
  readonly mustBeValid: boolean | undefined
}

/** Refuses a request's creation or edit, unless the caller's conditions hold. */
export function refuseUnmetConditions(
  { view }: Preparation,
  { principal }: Caller,
  step: RequestStepBody,
  { review, ifVersions = {}, mustBeValid = false }: Conditions,
): void {
  const before = contextAt(view, requestAddress(step.id))
  // The fold reports a denial. These errors would reveal versions and problems to that caller.
  if (whyStepRefused(view, userOf(view, principal), before, step) !== undefined) return
  if (before !== undefined) refuseChangedReview(before, review)
  for (const [path, expected] of Object.entries(ifVersions)) {
    const found = headOf(view, path)?.version ?? 0
    if (found !== expected) throw versionConflictError(path, expected, found)
  }
  if (mustBeValid && step.wording?.plan === null)
    throw invalidRequestError('the request', step.wording.problems)
}

export function invalidRequestError(subject: string, problems: readonly DraftProblem[]): KonorError {
  const [first] = problems
  const where = first?.pointer === undefined ? '' : `${first.pointer} `
  const message = `${subject} cannot be published: ${where}${first?.message ?? 'it changes nothing'}`
  return new KonorError('KONOR_ENGINE_INVALID', message, { errors: [...problems] })
}
