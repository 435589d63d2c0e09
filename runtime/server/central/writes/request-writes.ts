import { requestAddress } from '../../../../actors/domain/addresses.ts'
import { readerOf, viewDenied } from '../../../core/governance/reader.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { stepBlockers } from '../../../core/leader/prepare/checks/blockers.ts'
import { refuseUnexplainedUrgency } from '../../../core/leader/prepare/plan/immediate-jobs.ts'
import { refuseChangedSpec } from '../../../core/leader/prepare/versions/declared-spec.ts'
import { withCopiesSealed } from '../../../core/leader/prepare/versions/keys-to-seal.ts'
import { inputOf, uncheckedInput, declarationOf } from '../../../core/leader/input-of.ts'
import { type PreparedApply, documentsToDeclare } from '../../../core/leader/prepare/prepare-apply.ts'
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
  type WritesContext,
} from './writes-context.ts'
import { userOf } from '../../../core/governance/user.ts'
import { plainSecrets, withWarnings } from './warnings.ts'
import { withBlobs } from './preview.ts'
import {
  contentOf,
  optionsOf,
  requestNamed,
  compileDraft,
  draftRequest,
  orRefusal,
  prepareContent,
  readStored,
  UNRESTRICTED,
} from './request-content.ts'
import { parseAhead, type ReadSources } from './parse-ahead.ts'
import type { Preparation, Prepared, JobRequest } from '../../../core/leader/preparation.ts'
import { outdatedEvidenceWarnings } from './promotion-evidence.ts'
import type { JobView } from '../../../core/contract/job-views.ts'
import { editWarnings } from './edit-warnings.ts'
import { layerWarnings } from './layer-warnings.ts'
import { isSubmitted, submittedReview } from '../../../core/leader/prepare/review/reviewed-state.ts'
import { stateText } from '../reads/lookup.ts'
import { refuseChangedReview, refuseUnseenEdit } from '../../../core/leader/prepare/review/review-digest.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { parseDraft } from './request-sources.ts'
import { contentDiff, implausibleDraftWarnings } from './request-diff.ts'
import { invalidRequestError, refuseUnmetConditions } from './request-conditions.ts'
import { markStale, prepareReviewed, refuseRevertedLines } from './stale-requests.ts'

type RequestWrites = Pick<
  ControlWrites,
  'createRequest' | 'editRequest' | 'stepRequest' | 'publishRequest' | 'requestDiff' | 'previewRequest'
>

export type Proposed = RequestStepBody & Pick<Prepared, 'blobs'>

