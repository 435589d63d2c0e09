// Holds a submitted request to its review, and records that it is stale.

import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { type ActorRecord, contextOf } from '../../../core/kernel/actor-record.ts'
import { declarationOf, inputOf } from '../../../core/leader/input-of.ts'
import type { JobRequest, Preparation } from '../../../core/leader/preparation.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import {
  keysChangedSince,
  whyExceeded,
  whyOutdated,
} from '../../../core/leader/prepare/review/judge-review.ts'
import { submittedReview } from '../../../core/leader/prepare/review/reviewed-state.ts'
import type { Review } from '../../../core/leader/prepare/review/review.ts'
import { declaredSet } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import type { ReadSources } from './parse-ahead.ts'
import { contentOf, orRefusal, prepareContent, requestNamed } from './request-content.ts'
import type { WritesContext } from './writes-context.ts'

/** Prepares the apply of a submitted request. Throws `KONOR_REQUEST_STALE` unless its approvals cover that apply. */
export function prepareReviewed(
  preparation: Preparation,
  read: ReadSources,
  request: ActorRecord<'proposal'>,
  submission: JobRequest,
): PreparedApply {
  const { plan } = contextOf(request)
  const review = submittedReview(preparation, request)
  const outdated = review && whyOutdated(preparation, review)
  if (outdated !== undefined || plan === null) throw staleError(request, outdated ?? PLAN_MOVED)
  const options = { ...submission.options, ...(review === undefined && { planDigest: plan }) }
  const prepared = orRefusal(() =>
    prepareContent(preparation, read, contentOf(preparation, request), { ...submission, options, review }),
  )
  if (prepared instanceof KonorError) {
    // Another job was stopped in some groups. Its undo or retry makes this request publishable again.
    if (review !== undefined && prepared.code === 'KONOR_ENGINE_VERSIONS_DIFFER') throw prepared
    throw staleError(
      request,
      prepared.code === 'KONOR_ENGINE_PLAN_MOVED' ? PLAN_MOVED : prepared.message,
      prepared,
    )
  }
  // Without `from`, the input only records a denial.
  const { from, input } = prepared
  const exceeded =
    review && from && whyExceeded(preparation, review, { ...from, job: declarationOf(input).job })
  if (exceeded !== undefined) throw staleError(request, exceeded)
  return prepared
}

/**
 * A request stores whole values. Submitting it again would revert the lines or members that another job has changed
 * since. A single value may be replaced, because that is all that the author and the reviewers decide on.
 */
export function refuseRevertedLines(preparation: Preparation, request: ActorRecord<'proposal'>): void {
  const { id, review } = contextOf(request)
  if (review === undefined) return
  for (const [path, set] of Object.entries((mapInBlob(preparation.blob(review)) as Review).sets)) {
    const changed = new Set(keysChangedSince(preparation, path, set))
    const theirs = Object.entries(declaredSet(preparation, path).entries).filter(([key]) => changed.has(key))
    const opened = preparation.seals.openKnown(path, Object.fromEntries(theirs))
    const keys = Object.keys(opened).filter(key => hasParts(opened[key]))
    if (keys.length > 0)
      throw new KonorError(
        'KONOR_ENGINE_NOT_POSSIBLE',
        `request ${id} would revert later changes of ${keysText(keys)} in ${path}: edit it in the web UI to merge them, or create a new request`,
      )
  }
}

function hasParts(value: unknown): boolean {
  return typeof value === 'string' ? value.trim().includes('\n') : typeof value === 'object' && value !== null
}

const PLAN_MOVED = 'its plan has changed since it was submitted'

type StaleDetails = {
  readonly request: string
  readonly plan: Digest
  readonly review: Digest | null
  readonly reason: string
}

export function staleError(request: ActorRecord<'proposal'>, reason: string, cause?: KonorError): KonorError {
  const { id, plan, review = null } = contextOf(request)
  const details = { request: id, plan, review, reason }
  return new KonorError('KONOR_REQUEST_STALE', `request ${id} is stale: ${reason}`, { details, cause })
}

/** Records a `staleError`, so that the request can be submitted again. Ignores any other error. */
export async function markStale({ leader }: WritesContext, caller: Caller, thrown: unknown): Promise<void> {
  if (!isKonorError(thrown, 'KONOR_REQUEST_STALE')) return
  const { request: id, plan, review, reason } = thrown.details as StaleDetails
  await leader.submit(preparation => {
    // A resubmitted request can have the same plan. The fold ignores the step if it has no digest.
    const isSame = (contextOf(requestNamed(preparation, id)).review ?? null) === review
    // Omits the caller's idempotency key, which belongs to the step that the caller requested.
    return {
      input: inputOf(caller, 'propose', {
        step: 'moved',
        id,
        ...(isSame && { digest: plan }),
        reason,
        idempotency: null,
      }),
    }
  })
}
