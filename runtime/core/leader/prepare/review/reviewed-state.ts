// Reads the parts of the state that a review covers.

import { type Address, kindOf, pathAfterKind } from '../../../../../actors/domain/address.ts'
import { type Digest, digestOf } from '../../../../../actors/domain/canonical/digest.ts'
import type { ResolvedPolicy } from '../../../../../actors/domain/group-plan.ts'
import { type ActorRecord, contextOf, isInState } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { mapInBlob } from '../../../manifest/canonical-entries.ts'
import { policiesUsingChecks } from '../../commands/approvals.ts'
import type { ValueReading } from '../../preparation.ts'
import { declaredDocument, groupNamed, groupsLayering, usersOfPolicies } from '../../state-queries.ts'
import { declaredSpec, specDigestOf } from '../versions/declared-spec.ts'
import { policyNamed } from '../versions/policy-named.ts'
import type { Review } from './review.ts'

export function isSubmitted(request: ActorRecord<'proposal'>): boolean {
  return isInState(request, 'pending-review') || isInState(request, 'approved')
}

/** A request that was submitted before fold version 29 has no review. Its approvals cover its plan's digest. */
export function submittedReview(
  { blob }: ValueReading,
  request: ActorRecord<'proposal'>,
): Review | undefined {
  const { review } = contextOf(request)
  return review !== undefined && isSubmitted(request) ? (mapInBlob(blob(review)) as Review) : undefined
}

/** Returns the digest of a declared Group, Policy, Check or Offer. */
export function declaredDigest(view: StateView, address: string): Digest | null {
  const [kind, name] = [kindOf(address as Address), pathAfterKind(address as Address)]
  if (kind === 'group' || kind === 'policy')
    return specDigestOf(view, kind === 'group' ? 'Group' : 'Policy', name)
  return declaredDocument(view, kind, name)?.head.digest ?? null
}

export function changedDocuments({ documents }: Pick<Review, 'documents'>): readonly Address[] {
  return Object.entries(documents).flatMap(([address, { before, after }]) =>
    before === after ? [] : (address as Address),
  )
}

/** Returns the groups that these changes reach in the present state. */
export function reachedGroups(
  view: StateView,
  review: Pick<Review, 'sets' | 'documents'>,
): readonly string[] {
  const changed = changedDocuments(review)
  const named = (kind: string): string[] => changed.filter(one => kindOf(one) === kind).map(pathAfterKind)
  return [
    ...Object.keys(review.sets).flatMap(path => groupsLayering(view, path).map(({ name }) => name)),
    ...named('group'),
    ...usersOfPolicies(view, [...named('policy'), ...policiesUsingChecks(view, named('check'))]).groups,
  ]
}

/** Covers a group's identity, its spec without the labels, and its policies. */
export function groupDigest(view: StateView, name: string): Digest {
  const { labels: _, ...spec } = declaredSpec(view, 'Group', name)
  const group = groupNamed(view, name)
  return digestOf([group?.createdSeq ?? 0, spec, policyDigests(group && policyNamed(view, group.policy, []))])
}

/** Covers a policy and those that follow it. */
export function policyDigest(view: StateView, name: string): Digest {
  return digestOf(policyDigests(policyNamed(view, name)))
}

function policyDigests(policy: ResolvedPolicy | undefined): readonly Digest[] {
  return policy === undefined ? [] : [policy.digest, ...policyDigests(policy.then)]
}
