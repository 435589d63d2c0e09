import type { DraftProblem } from '../../../../actors/request/chart.ts'
import { requestAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isKonorError, KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { stepHindrances } from '../../../core/leader/hindrances.ts'
import type { Preparation, Prepared } from '../../../core/leader/leader.ts'
import { inputOf } from '../../../core/leader/input-of.ts'
import { wishOf } from '../../../core/leader/edited-set.ts'
import { type JobRequest, prepareApply } from '../../../core/leader/prepare-apply.ts'
import type { DeclareBody } from '../../../core/leader/commands/declare-body.ts'
import { type RequestStepBody, whyNotPublishAs } from '../../../core/leader/commands/requests.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import { type ActorRecord, contextOf, isDone, isIn } from '../../../core/kernel/actor-record.ts'
import { looksSecret } from '../../../core/manifest/looks-secret.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import {
  isRepeated,
  jobRequest,
  newId,
  rememberedAs,
  submitJob,
  submitPlain,
  type WritesContext,
} from './writes-context.ts'
import { personOf } from '../../../core/governance/person.ts'
import { plainSecrets, withPlainSecrets } from './warnings.ts'
import { previewDiff, withBlobs } from './preview.ts'
import { contentOf, documentsOf, refuseMovedRequest, requestNamed, wordingOf } from './request-content.ts'
import { readAhead, type ReadSources } from './read-ahead.ts'

type RequestWrites = Pick<
  ControlWrites,
  'createRequest' | 'editRequest' | 'stepRequest' | 'publishRequest' | 'requestDiff'
>

type Proposed = RequestStepBody & Pick<Prepared, 'blobs'>

/** Changes that others have to agree to. Each step compiles the plan anew, in the record that takes it. */
export function requestWrites(context: WritesContext): RequestWrites {
  const { leader, clock, random, reads } = context
  return {
    async createRequest({ title = '', ...content }, caller) {
      const born = { step: 'create', id: newId(clock, random), title } as const
      const read = await readAhead(context, content.sources)
      return warnedDraft(
        await propose(context, caller, preparation => ({
          ...born,
          ...wordingOf(preparation, read, caller, content),
        })),
      )
    },
    async editRequest(id, { title, ...content }, caller) {
      const read = await readAhead(context, content.sources)
      const edit = { step: 'edit', id, ...(title === undefined ? {} : { title }) } as const
      return warnedDraft(
        await propose(context, caller, preparation => ({
          ...edit,
          ...wordingOf(preparation, read, caller, content),
        })),
      )
    },
    async stepRequest(id, step, said, caller) {
      const isCompiled = step === 'submit' || step === 'approve'
      const read = await (isCompiled ? readStored(context, id) : readAhead(context, []))
      const proposed = propose(context, caller, preparation => {
        const found = requestNamed(preparation, id)
        if (step === 'approve') refuseMoved(preparation, read, found, caller)
        // The fold refuses a caller that may not submit the request: nothing tells them here what is wrong with it.
        const isDenied = stepHindrances(preparation.view, caller.principal, id).submit !== undefined
        if (step !== 'submit' || isDone(found) || isDenied) return { step, id, ...said }
        const written = wordingOf(preparation, read, caller, contentOf(preparation, found))
        if (written.wording.plan === null) throw flawed(id, written.wording.problems)
        return { step, id, ...said, ...written }
      })
      return proposed.catch(async (thrown: unknown) => {
        await noteStale(context, caller, thrown)
        throw thrown
      })
    },
    async publishRequest(id, { reason: why, breakGlass: force }, caller) {
      const action = force === undefined ? 'request.publish' : 'request.break-glass'
      const asked = jobRequest(context, caller, action)
      const read = await readStored(context, id)
      try {
        await submitJob(context, asked, preparation =>
          preparePublish(read, preparation, asked, {
            id,
            ...(why === undefined ? {} : { reason: why }),
            ...(force === undefined ? {} : { force }),
          }),
        )
      } catch (thrown) {
        await noteStale(context, caller, thrown)
        throw thrown
      }
      return reads.request(id)
    },
    async requestDiff(id) {
      const read = await readStored(context, id)
      const documents = await withBlobs(leader, preparation =>
        documentsOf(preparation, read, contentOf(preparation, requestNamed(preparation, id))),
      )
      return withPlainSecrets(await previewDiff(leader, documents))
    },
  }
}

const IN_MANIFESTS =
  'the manifests appear to contain a plaintext secret. To seal it, use konor request create PATH KEY=VALUE --seal'

/** Drafts are kept as well, so what they leave in plain is told where they are written. */
async function warnedDraft(draft: RequestView): Promise<RequestView> {
  const keys = await plainSecrets(draft.changes.map(({ path, set }) => ({ path, entries: set })))
  const held = looksSecret('documents', draft.documents) ? [IN_MANIFESTS] : []
  return keys.length + held.length === 0 ? draft : { ...draft, warnings: [...keys, ...held] }
}

