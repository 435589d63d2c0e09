import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { RequestContext } from '../../../../actors/request/statechart.ts'
import { requestAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { isPath } from '../../../../actors/domain/names.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import type {
  DraftOptions,
  MergeOptions,
  RequestContent,
  RequestStep,
} from '../../../core/contract/writes.ts'
import {
  requestProgressSchema,
  type RequestView,
  sealing,
  sealNew,
  startVersion,
  whoSchema,
} from '../../../core/contract/request-views.ts'
import {
  anyValue,
  array,
  boolean,
  closed,
  digest,
  integer,
  mapOf,
  nullable,
  ref,
  text,
  anyOf,
  type Infer,
} from '../../../core/manifest/json-schema.ts'
import { ifSpec } from '../../../core/contract/document-views.ts'
import { pathSchema } from '../../../core/manifest/schemas.ts'
import type { ApiContext } from '../api-context.ts'
import { viewDenied } from '../../../core/governance/reader.ts'
import { setRouteDefaults } from '../route-defaults.ts'
import { MANIFEST_BODY_BYTES_MAX } from '../../../core/contract/rest-terms.ts'
import { mergeOptionsOf } from '../merge-options.ts'
import { callerOf, callerForSecondWrite } from '../authenticate.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { shownRequest, shownRequestDiff } from '../guard-reads.ts'
import { atQuery, readerOf, readsAt } from '../consistency.ts'
import { pageOf } from '../schemas/components.ts'
import {
  allowJumpQuery,
  forceChangeQuery,
  keepEditsQuery,
  pageQuery,
  query,
  urgentQuery,
  addRoute,
} from '../schemas/route-schema.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { invalidRequest } from '../error-handler.ts'
import { previewResponse } from '../respond-with-job.ts'

const tag = 'requests'
const params = { id: text() }
const reason = { ...text(), maxLength: 1_000 }
const review = { ...digest, description: 'fail unless the request still has this `review`' }
const ifVersion = { ...integer, description: 'fail unless the ConfigSet is still at this version' }
const emergency = {
  ...boolean,
  description: "lets an admin's break-glass draft exceed the limit of open requests",
}
/** Maximum paths that one request may edit by key. */
const CHANGES_MAX = 100
/** A change request accepts manifests as large as an apply does. */
const bodyLimit = MANIFEST_BODY_BYTES_MAX

const fields = {
  title: { ...text(), maxLength: 200 },
  changes: {
    ...array(
      closed(
        { path: pathSchema },
        { set: mapOf(anyValue), remove: array(text()), from: startVersion, ifVersion, ...sealing, sealNew },
      ),
    ),
    maxItems: CHANGES_MAX,
  },
  documents: anyOf(text('manifests as YAML'), array({ type: 'object' })),
  submit: { ...boolean, description: 'also submit it. Invalid content is then refused, and leaves no draft' },
}
const body = closed({}, fields)
const contentQuery = query({ ...keepEditsQuery, ...allowJumpQuery, ...forceChangeQuery })

/** Routes for change requests: drafts, reviews, approvals and publishing. */
export function requestRoutes(app: FastifyInstance, context: ApiContext): void {
  setRouteDefaults(app, { holdsValues: true })
  const { control } = context
  addRoute(app, 'POST', '/api/v1/requests', {
    access: 'command',
    tag,
    summary: 'Create a change request. With `submit`, also submit it for review',
    query: contentQuery,
    body: closed({}, { ...fields, ifSpec, emergency }),
    answers: { 201: ref('Request') },
    bodyLimit,
    async handler(request, reply) {
      const caller = callerOf(request)
      const condition = request.body.ifSpec && { ifSpec: request.body.ifSpec }
      const made = await control.createRequest(
        {
          ...contentWithOptions(request, request.body.ifSpec),
          ...draftOptionsOf(request.body),
          ...condition,
          ...(request.body.emergency && { isEmergency: true }),
        },
        caller,
      )
      return respondWithRequest(
        reply,
        made,
        request.body.submit === true ? await submitDraft(control, made.id, caller) : made,
      )
    },
  })

  readRoutes(app, context)

  addRoute(app, 'PUT', '/api/v1/requests/:id', {
    access: 'command',
    tag,
    summary: 'Replace the content of a change request. This clears its approvals',
    params,
    query: contentQuery,
    body: closed({}, { ...fields, review }),
    answers: { 200: ref('Request') },
    bodyLimit,
    async handler(request) {
      const { id } = request.params
      const caller = callerOf(request)
      const edit = { ...contentWithOptions(request), ...draftOptionsOf(request.body) }
      const found = await control.editRequest(id, { ...edit, review: request.body.review }, caller)
      return request.body.submit === true && found.state === 'draft'
        ? control.stepRequest(id, 'submit', {}, callerForSecondWrite(caller))
        : found
    },
  })

  for (const [step, summary] of Object.entries(STEPS))
    addRoute(app, 'POST', `/api/v1/requests/:id/${step}`, {
      access: 'filtered-command',
      tag,
      summary,
      params,
      body: stepBody,
      answers: { 200: ref('Request') },
      async handler(request) {
        const { id } = request.params
        const taken = await context.control.stepRequest(
          id,
          step as RequestStep,
          request.body ?? {},
          callerOf(request),
        )
        return shownRequest(readerOf(context, request), taken)
      },
    })

  publishRoute(app, context)
  previewRoute(app, context)
}