/** Writes for change requests. Each step recompiles the plan in the record that applies the step. */
export function requestWrites(context: WritesContext): RequestWrites {
  const { clock, random, reads } = context
  return {
    async createRequest({ title = '', ifSpec, isEmergency, ifVersions, mustBeValid, ...given }, caller) {
      const create = {
        step: 'create',
        id: newId(clock, random),
        title,
        ...(isEmergency && { isEmergency }),
      } as const
      const { content, read } = await parseDraft(context, given, caller.principal)
      const draft = await propose(context, caller, preparation => {
        if (ifSpec !== undefined)
          refuseChangedSpec(preparation.view, caller.principal, read(content.sources), ifSpec)
        const step = { ...create, ...compileDraft(preparation, read, caller, content) }
        refuseUnmetConditions(preparation, caller, step, { ifVersions, mustBeValid })
        return step
      })
      return withDraftWarnings(context, read, content, caller, draft)
    },
    async editRequest(id, { title, review, ifVersions, mustBeValid, ...given }, caller) {
      const { content, read } = await parseDraft(context, given, caller.principal)
      const edit = { step: 'edit', id, ...(title === undefined ? {} : { title }) } as const
      const draft = await propose(context, caller, preparation => {
        refuseEditOfPipeline(preparation, id, caller)
        const isLate = stateText(requestNamed(preparation, id)) !== 'draft'
        const step = {
          ...edit,
          ...(isLate && { isLate }),
          ...compileDraft(preparation, read, caller, content),
        }
        refuseUnmetConditions(preparation, caller, step, { review, ifVersions, mustBeValid })
        return step
      })
      return withDraftWarnings(context, read, content, caller, draft)
    },
    async stepRequest(id, step, { review, ...stepFields }, caller) {
      const isCompiled = step === 'submit' || step === 'approve'
      const read = await (isCompiled ? readStored(context, id) : parseAhead(context, []))
      const proposed = propose(context, caller, preparation => {
        const found = requestNamed(preparation, id)
        refuseChangedReview(contextOf(found), review)
        if (step === 'approve') refuseOutdatedApproval(preparation, read, found, caller)
        const mayApprove = (): boolean =>
          stepBlockers(preparation.view, caller.principal, id).approve === undefined
        if (step === 'approve' && review === undefined && mayApprove()) refuseUnseenEdit(contextOf(found))
        // The fold rejects a caller that may not submit the request. Do not reveal its problems here.
        const isDenied = stepBlockers(preparation.view, caller.principal, id).submit !== undefined
        if (step !== 'submit' || isDone(found) || isDenied) return { step, id, ...stepFields }
        refuseRevertedLines(preparation, found)
        const written = compileDraft(preparation, read, caller, contentOf(preparation, found))
        if (written.wording.plan === null)
          throw invalidRequestError(`request ${id}`, written.wording.problems)
        return { step, id, ...stepFields, ...written }
      })
      return proposed.catch(async (thrown: unknown) => {
        await markStale(context, caller, thrown)
        throw thrown
      })
    },
    async publishRequest(id, { reason: why, breakGlass, urgent = false, force, review }, caller) {
      const action = breakGlass === undefined ? 'request.publish' : 'request.break-glass'
      const submission = jobRequest(context, caller, action, { urgent, force })
      const read = await readStored(context, id)
      let prepared: PreparedApply | undefined
      let job: JobView
      try {
        job = await submitJob(context, submission, preparation => {
          refuseChangedReview(contextOf(requestNamed(preparation, id)), review)
          prepared = preparePublish(read, preparation, submission, {
            id,
            ...(why === undefined ? {} : { reason: why }),
            ...(breakGlass === undefined ? {} : { force: breakGlass, isBreakGlass: true }),
          })
          return prepared
        })
      } catch (thrown) {
        await markStale(context, caller, thrown)
        throw withNextStep(thrown, context.leader.view.get(requestAddress(id)))
      }
      return withWarnings(await reads.request(id), [
        ...(job.warnings ?? []),
        ...layerWarnings(prepared?.from, context.leader, caller.principal),
        ...(breakGlass !== undefined && !urgent && job.finishedAt === undefined ? [STILL_WAITS] : []),
      ])
    },
    requestDiff: (id, principal, review) => requestDiff(context, id, principal, review),
    previewRequest: (content, caller) => previewRequest(context, content, caller),
  }
}

/** Adds the next command to the refusal of a publication that lacks approvals. */
function withNextStep(thrown: unknown, request: ActorRecord<'proposal'> | undefined): unknown {
  if (request === undefined || !isKonorError(thrown)) return thrown
  const { code, message, details } = thrown
  const isUnapproved = code === 'KONOR_ENGINE_NOT_POSSIBLE' && 'request' in details
  if (!isUnapproved && !(code === 'KONOR_REQUEST_NEEDED' && 'found' in details)) return thrown
  return new KonorError(code, message, { details, help: nextStep(request), cause: thrown })
}

function nextStep(request: ActorRecord<'proposal'>): string {
  const { id } = contextOf(request)
  if (isDone(request)) return `The request is closed. See its outcome with \`konor request show ${id}\`.`
  return isSubmitted(request)
    ? `A publisher who is not an author runs \`konor request show ${id}\`, which prints the command to approve it.`
    : `Submit it for review with \`konor request submit ${id}\`.`
}

/** A pipeline that waits for an edited request would report success for values that are not in its files. */
function refuseEditOfPipeline(preparation: Preparation, id: string, { principal }: Caller): void {
  const found = preparation.view.get(requestAddress(id))
  if (found === undefined || contentOf(preparation, found).pipeline === undefined) return
  if (!readerOf(preparation.view, principal).mayList(found.address)) throw viewDenied(`request ${id}`)
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `request ${id} comes from konor apply --request: change its files, and apply them again`,
  )
}

