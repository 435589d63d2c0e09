import type { DraftProblem } from '../../../../actors/request/statechart.ts'
import { requestAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { stepBlockers } from '../../../core/leader/prepare/checks/blockers.ts'
import { refuseUnexplainedUrgency } from '../../../core/leader/prepare/plan/immediate-jobs.ts'
import { refuseChangedSpec } from '../../../core/leader/prepare/versions/declared-spec.ts'
import { inputOf, uncheckedInput, declarationOf } from '../../../core/leader/input-of.ts'
import { pathRequestOf } from '../../../core/leader/prepare/versions/edited-set.ts'
import { type PreparedApply, prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import type { DeclareBody } from '../../../core/leader/commands/declare-body.ts'
import { type RequestStepBody, whyPublisherRefused } from '../../../core/leader/commands/requests.ts'
import type { DiffView } from '../../../core/contract/views.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import { type ActorRecord, contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import type { RequestContent, ControlWrites } from '../../../core/contract/writes.ts'
import {
  isRepeated,
  jobRequest,
  newId,
  storedIdempotencyOf,
  submitJob,
  submitPlain,
  type WritesContext,
} from './writes-context.ts'
import { userOf } from '../../../core/governance/user.ts'
import { plainSecrets, withPlainSecrets, withWarnings } from './warnings.ts'
import { previewDiff, withBlobs } from './preview.ts'
import {
  contentOf,
  documentsOf,
  draftJob,
  draftMerges,
  draftWarnings,
  optionsOf,
  refuseChangedRequestPlan,
  requestNamed,
  compileDraft,
} from './request-content.ts'
import { parseAhead, type ReadSources } from './parse-ahead.ts'
import type { Preparation, Prepared, JobRequest } from '../../../core/leader/preparation.ts'
import { outdatedEvidenceWarnings } from './promotion-evidence.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { JobView } from '../../../core/contract/job-views.ts'
import { editWarnings } from './edit-warnings.ts'

type RequestWrites = Pick<
  ControlWrites,
  'createRequest' | 'editRequest' | 'stepRequest' | 'publishRequest' | 'requestDiff' | 'previewRequest'
>

type Proposed = RequestStepBody & Pick<Prepared, 'blobs'>

/** Writes for change requests. Each step recompiles the plan in the record that applies the step. */
export function requestWrites(context: WritesContext): RequestWrites {
  const { clock, random, reads } = context
  return {
    async createRequest({ title = '', ifSpec, ...content }, caller) {
      const create = { step: 'create', id: newId(clock, random), title } as const
      const read = await parseAhead(context, content.sources)
      const draft = await propose(context, caller, preparation => {
        if (ifSpec !== undefined)
          refuseChangedSpec(preparation.view, caller.principal, read(content.sources), ifSpec)
        return { ...create, ...compileDraft(preparation, read, caller, content) }
      })
      return withDraftWarnings(context, read, content, caller, draft)
    },
    async editRequest(id, { title, ...content }, caller) {
      const read = await parseAhead(context, content.sources)
      const edit = { step: 'edit', id, ...(title === undefined ? {} : { title }) } as const
      const draft = await propose(context, caller, preparation => ({
        ...edit,
        ...compileDraft(preparation, read, caller, content),
      }))
      return withDraftWarnings(context, read, content, caller, draft)
    },
    async stepRequest(id, step, stepFields, caller) {
      const isCompiled = step === 'submit' || step === 'approve'
      const read = await (isCompiled ? readStored(context, id) : parseAhead(context, []))
      const proposed = propose(context, caller, preparation => {
        const found = requestNamed(preparation, id)
        if (step === 'approve') refuseOutdatedApproval(preparation, read, found, caller)
        // The fold rejects a caller that may not submit the request. Do not reveal its problems here.
        const isDenied = stepBlockers(preparation.view, caller.principal, id).submit !== undefined
        if (step !== 'submit' || isDone(found) || isDenied) return { step, id, ...stepFields }
        const written = compileDraft(preparation, read, caller, contentOf(preparation, found))
        if (written.wording.plan === null) throw invalidRequestError(id, written.wording.problems)
        return { step, id, ...stepFields, ...written }
      })
      return proposed.catch(async (thrown: unknown) => {
        await markStale(context, caller, thrown)
        throw thrown
      })
    },
    async publishRequest(id, { reason: why, breakGlass: force, urgent = false }, caller) {
      const action = force === undefined ? 'request.publish' : 'request.break-glass'
      const submission = jobRequest(context, caller, action, { urgent })
      const read = await readStored(context, id)
      let prepared: PreparedApply | undefined
      let job: JobView
      try {
        job = await submitJob(context, submission, preparation => {
          prepared = preparePublish(read, preparation, submission, {
            id,
            ...(why === undefined ? {} : { reason: why }),
            ...(force === undefined ? {} : { force }),
          })
          return prepared
        })
      } catch (thrown) {
        await markStale(context, caller, thrown)
        throw thrown
      }
      return withWarnings(await reads.request(id), [
        ...(job.warnings ?? []),
        ...(prepared?.from?.warnings ?? []),
      ])
    },
    requestDiff: (id, principal) => requestDiff(context, id, principal),
    previewRequest: (content, caller) => previewRequest(context, content, caller),
  }
}

async function requestDiff(context: WritesContext, id: string, principal: string): Promise<DiffView> {
  const { leader } = context
  const read = await readStored(context, id)
  const { content, outdated, isOpen } = await withBlobs(leader, preparation => {
    const found = requestNamed(preparation, id)
    const stored = contentOf(preparation, found)
    return {
      content: stored,
      outdated: outdatedEvidenceWarnings(preparation, stored),
      isOpen: !isDone(found),
    }
  })
  return withWarnings(await contentDiff(context, read, content, principal, isOpen), outdated)
}

async function contentDiff(
  { leader }: WritesContext,
  read: ReadSources,
  content: RequestContent,
  principal: string,
  isOpen: boolean,
): Promise<DiffView> {
  const documents = await withBlobs(leader, preparation => documentsOf(preparation, read, content))
  const merged = await withBlobs(
    leader,
    preparation => ({
      merges: draftMerges(preparation, principal, documents, content),
      // Only the job's own plan leaves out a kept edit that was rolled back.
      compiled:
        content.keepEdits === true
          ? draftJob(preparation, principal, documents, content)?.compiled
          : undefined,
    }),
    principal,
  )
  const diff = await withPlainSecrets(await previewDiff(leader, documents, principal, merged))
  if (!isOpen) return diff
  const warnings = await withBlobs(
    leader,
    preparation => draftWarnings(preparation, principal, documents, content),
    principal,
  )
  return withWarnings(
    diff,
    warnings.filter(one => diff.warnings?.includes(one) !== true),
  )
}

/** The fold authorizes the draft first, because a diff would confirm a guess about a sealed value. */
async function previewRequest(
  context: WritesContext,
  content: RequestContent,
  { principal, scopes }: Caller,
): Promise<DiffView> {
  const { leader, clock, random } = context
  const caller = { principal, scopes }
  const read = await parseAhead(context, content.sources)
  const create = { step: 'create', id: newId(clock, random), title: '' } as const
  // This call throws the denial.
  if (!scopes.includes('admin')) await leader.dryRun(() => ({ input: inputOf(caller, 'propose', create) }))
  const { problems } = await leader.dryRun(preparation => {
    const { wording, blobs = [] } = compileDraft(preparation, read, caller, content)
    return { input: inputOf(caller, 'propose', { ...create, wording }), blobs, problems: wording.problems }
  })
  const diff = await contentDiff(context, read, content, principal, problems.length === 0)
  return withWarnings(
    diff,
    problems.map(({ pointer = '', message }) => `${pointer} ${message}`.trim()),
  )
}

async function withDraftWarnings(
  { leader }: WritesContext,
  read: ReadSources,
  content: RequestContent,
  { principal }: Caller,
  draft: RequestView,
): Promise<RequestView> {
  const warned = await withSecretWarnings(draft)
  if (content.sources.length === 0 || draft.problems.length > 0) return warned
  const merges = await withBlobs(leader, one => draftMerges(one, principal, read(content.sources), content))
  return withWarnings(warned, await editWarnings(leader, principal, merges))
}

const IN_MANIFESTS =
  'the manifests appear to contain a plaintext secret. To seal it, use konor request create PATH KEY=VALUE --seal'

/** Drafts are stored too, so warn about plaintext secrets when they are written. */
async function withSecretWarnings(draft: RequestView): Promise<RequestView> {
  const keys = await plainSecrets(draft.changes.map(({ path, set }) => ({ path, entries: set })))
  const held = isLikelySecret('documents', draft.documents) ? [IN_MANIFESTS] : []
  return keys.length + held.length === 0 ? draft : { ...draft, warnings: [...keys, ...held] }
}

/** Rejects the approval of a request that can no longer be published because one of its groups changed. */
function refuseOutdatedApproval(
  preparation: Preparation,
  read: ReadSources,
  found: ActorRecord<'proposal'>,
  { principal }: Caller,
): void {
  const { id } = contextOf(found)
  const isReviewed = isInState(found, 'pending-review') || isInState(found, 'approved')
  // The fold reports any other blocker.
  if (!isReviewed || stepBlockers(preparation.view, principal, id).approve !== undefined) return
  compileOrStale(found, SINCE_SUBMITTED, () => refuseChangedRequestPlan(preparation, read, found))
}

const SINCE_SUBMITTED = 'its plan has changed since it was submitted'
const SINCE_APPROVED = 'its plan has changed since it was approved'

/** Compiles a submitted or approved request. The request is stale if its plan has changed or no longer compiles. */
function compileOrStale<Result>(
  request: ActorRecord<'proposal'>,
  moved: string,
  compile: () => Result,
): Result {
  try {
    return compile()
  } catch (thrown) {
    if (!(thrown instanceof KonorError)) throw thrown
    const { id, plan } = contextOf(request)
    const reason = thrown.code === 'KONOR_ENGINE_PLAN_MOVED' ? moved : thrown.message
    const details = { request: id, plan, reason }
    const message = `request ${id} is stale: ${reason}`
    throw new KonorError('KONOR_REQUEST_STALE', message, { details, cause: thrown })
  }
}

/** Records that a request is stale, so that it can be submitted again. */
async function markStale(context: WritesContext, caller: Caller, thrown: unknown): Promise<void> {
  if (!isKonorError(thrown, 'KONOR_REQUEST_STALE')) return
  const {
    request: id,
    plan: digest,
    reason,
  } = thrown.details as { request: string; plan: Digest; reason: string }
  // Omits the caller's idempotency key, which belongs to the step that the caller requested.
  await submitPlain(context, caller, 'propose', { step: 'moved', id, digest, reason, idempotency: null })
}

/** Parses the manifests of a stored request. Errors are reported later, during preparation. */
async function readStored(context: WritesContext, id: string): Promise<ReadSources> {
  const found = context.leader.view.get(requestAddress(id))
  if (found === undefined) return parseAhead(context, [])
  const { sources } = await withBlobs(context.leader, preparation => contentOf(preparation, found))
  const wasAccepted = contextOf(found).plan !== null
  return parseAhead(
    context,
    sources.map(source => ({ ...source, wasAccepted })),
  )
}

async function propose(
  { leader, reads }: WritesContext,
  caller: Caller,
  prepare: (preparation: Preparation) => Proposed,
): Promise<RequestView> {
  // The fold rejects a read-only caller without reading the body. Skipping preparation avoids storing an orphaned
  // blob.
  const isDenied = !caller.scopes.includes('admin')
  const { body } = await leader.submit(preparation => {
    const idempotency = storedIdempotencyOf(preparation.view, caller)
    // The fold responds to a retry from its idempotency record.
    const isPlain = isDenied || isRepeated(preparation, caller)
    const { blobs = [], ...proposed }: Proposed = isPlain ? { step: 'create', id: '' } : prepare(preparation)
    return { input: inputOf(caller, 'propose', { ...proposed, idempotency }), blobs }
  })
  return reads.request((body as { readonly request: string }).request)
}

/** Prepares an ordinary job that references its request. The fold checks approvals and roles again. */
function preparePublish(
  read: ReadSources,
  preparation: Preparation,
  submission: JobRequest,
  request: NonNullable<DeclareBody['request']>,
): PreparedApply {
  const found = requestNamed(preparation, request.id)
  const isForced = request.force !== undefined
  const { principal } = submission.caller
  const context = contextOf(found)
  const needed = isForced ? 'admin' : 'publisher'
  const isDenied = whyPublisherRefused(preparation.view, userOf(preparation.view, principal), context, needed)
  // The fold reports the blocker.
  if (isDenied || isDone(found) || !(isForced || isInState(found, 'approved')))
    return {
      input: uncheckedInput(submission.caller, 'declare', {
        ...NOTHING,
        job: { id: submission.id },
        request,
      }),
    }
  refuseUnexplainedUrgency(submission)
  const { plan } = context
  const options = { ...submission.options, ...(!isForced && plan !== null && { planDigest: plan }) }
  const compile = (): PreparedApply => {
    const content = contentOf(preparation, found)
    const documents = documentsOf(preparation, read, content)
    return prepareApply(
      preparation,
      {
        ...submission,
        options: { ...options, ...optionsOf(content) },
        ...(content.evidence && { promotedFrom: content.evidence.from }),
      },
      documents,
      content.changes.map(pathRequestOf),
    )
  }
  const prepared = isForced ? compile() : compileOrStale(found, SINCE_APPROVED, compile)
  const body = declarationOf(prepared.input)
  // In this record the plan matches the approved one. If the job waits for a lock, it is recompiled like any other.
  const job = { ...body.job, planDigest: null }
  return { ...prepared, input: inputOf(submission.caller, 'declare', { ...body, job, request }) }
}

const NOTHING = {
  sets: [],
  groups: [],
  policies: [],
  retry: [],
  idempotency: null,
  action: 'request.publish',
}

function invalidRequestError(id: string, problems: readonly DraftProblem[]): KonorError {
  const [first] = problems
  const where = first?.pointer === undefined ? '' : `${first.pointer} `
  const message = `request ${id} cannot be published: ${where}${first?.message ?? 'it changes nothing'}`
  return new KonorError('KONOR_ENGINE_INVALID', message, { errors: [...problems] })
}