function previewRoute(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'POST', '/api/v1/requests/preview', {
    access: 'filtered-command',
    tag,
    summary: 'Show what a change request with this content would change, without creating it',
    query: contentQuery,
    body: closed({}, { changes: fields.changes, documents: fields.documents }),
    answers: { 200: ref('Preview') },
    config: { isPreview: true },
    bodyLimit,
    async handler(request) {
      const diff = await context.control.previewRequest(contentWithOptions(request), callerOf(request))
      return previewResponse(context, request, diff)
    },
  })
}

/** Submits a draft that the same API call created. */
export function submitDraft(
  control: ApiContext['control'],
  id: string,
  caller: Caller,
): Promise<RequestView> {
  return control.stepRequest(id, 'submit', {}, callerForSecondWrite(caller)).catch((thrown: unknown) => {
    throw savedAsDraftError(thrown, id)
  })
}

/** Responds with the current state of a new request, and the warnings from its creation. */
export function respondWithRequest(
  reply: FastifyReply,
  { id, warnings }: RequestView,
  current: RequestView,
): FastifyReply {
  const answer = warnings === undefined ? current : { ...current, warnings }
  return reply.status(201).header('Location', `/api/v1/requests/${id}`).send(answer)
}

function readRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const answers = { 200: ref('Request') }
  addRoute(app, 'GET', '/api/v1/requests', {
    access: 'filtered',
    tag,
    summary:
      'List your own change requests and those for resources that you may edit or publish, newest first',
    query: pageQuery({ ...atQuery, state: text('filter by state') }),
    answers: { 200: pageOf('Request') },
    async handler(request, reply) {
      const { state, ...page } = request.query
      const reader = readerOf(context, request)
      const keep = ({ id }: RequestContext): boolean => !reader.mentionsHidden(requestAddress(id))
      const filter = { ...(state === undefined ? {} : { state }), keep }
      const reads = await readsAt(context, request, reply)
      const found = await reads.requests(pageRequest('requests', page), filter)
      const items = found.items.map(one => withBlockers(context, request, shownRequest(reader, one)))
      return withOpaqueCursor('requests', { ...found, items })
    },
  })

  addRoute(app, 'GET', '/api/v1/requests/:id', {
    access: 'filtered',
    tag,
    summary: 'Get a change request',
    params,
    query: query(atQuery),
    answers,
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      return withBlockers(
        context,
        request,
        await readVisibleRequest(context, request, request.params.id, reads),
      )
    },
  })

  addRoute(app, 'GET', '/api/v1/requests/:id/progress', {
    access: 'filtered',
    tag,
    summary:
      'Get the state of a change request, and its job or successor. Readers of all its paths may call this',
    params,
    answers: { 200: requestProgressSchema },
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      const found = await reads.request(request.params.id)
      const { id, state, job, successor, affects = [] } = found
      const [reader, changed] = [readerOf(context, request), Object.keys(found.base)]
      // A document that does not exist yet hides nothing, so the Namespaces that approve it decide.
      const subjects = changed.some(isPath) ? changed : [...changed, ...affects]
      const readsAll = subjects.some(isPath) && !reader.mentionsHidden(subjects)
      const isHidden = reader.mentionsHidden(requestAddress(id))
      if (!readsAll && isHidden) throw viewDenied(`request ${id}`)
      // The reason of a stale request can be a compile error, which may quote its content.
      const why = isHidden && state === 'stale' ? undefined : found.reason
      return {
        id,
        state,
        ...(why && { reason: why }),
        ...(job && { job }),
        ...(successor && { successor }),
      }
    },
  })

  addRoute(app, 'GET', '/api/v1/requests/:id/diff', {
    access: 'filtered',
    tag,
    summary: 'Show what publishing the change request would change now',
    params,
    query: query({ review }),
    answers: { 200: ref('Diff') },
    config: { answeredBy: 'leader' },
    async handler(request) {
      await readVisibleRequest(context, request, request.params.id)
      const found = await control.requestDiff(
        request.params.id,
        callerOf(request).principal,
        request.query.review,
      )
      return shownRequestDiff(control, readerOf(context, request), found)
    },
  })
}

const stepBody = nullable(
  closed({}, { reason, review, digest: { ...digest, description: 'the digest of the reviewed plan' } }),
)