const STILL_WAITS =
  'break-glass skips only the approvals, so this job still follows group order, soak times, windows and waves. To deliver a value at once, run konor config set PATH KEY=VALUE --urgent --break-glass --message TEXT'

async function requestDiff(
  context: WritesContext,
  id: string,
  principal: string,
  review?: Digest,
): Promise<DiffView> {
  const { leader } = context
  const read = await readStored(context, id)
  const { outdated, ...request } = await withBlobs(leader, preparation => {
    const found = requestNamed(preparation, id)
    refuseChangedReview(contextOf(found), review)
    const stored = contentOf(preparation, found)
    return {
      content: stored,
      review: submittedReview(preparation, found),
      outdated: outdatedEvidenceWarnings(preparation, stored),
      isOpen: !isDone(found),
    }
  })
  return withWarnings(await contentDiff(context, read, request, principal), outdated)
}

/** The fold authorizes the draft first, because a diff would confirm a guess about a sealed value. */
async function previewRequest(
  context: WritesContext,
  given: RequestContent,
  { principal, scopes }: Caller,
): Promise<DiffView> {
  const { leader, clock, random } = context
  const caller = { principal, scopes }
  const { content, read } = await parseDraft(context, given, principal)
  const create = { step: 'create', id: newId(clock, random), title: '' } as const
  // This call throws the denial.
  if (!scopes.includes('admin')) await leader.dryRun(() => ({ input: inputOf(caller, 'propose', create) }))
  const { problems, changes } = await leader.dryRun(preparation => {
    const { wording, blobs = [] } = compileDraft(preparation, read, caller, content)
    return {
      input: inputOf(caller, 'propose', { ...create, wording }),
      blobs,
      problems: wording.problems,
      changes: content.changes.map(change => withCopiesSealed(preparation, caller, change)),
    }
  })
  const request = { content: { ...content, changes }, isOpen: problems.length === 0 }
  const diff = await contentDiff(context, read, request, principal)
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
  const implausible = await implausibleDraftWarnings(leader, read, content, principal)
  const warned = withWarnings(await withSecretWarnings(draft), implausible)
  if (content.sources.length === 0 || draft.problems.length > 0) return warned
  const request = { ...draftRequest({ principal, scopes: [] }), options: optionsOf(content) }
  const merged = await withBlobs(
    leader,
    one => orRefusal(() => documentsToDeclare(one, request, read(content.sources), [])),
    principal,
  )
  return merged instanceof KonorError
    ? warned
    : withWarnings(warned, await editWarnings(leader, principal, merged.merges))
}

const IN_MANIFESTS =
  'the manifests appear to contain a plaintext secret. To seal it, use konor request create PATH KEY=VALUE --seal'

/** Drafts are stored too, so warn about plaintext secrets when they are written. */
async function withSecretWarnings(draft: RequestView): Promise<RequestView> {
  const keys = await plainSecrets(draft.changes.map(({ path, set }) => ({ path, entries: set })))
  const held = isLikelySecret('documents', draft.documents) ? [IN_MANIFESTS] : []
  return keys.length + held.length === 0 ? draft : { ...draft, warnings: [...keys, ...held] }
}

/** Rejects the approval of a request that can no longer be published as it was submitted. */
function refuseOutdatedApproval(
  preparation: Preparation,
  read: ReadSources,
  found: ActorRecord<'proposal'>,
  { principal }: Caller,
): void {
  const { id } = contextOf(found)
  // The fold reports any other blocker.
  if (!isSubmitted(found) || stepBlockers(preparation.view, principal, id).approve !== undefined) return
  prepareReviewed(preparation, read, found, draftRequest(UNRESTRICTED))
}

export async function propose(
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
  const publication = { ...submission, author: context.authors[0] }
  const prepared = isForced
    ? prepareContent(preparation, read, contentOf(preparation, found), {
        ...publication,
        review: submittedReview(preparation, found),
      })
    : prepareReviewed(preparation, read, found, publication)
  const body = declarationOf(prepared.input)
  // In this record the approvals cover the plan. If the job waits for a lock, it is recompiled like any other.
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
