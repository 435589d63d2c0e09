// Decides whether a review still holds. A reason names no resource, because not every reader may see all of them.

import { digestOf } from '../../../../../actors/domain/canonical/digest.ts'
import { mapInBlob } from '../../../manifest/canonical-entries.ts'
import { valueIn } from '../../committed-values.ts'
import { entriesOfVersion, versionsAt } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { agreeAt } from '../versions/patches.ts'
import { entriesAfter, type ReviewedApply, reviewOf } from './record-review.ts'
import {
  changedDocuments,
  declaredDigest,
  groupDigest,
  policyDigest,
  reachedGroups,
} from './reviewed-state.ts'
import type { Review, ReviewedSet } from './review.ts'

/** Compares a review with the declared state. It compiles no plan. */
export function whyOutdated(preparation: Preparation, review: Review): string | undefined {
  const { view } = preparation
  if (Object.entries(review.sets).some(([path, set]) => !isSetAsReviewed(preparation, path, set)))
    return 'another job changed one of its values'
  if (changedDocuments(review).some(one => declaredDigest(view, one) !== review.documents[one]?.before))
    return 'another job changed one of its documents'
  if (
    Object.entries(review.layers).some(([path, digest]) => declaredSet(preparation, path).digest !== digest)
  )
    return 'another job changed a layer that it adds to a group'
  if (reachedGroups(view, review).some(name => !Object.hasOwn(review.groups, name)))
    return 'it now affects a group that the review did not show'
  if (Object.entries(review.groups).some(([name, digest]) => groupDigest(view, name) !== digest))
    return 'another job changed the spec or the policy of an affected group'
  if (Object.entries(review.policies ?? {}).some(([name, digest]) => policyDigest(view, name) !== digest))
    return 'another job changed a policy that it assigns'
  return undefined
}

function isSetAsReviewed(preparation: Preparation, path: string, set: ReviewedSet): boolean {
  const { version, labels } = set
  const head = declaredSet(preparation, path)
  if (head.deleted) return version === 0
  if (head.version === version) return true
  if (labels !== undefined && digestOf(labels) !== digestOf(head.labels)) return false
  return keysChangedSince(preparation, path, set).length === 0
}

/** Returns the keys that have neither their reviewed old value nor their reviewed new one. */
export function keysChangedSince(
  preparation: Preparation,
  path: string,
  { version, keys, added, values }: ReviewedSet,
): readonly string[] {
  const head = declaredSet(preparation, path)
  if (head.deleted || head.version === version) return []
  const [agree, absent, changedAt] = [
    agreeAt(preparation, path),
    new Set(added),
    mapInBlob(head.readVersions()),
  ]
  const retained = versionsAt(preparation.view, path).find(one => one.version === version)
  const old = retained && entriesOfVersion(preparation, retained)
  const hasOldValue = (key: string): boolean => {
    if (old !== undefined) return agree(key, old, head.entries)
    return Object.hasOwn(head.entries, key) ? Number(valueIn(changedAt, key)) <= version : absent.has(key)
  }
  return keys.filter(key => !hasOldValue(key) && !agree(key, values, head.entries))
}

/** Compares a review with the apply that would publish it. This is the last check before a publication. */
export function whyExceeded(
  preparation: Preparation,
  review: Review,
  apply: ReviewedApply,
): string | undefined {
  const found = reviewOf(preparation, apply)
  const hasReviewedValues = declaresReviewedValues(preparation, review, apply)
  const hasReviewedDocuments = Object.entries(found.documents).every(
    ([address, one]) => one.after === review.documents[address]?.after,
  )
  if (!hasReviewedValues || !hasReviewedDocuments) return 'it would no longer declare what the review showed'
  const isWithin =
    Object.entries(found.sets).every(([path, { keys }]) => isSubset(keys, review.sets[path]?.keys)) &&
    isSubset(Object.keys(found.groups), Object.keys(review.groups)) &&
    isSubset(found.effects, review.effects)
  return isWithin ? undefined : 'it needs values or layers of another job, which the review did not show'
}

/** Whether a later apply of the same entries has the reviewed effect. Another job may have set some of the values. */
export function makesSameChanges(preparation: Preparation, review: Review, apply: ReviewedApply): boolean {
  const found = reviewOf(preparation, apply)
  const documentsOf = (one: Review): string =>
    digestOf(Object.fromEntries(changedDocuments(one).map(at => [at, one.documents[at]?.after ?? null])))
  return (
    documentsOf(found) === documentsOf(review) &&
    Object.entries(found.sets).every(([path, { keys }]) => isSubset(keys, review.sets[path]?.keys)) &&
    declaresReviewedValues(preparation, review, apply)
  )
}

export function declaresReviewedValues(
  preparation: Preparation,
  review: Review,
  apply: Pick<ReviewedApply, 'declared'>,
): boolean {
  const after = entriesAfter(preparation, apply)
  return Object.entries(review.sets).every(([path, { keys, values }]) => {
    const [agree, entries] = [agreeAt(preparation, path), after(path)]
    return keys.every(key => agree(key, values, entries))
  })
}

function isSubset(part: readonly string[], whole: readonly string[] | undefined): boolean {
  const known = new Set(whole)
  return whole !== undefined && part.every(one => known.has(one))
}
