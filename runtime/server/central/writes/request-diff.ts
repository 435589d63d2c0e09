// The diff of a change request is that of the apply that would publish it.

import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { NO_PLAN } from '../../../core/contract/request-text.ts'
import type { DiffView } from '../../../core/contract/views.ts'
import type { RequestContent } from '../../../core/contract/writes.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import { weakerPolicyWarnings } from '../../../core/leader/prepare/checks/weaker-policies.ts'
import { headOf } from '../../../core/leader/prepare/plan/compile-job.ts'
import { documentsToDeclare, type PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import type { Review } from '../../../core/leader/prepare/review/review.ts'
import { sealedDocuments } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import { pathRequestOf } from '../../../core/leader/prepare/versions/edited-set.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import { baseWarnings } from './base-warnings.ts'
import { driftWarnings } from './drift-warnings.ts'
import { editWarnings } from './edit-warnings.ts'
import { implausibleJobWarnings, implausibleWarnings } from './implausible-changes.ts'
import { layerWarnings } from './layer-warnings.ts'
import type { ReadSources } from './parse-ahead.ts'
import { type Diffed, diffOf, withBlobs } from './preview.ts'
import { rejectionWarnings } from './replaced-requests.ts'
import {
  documentsOf,
  draftRequest,
  optionsOf,
  orRefusal,
  prepareContent,
  UNRESTRICTED,
} from './request-content.ts'
import { withProtection } from '../protection/preview-protection.ts'
import { type DeferredWarnings, returningValueWarnings } from './returning-values.ts'
import { withPlainSecrets, withWarnings } from './warnings.ts'
import type { WritesContext } from './writes-context.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { keysText } from '../../../core/leader/committed-values.ts'

interface DiffedRequest {
  readonly content: RequestContent
  readonly review?: Review | undefined
  /** Whether to add the warnings of its job. */
  readonly isOpen: boolean
}

/** The caller must remove what `principal` may not read from the changes. The warnings are already filtered. */
export async function contentDiff(
  { leader, clock }: WritesContext,
  read: ReadSources,
  request: DiffedRequest,
  principal: string,
): Promise<DiffView> {
  const { content, review, isOpen } = request
  const compute = (preparation: Preparation) => {
    const documents = documentsOf(preparation, read, content, review)
    const prepared = preparedFor(preparation, read, request, UNRESTRICTED)
    const planned = prepared?.from
    const from = planned ?? invalidDraft(preparation, documents, request)
    const own =
      planned && isOpen ? preparedFor(preparation, read, request, { principal, scopes: [] })?.from : undefined
    const { warnings: general = [], ...diff } = diffOf(preparation, documents, from)
    // A group can be missing from the first plan, because an earlier job still has the keys there.
    const later = isOpen ? (planned?.compiled.plan.unchanged ?? []) : []
    const warnings = [
      ...general,
      ...rejectionWarnings(preparation, principal, content),
      ...(review ? settledKeyWarnings(preparation, principal, review, diff) : []),
      ...laterGroupWarnings(preparation, principal, later),
      ...(planned ? weakerPolicyWarnings(preparation, principal, planned.declared, planned.compiled) : []),
      ...layerWarnings(planned, preparation, principal),
      ...driftWarnings(preparation.view, principal, (isOpen && planned?.compiled.groupPlans) || []),
      ...(own?.warnings ?? []),
      ...(own ? content.changes.flatMap(change => baseWarnings(change, own, preparation, principal)) : []),
      ...(isOpen && planned === undefined ? [NO_PLAN] : []),
    ]
    const groups = [...diff.groups, ...later.map(group => ({ group, changes: [] }))]
    const implausible = implausibleOf(preparation, principal, content, prepared ?? from)
    return { from, diff: { ...diff, groups }, warnings, implausible }
  }
  const { from, diff, warnings, implausible } = await withBlobs(leader, compute, principal)
  const sets = from.declared
    .filter(one => one.kind === 'ConfigSet')
    .map(one => ({ ...one, merge: from.merges?.get(one.path) }))
  const all = new Set([
    ...(await implausible(leader)),
    ...(await editWarnings(leader, principal, from.merges)),
    ...(await returningValueWarnings(leader.view, principal, sets)(leader)),
    ...warnings,
  ])
  const shown = withWarnings<DiffView>(diff, [...all])
  const reading = { view: leader.view, principal, wallMs: clock.wallMs() }
  return withPlainSecrets(isOpen ? withProtection(shown, from, reading) : shown)
}

/** Returns the warnings of `contentDiff` about implausible values, for the author of a draft. */
export async function implausibleDraftWarnings(
  leader: SealingLeader,
  read: ReadSources,
  content: RequestContent,
  principal: string,
): Promise<readonly string[]> {
  const request = { content, isOpen: true }
  const compute = (preparation: Preparation): DeferredWarnings => {
    const made =
      preparedFor(preparation, read, request, UNRESTRICTED) ??
      invalidDraft(preparation, documentsOf(preparation, read, content), request)
    return implausibleOf(preparation, principal, content, made)
  }
  const found = await withBlobs(leader, one => orRefusal(() => compute(one)), principal)
  return found instanceof KonorError ? [] : found(leader)
}

function implausibleOf(
  { view }: Preparation,
  principal: string,
  { changes }: RequestContent,
  made: PreparedApply | Diffed,
): DeferredWarnings {
  if ('input' in made) return implausibleJobWarnings(view, principal, made)
  const edits = changes.flatMap(change => pathRequestOf(change).edit ?? [])
  return implausibleWarnings(view, principal, { ...made, edits })
}

function laterGroupWarnings({ view }: Preparation, principal: string, groups: readonly string[]): string[] {
  const reader = readerOf(view, principal)
  const listed = groups.filter(name => reader.mayList(groupAddress(name)))
  return listed.length === 0
    ? []
    : [`this request also applies to ${keysText(listed)}, where it would change nothing right now`]
}

/** The diff omits a key that another job has given its requested value, but an approval still covers that key. */
function settledKeyWarnings(
  { view }: Preparation,
  principal: string,
  review: Review,
  { sets }: DiffView,
): string[] {
  const reader = readerOf(view, principal)
  return Object.entries(review.sets).flatMap(([path, { version, keys }]) => {
    if (headOf(view, path)?.version === version || !reader.may('viewer', path)) return []
    const shown = new Set(sets.find(one => one.path === path)?.changes.map(({ key }) => key))
    const settled = keys.filter(key => !shown.has(key))
    return settled.length === 0
      ? []
      : `this request also changes ${keysText(settled)} in ${path}. Another job has made the same change. If that job is undone, publishing makes the change again`
  })
}

function preparedFor(
  preparation: Preparation,
  read: ReadSources,
  { content, review }: DiffedRequest,
  caller: Caller,
): PreparedApply | undefined {
  const prepared = orRefusal(() => prepareContent(preparation, read, content, draftRequest(caller, review)))
  return prepared instanceof KonorError || prepared.from === undefined ? undefined : prepared
}

/** Users also review invalid drafts. Manifests that cannot be merged appear as they were written. */
function invalidDraft(
  preparation: Preparation,
  documents: readonly ManifestDocument[],
  { content, review }: DiffedRequest,
): Diffed {
  for (const options of [optionsOf(content), {}]) {
    const request = { ...draftRequest(UNRESTRICTED, review), options }
    const found = orRefusal(() =>
      documentsToDeclare(preparation, request, documents, content.changes.map(pathRequestOf)),
    )
    if (!(found instanceof KonorError)) return found
  }
  return { declared: sealedDocuments(preparation, documents) }
}
