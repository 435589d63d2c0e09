// Compares a pipeline's apply with the open requests of its earlier applies.

import { type Address, kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { sameIdentityAs } from '../../../core/governance/user.ts'
import { type ActorRecord, contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import type { Withdrawals } from '../../../core/leader/commands/declare-body.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { declarationOf } from '../../../core/leader/input-of.ts'
import type { JobRequest, Preparation } from '../../../core/leader/preparation.ts'
import { keysEditedSince } from '../../../core/leader/prepare/manifests/manifest-records.ts'
import { isInScope } from '../../../core/leader/prepare/manifests/pruned-sets.ts'
import { type PreparedApply, prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { declaresReviewedValues, makesSameChanges } from '../../../core/leader/prepare/review/judge-review.ts'
import type { Review } from '../../../core/leader/prepare/review/review.ts'
import { directDeclaration } from '../../../core/leader/prepare/review/route-apply.ts'
import { mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import {
  addressOfDocument,
  type ManifestDocument,
  type ManifestSource,
} from '../../../core/manifest/manifest-document.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import type { ReadSources } from './parse-ahead.ts'
import { contentOf, orRefusal } from './request-content.ts'
import { isRepeated } from './writes-context.ts'

export interface PipelineApply {
  readonly submission: JobRequest
  readonly sources: readonly ManifestSource[]
  readonly documents: readonly ManifestDocument[]
}

type ChangeRequest = ActorRecord<'proposal'>

/** Returns the caller's open requests from `apply --request` that contain a submitted document or a pruned path. */
export function earlierRequests(preparation: Preparation, apply: PipelineApply): readonly ChangeRequest[] {
  const { principal } = apply.submission.caller
  const [isOwn, reader] = [sameIdentityAs(preparation.view, principal), readerOf(preparation.view, principal)]
  const isCovered = coveredBy(apply)
  return preparation.view
    .list('proposal')
    .filter(one => !isDone(one) && isOwn(contextOf(one).authors[0] ?? '') && reader.mayList(one.address))
    .filter(one => contentOf(preparation, one).pipeline?.contains.some(isCovered))
}

function coveredBy({ submission, documents }: PipelineApply): (address: Address) => boolean {
  const { prune } = submission.options
  const submitted = new Set(documents.map(addressOfDocument))
  return address =>
    submitted.has(address) ||
    (prune !== undefined && kindOf(address) === 'configset' && isInScope(prune, `/${pathAfterKind(address)}`))
}

/** The success of an apply proves nothing about a changed document that it omits. */
export function withdrawalsOf(earlier: readonly ChangeRequest[], apply: PipelineApply): Withdrawals {
  const isCovered = coveredBy(apply)
  const requests = earlier.map(one => contextOf(one))
  const omits = requests.flatMap(({ id, base }) => {
    const omitted = (Object.keys(base) as Address[])
      .filter(one => !isCovered(one))
      .map(one => (kindOf(one) === 'configset' ? `/${pathAfterKind(one)}` : one))
    return omitted.length === 0 ? [] : [[id, keysText(omitted)] as const]
  })
  return {
    withdraws: requests.map(({ id }) => id),
    ...(omits.length > 0 && { omits: Object.fromEntries(omits) }),
  }
}

export function storedReview({ blob }: Preparation, request: ChangeRequest): Review | undefined {
  const { review } = contextOf(request)
  return review && (mapInBlob(blob(review)) as Review)
}

export function isEqual(
  preparation: Preparation,
  request: ChangeRequest,
  { from, input }: PreparedApply,
  labels: string,
): boolean {
  const review = storedReview(preparation, request)
  if (review === undefined || from === undefined) return false
  return (
    contentOf(preparation, request).pipeline?.labels === labels &&
    makesSameChanges(preparation, review, { ...from, job: declarationOf(input).job })
  )
}

/** A request keeps its files. If they lacked an adopted hotfix, another submission of it would revert that hotfix. */
export function hasSameEntries(
  preparation: Preparation,
  read: ReadSources,
  request: ChangeRequest,
  documents: readonly ManifestDocument[],
): boolean {
  const entries = new Map(
    documents.filter(one => one.kind === 'ConfigSet').map(one => [one.path, one.entries]),
  )
  const stored = orRefusal(() => read(contentOf(preparation, request).sources))
  if (stored instanceof KonorError) return false
  return stored.every(
    one =>
      one.kind !== 'ConfigSet' || keysEditedSince(preparation, one, entries.get(one.path) ?? {}).length === 0,
  )
}

/** Returns the apply with the `redeliver` of an earlier request, if its files still have that request's values. */
export function continuedRedelivery(
  preparation: Preparation,
  apply: PipelineApply,
): PipelineApply | undefined {
  const { options, caller } = apply.submission
  if (options.redeliver !== undefined || isRepeated(preparation, caller)) return undefined
  return findMap(earlierRequests(preparation, apply), request => {
    const { redeliver } = contentOf(preparation, request)
    if (redeliver === undefined || isInState(request, 'rejected')) return undefined
    const submission = { ...apply.submission, options: { ...options, redeliver } }
    const prepared = orRefusal(() => prepareApply(preparation, submission, apply.documents))
    if (prepared instanceof KonorError || directDeclaration(preparation, prepared) !== undefined)
      return undefined
    const review = storedReview(preparation, request)
    const hasValues = review && prepared.from && declaresReviewedValues(preparation, review, prepared.from)
    return hasValues === true ? { ...apply, submission } : undefined
  })
}