const STEPS: Readonly<Record<RequestStep, string>> = {
  submit: 'Submit a change request for review. Central recompiles a stale request',
  approve: 'Approve the plan of a change request. Authors cannot approve it',
  reject: 'Reject a change request, with a reason',
  withdraw: 'Withdraw a change request',
}

function publishRoute(app: FastifyInstance, context: ApiContext): void {
  const breakGlass = {
    ...reason,
    pattern: String.raw`\S`,
    description: "an admin's reason for skipping approvals",
  }

  addRoute(app, 'POST', '/api/v1/requests/:id/publish', {
    access: 'filtered-command',
    tag,
    summary: 'Publish an approved change request as a job',
    query: query({ ...urgentQuery, ...forceChangeQuery }),
    params,
    body: nullable(closed({}, { reason, review, breakGlass })),
    answers: { 200: ref('Request') },
    async handler(request) {
      // Authorize first, because rejecting a premature publish would reveal the state of a hidden request.
      await readVisibleRequest(context, request, request.params.id)
      const { urgent = false, force = false } = request.query
      const options = { ...request.body, urgent, force }
      return context.control.publishRequest(request.params.id, options, callerOf(request))
    },
  })
}

export function whoAmIRoute(app: FastifyInstance, { control }: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/whoami', {
    access: 'filtered-command',
    tag: 'keys',
    summary: "Get the caller's identity and permissions",
    query: query({
      about: text(
        'an address: `group/NAME`, `node/NAME`, `key/NAME`, `configset/PATH`, `deployment/PATH`, or `plan/PATH` for the approval of a plan',
      ),
    }),
    answers: { 200: whoSchema },
    async handler(request) {
      const caller = callerOf(request)
      const { about } = request.query
      const reader = readerOf({ control }, request)
      // A denial would name the paths of the group or node.
      const isHidden = about !== undefined && /^(group|node)\//.test(about) && !reader.mayList(about)
      const unless = isHidden ? viewDenied(about).message : about && control.blocker(caller.principal, about)
      return { ...control.whoAmI(caller), ...(unless ? { unless } : {}) }
    },
  })
}

/** Only manifests merge, so changes of single keys get no default. */
function contentWithOptions(
  request: FastifyRequest<{ Body: Infer<typeof body>; Querystring: MergeOptions }>,
  specDigest?: string,
): RequestContent {
  const content = { ...contentOf(request.body), ...request.query }
  return content.sources.length === 0 ? content : { ...content, ...mergeOptionsOf(request, specDigest) }
}

function draftOptionsOf({ title, changes = [], submit }: Infer<typeof body>): DraftOptions {
  const versions = changes.flatMap(one => (one.ifVersion === undefined ? [] : [[one.path, one.ifVersion]]))
  return {
    ...(title === undefined ? {} : { title }),
    ifVersions: Object.fromEntries(versions),
    mustBeValid: submit === true,
  }
}

function contentOf({ changes = [], documents = [] }: Infer<typeof body>): RequestContent {
  const texts = typeof documents === 'string' ? [documents] : documents.map(one => JSON.stringify(one))
  if (changes.length + texts.length === 0) throw invalidRequest('expected `changes` or `documents`')
  const twice = changes.find(({ path }, index) => changes.findIndex(one => one.path === path) !== index)
  if (twice !== undefined) throw invalidRequest(`duplicate path ${twice.path}: specify one change per path`)
  return {
    changes: changes.map(change => {
      const { path, set = {}, remove = [], ifVersion: _, ...more } = change
      return { path, set, remove, ...more }
    }),
    sources: texts.map((manifest, index) => ({ file: `request-${index + 1}.yaml`, text: manifest })),
  }
}

/** Adds the caller's blockers, so that the UI can show in advance what central would deny. */
export function withBlockers(
  { control }: ApiContext,
  request: FastifyRequest,
  found: RequestView,
): RequestView {
  const unless = control.stepBlockers(callerOf(request).principal, found.id)
  return Object.keys(unless).length === 0 ? found : { ...found, unless }
}

async function readVisibleRequest(
  context: ApiContext,
  request: FastifyRequest,
  id: string,
  reads: Pick<StateReads, 'request'> = context.control,
): Promise<RequestView> {
  const found = await reads.request(id)
  const reader = readerOf(context, request)
  if (reader.mentionsHidden(requestAddress(id)))
    throw new KonorError(
      'KONOR_ENGINE_DENIED',
      `permission denied: to view request ${id}, you must be able to edit its resources or publish one of them`,
    )
  return shownRequest(reader, found)
}

/**
 * A request that fails to submit remains a draft. Point its author to it, so that they fix it instead of creating
 * another.
 */
function savedAsDraftError(thrown: unknown, id: string): unknown {
  if (!isKonorError(thrown)) return thrown
  const { code, message, details, errors } = thrown
  const withDraftHint = `${message}. The request was saved as a draft: konor request show ${id}`
  return new KonorError(code, withDraftHint, { details, errors, cause: thrown })
}
