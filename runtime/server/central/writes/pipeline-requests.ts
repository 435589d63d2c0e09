// Implements `apply --request`. A branch has one current state, so each apply replaces its caller's earlier requests.

import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import type { JobView } from '../../../core/contract/views.ts'
import type { RequestContent } from '../../../core/contract/writes.ts'
import { contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { receiptOf } from '../../../core/leader/commands/idempotency.ts'
import { declarationOf, idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import type { Registry } from '../../../core/leader/module.ts'
import type { JobRequest, Preparation } from '../../../core/leader/preparation.ts'
import { recordChanges } from '../../../core/leader/prepare/manifests/manifest-records.ts'
import { adoptedRecord } from '../../../core/leader/prepare/manifests/merge-edits.ts'
import { type PreparedApply, prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { refuseEndOfLaterMitigations } from '../../../core/leader/prepare/later-mitigations.ts'
import { isSubmitted } from '../../../core/leader/prepare/review/reviewed-state.ts'
import { directDeclaration } from '../../../core/leader/prepare/review/route-apply.ts'
import { addressOfDocument } from '../../../core/manifest/manifest-document.ts'
import { findMap } from '../../../lib/collections/find-map.ts'
import {
  continuedRedelivery,
  earlierRequests,
  hasSameEntries,
  isEqual,
  type PipelineApply,
  withdrawalsOf,
} from './earlier-requests.ts'
import { editWarnings } from './edit-warnings.ts'
import { readerWith } from './parse-ahead.ts'
import { continuingJobWarnings, requestObstacle } from './pipeline-content.ts'
import { withBlobs } from './preview.ts'
import { replacedRequests, withReplacedTitles } from './replaced-requests.ts'
import { compileDraft, draftRequest, optionsOf, orRefusal, UNRESTRICTED } from './request-content.ts'
import { changingFiles } from './request-sources.ts'
import { propose, type Proposed } from './request-writes.ts'
import { prepareReviewed } from './stale-requests.ts'
import { implausibleJobWarnings } from './implausible-changes.ts'
import { plainSecrets, withWarnings } from './warnings.ts'
import { startOf, type WritesContext } from './writes-context.ts'

const TITLE_LENGTH_MAX = 200

/** Changes a prepared apply before it is submitted. */
export type AmendApply = (preparation: Preparation, prepared: PreparedApply) => PreparedApply

/** Submits the job, or else the request. Either record also withdraws the earlier requests. */
export async function applyOrRequest(
  context: WritesContext,
  apply: PipelineApply,
  submit: (amend: AmendApply) => Promise<JobView>,
): Promise<{ readonly job: JobView } | { readonly request: RequestView }> {
  const { leader } = context
  const { submission, documents } = apply
  const { caller } = submission
  const amend: AmendApply = (preparation, prepared) => {
    const body = directDeclaration(preparation, prepared)
    // The fold would audit this as a denial.
    if (body === undefined) throw new KonorError('KONOR_REQUEST_NEEDED', 'this change needs a change request')
    const earlier = earlierRequests(preparation, apply)
    return {
      ...prepared,
      input: inputOf(caller, 'declare', {
        ...body,
        ...(earlier.length > 0 && withdrawalsOf(earlier, apply)),
      }),
    }
  }
  const redelivery = await withBlobs(leader, one => continuedRedelivery(one, apply), caller.principal)
  try {
    if (redelivery === undefined && !wasRequested(leader.view, submission))
      return { job: await submit(amend) }
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_REQUEST_NEEDED') && !wasRequested(leader.view, submission)) throw thrown
  }
  let prepared: PreparedApply | undefined
  let isDirect = false
  const request = await propose(context, caller, preparation => {
    const current = continuedRedelivery(preparation, apply) ?? apply
    prepared = prepareApply(preparation, current.submission, documents)
    refuseEndOfLaterMitigations(preparation, submission, startOf(context, caller), prepared)
    isDirect = directDeclaration(preparation, prepared) !== undefined
    if (!isDirect) return proposalFor(leader.registry, preparation, current, prepared)
    throw new KonorError('KONOR_ENGINE_VERSION_MOVED', 'this change no longer needs a change request')
  }).catch((thrown: unknown) => {
    if (!isDirect) throw thrown
  })
  // A publication came between the two attempts.
  if (request === undefined) return { job: await submit(amend) }
  return {
    request: withWarnings(request, [
      ...(prepared ? continuingJobWarnings(leader.view, declarationOf(prepared.input).job) : []),
      ...(prepared ? await implausibleJobWarnings(leader.view, caller.principal, prepared)(leader) : []),
      ...(await editWarnings(leader, caller.principal, prepared?.from?.merges)),
      ...(prepared?.from?.warnings ?? []),
      ...(await plainSecrets(prepared?.from?.declared.filter(one => one.kind === 'ConfigSet') ?? [])),
    ]),
  }
}

/** Whether an earlier call with this idempotency key created a request. */
function wasRequested(view: StateView, { caller }: JobRequest): boolean {
  const idempotency = idempotencyOf(caller)
  const receipt = idempotency && receiptOf(view, caller.principal, idempotency.key)
  return receipt ? 'request' in contextOf(receipt).answer : false
}

/** Returns the step that submits the apply for review, or that keeps an equal request. */
export function proposalFor(
  registry: Registry,
  preparation: Preparation,
  apply: PipelineApply,
  prepared: PreparedApply,
): Proposed {
  const { view } = preparation
  const { id, caller, options } = apply.submission
  const body = declarationOf(prepared.input)
  const obstacle = requestObstacle(view, registry.foldHooks, apply.sources, body)
  if (obstacle) throw obstacle
  const refusal = findMap(registry.foldHooks, hook => hook.admit?.(view, caller.principal, body))
  if (refusal) throw new KonorError(refusal.code, refusal.message, { details: refusal.details ?? {} })
  if (options.urgent === true || options.supersede === true || options.onFailure === 'rollback-all')
    throw new KonorError(
      'KONOR_ENGINE_NOT_POSSIBLE',
      'these files need a change request, which cannot store --urgent, --supersede or --on-failure. Apply them without that flag. A publisher can add --urgent to konor request publish',
    )
  if (options.ignoreRequests === true)
    throw new KonorError(
      'KONOR_ENGINE_NOT_POSSIBLE',
      'these files need a change request, which cannot store --ignore-requests. Apply them without that flag. If requests then stop the change, a publisher can run konor rollout retry GROUP --ignore-requests',
    )
  const { sources, documents } = changingFiles(apply, prepared.from?.settled)
  const read = readerWith(registry, sources, () => documents)
  const { message = '' } = caller
  const labels = digestOf(
    Object.fromEntries(
      apply.documents.flatMap(one => (one.kind === 'ConfigSet' ? [[one.path, one.labels]] : [])),
    ),
  )
  const earlier = earlierRequests(preparation, apply)
  const replaced = replacedRequests(preparation, earlier, prepared)
  const pipeline = {
    message: withReplacedTitles(message, replaced),
    labels,
    contains: apply.documents.map(addressOfDocument),
    replaced,
  }
  const content: RequestContent = { changes: [], sources, ...optionsOf(options), pipeline }
  const [last] = earlier
  // A later commit may change an adopted key again before any publication. That must not look like a kept edit.
  const merges = (body.manifests ?? []).flatMap(({ path }) => prepared.from?.merges?.get(path) ?? [])
  const adopted = recordChanges(
    view,
    merges.flatMap(one => adoptedRecord(preparation, one)),
  )
  if (
    last &&
    earlier.length === 1 &&
    isEqual(preparation, last, prepared, labels) &&
    hasSameEntries(preparation, read, last, apply.documents)
  ) {
    const isStale = (): boolean =>
      isKonorError(
        orRefusal(() => prepareReviewed(preparation, read, last, draftRequest(UNRESTRICTED))),
        'KONOR_REQUEST_STALE',
      )
    // Without a digest, this step leaves the request unchanged.
    if (isInState(last, 'rejected') || (isSubmitted(last) && !isStale()))
      return { step: 'moved', id: contextOf(last).id, ...adopted.field, blobs: adopted.blobs }
  }
  const draft = compileDraft(preparation, read, caller, content)
  if (draft.wording.plan === null)
    throw new KonorError('KONOR_ENGINE_INVALID', 'these files do not make a valid change request', {
      errors: [...draft.wording.problems],
    })
  const title = Array.from(message.split('\n', 1)[0] ?? '')
    .slice(0, TITLE_LENGTH_MAX)
    .join('')
  const blobs = [...(draft.blobs ?? []), ...adopted.blobs]
  return { step: 'create', id, title, ...draft, ...withdrawalsOf(earlier, apply), ...adopted.field, blobs }
}