/** Refuses to approve a request that cannot be published, since another change of one of its groups came first. */
function refuseMoved(
  preparation: Preparation,
  read: ReadSources,
  found: ActorRecord<'proposal'>,
  { principal }: Caller,
): void {
  const { id } = contextOf(found)
  const isReviewed = isIn(found, 'pending-review') || isIn(found, 'approved')
  // The fold says what else is in the way.
  if (!isReviewed || stepHindrances(preparation.view, principal, id).approve !== undefined) return
  asAgreed(found, SINCE_SUBMITTED, () => refuseMovedRequest(preparation, read, found))
}

const SINCE_SUBMITTED = 'its plan has changed since it was submitted'
const SINCE_APPROVED = 'its plan has changed since it was approved'

/** Compiles what was submitted or approved. A request that gives another plan since then, or none, is stale. */
function asAgreed<Result>(request: ActorRecord<'proposal'>, moved: string, compile: () => Result): Result {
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

/** Makes a request stale that was found to be so: then it can be submitted again. */
async function noteStale(context: WritesContext, caller: Caller, thrown: unknown): Promise<void> {
  if (!isKonorError(thrown, 'KONOR_REQUEST_STALE')) return
  const { request: id, plan: digest, reason } = thrown.details
  // With the idempotency key of the caller it would be taken for the step that they asked for.
  await submitPlain(context, caller, 'propose', { step: 'moved', id, digest, reason, idempotency: null })
}

/** The manifests of a request that is there; what does not fit it is said where it is prepared. */
async function readStored(context: WritesContext, id: string): Promise<ReadSources> {
  const found = context.leader.view.get(requestAddress(id))
  if (found === undefined) return readAhead(context, [])
  const { sources } = await withBlobs(context.leader, preparation => contentOf(preparation, found))
  return readAhead(context, sources)
}

async function propose(
  { leader, reads }: WritesContext,
  caller: Caller,
  prepare: (preparation: Preparation) => Proposed,
): Promise<RequestView> {
  // The fold refuses a caller that may write nothing before it looks at the body, so none is made: no blob stays
  // behind.
  const isDenied = !caller.scopes.includes('admin')
  const { body } = await leader.submit(preparation => {
    const idempotency = rememberedAs(preparation.view, caller)
    // The fold answers a repeated one from what it remembers.
    const isPlain = isDenied || isRepeated(preparation, caller)
    const { blobs = [], ...proposed } = isPlain ? { step: 'create', id: '' } : prepare(preparation)
    return { input: inputOf(caller, 'propose', { ...proposed, idempotency }), blobs }
  })
  return reads.request((body as { readonly request: string }).request)
}

/** A job like any other that names its request; the fold looks at approvals and roles once more. */
function preparePublish(
  read: ReadSources,
  preparation: Preparation,
  asked: JobRequest,
  request: NonNullable<DeclareBody['request']>,
): Prepared {
  const found = requestNamed(preparation, request.id)
  const isForced = request.force !== undefined
  const { principal } = asked.caller
  const context = contextOf(found)
  const needed = isForced ? 'admin' : 'publisher'
  const isDenied = whyNotPublishAs(preparation.view, personOf(preparation.view, principal), context, needed)
  // The fold says what is in the way.
  if (isDenied || isDone(found) || !(isForced || isIn(found, 'approved')))
    return { input: inputOf(asked.caller, 'declare', { ...NOTHING, job: { id: asked.id }, request }) }
  const { plan } = context
  const options = isForced || plan === null ? {} : { planDigest: plan }
  const compile = (): Prepared => {
    const content = contentOf(preparation, found)
    const documents = documentsOf(preparation, read, content)
    return prepareApply(preparation, { ...asked, options }, documents, content.changes.map(wishOf))
  }
  const prepared = isForced ? compile() : asAgreed(found, SINCE_APPROVED, compile)
  const body = prepared.input.body as unknown as DeclareBody
  // In this record the plan is the one that was agreed. Should it wait for a lock, it is compiled anew as any other.
  const job = { ...body.job, planDigest: null }
  return { ...prepared, input: inputOf(asked.caller, 'declare', { ...body, job, request }) }
}

const NOTHING = {
  sets: [],
  groups: [],
  policies: [],
  retry: [],
  idempotency: null,
  action: 'request.publish',
}

function flawed(id: string, problems: readonly DraftProblem[]): KonorError {
  const [first] = problems
  const where = first?.pointer === undefined ? '' : `${first.pointer} `
  const message = `request ${id} cannot be published: ${where}${first?.message ?? 'it changes nothing'}`
  return new KonorError('KONOR_ENGINE_INVALID', message, { errors: [...problems] })
}
