import type { FastifyInstance, FastifyRequest } from 'fastify'
import {
  array,
  boolean,
  closed,
  digest,
  mapOf,
  oneOf,
  ref,
  text,
} from '../../../core/manifest/json-schema.ts'
import { respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { readerOf } from '../consistency.ts'
import { requireFullAccess, shownDiff, shownPlan } from '../guard-reads.ts'
import { mergeOptionsOf } from '../merge-options.ts'
import { acceptManifestBodies, type ManifestBody } from '../parse-request.ts'
import {
  allowJumpQuery,
  forceChangeQuery,
  jobResponses,
  keepEditsQuery,
  query,
  supersedeQuery,
  ignoreRequestsQuery,
  urgentQuery,
  addRoute,
} from '../schemas/route-schema.ts'
import type { ApplyOptions, Confirmations, MergeOptions } from '../../../core/contract/writes.ts'
import { dryRunSchema } from '../../../core/contract/diff-views.ts'
import { ifSpec } from '../../../core/contract/document-views.ts'
import { fleetDiffSchema } from '../../../core/contract/fleet-views.ts'
import { fileModeSchema } from '../../../core/manifest/schema-parts.ts'
import { respondWithRequest } from './requests.ts'
import { isPath } from '../../../../actors/domain/names.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { withoutHiddenGroups } from '../../../core/governance/hidden-groups.ts'
import { sendProblem } from '../error-handler.ts'

interface ManifestQuery extends MergeOptions, Confirmations {
  readonly prune?: string
  readonly forcePrune?: boolean
}

/** The shape that the body parsers produce from manifests in any accepted media type. */
const body = closed({
  sources: array(
    closed(
      { file: text(), text: text() },
      {
        offers: {
          ...mapOf(mapOf(text())),
          description: 'base64 file contents, by offer name and path relative to the manifest',
        },
        modes: {
          ...mapOf(mapOf(fileModeSchema)),
          description: 'file modes, by offer name and path relative to the manifest',
        },
      },
    ),
  ),
})
const tag = 'manifests'

const manifestQuery = {
  prune: text('also delete the ConfigSets at or below this path that the manifests do not declare'),
  forcePrune: { ...boolean, description: 'prune even if more than half of these ConfigSets are deleted' },
  ...keepEditsQuery,
  ...allowJumpQuery,
  ...forceChangeQuery,
}

function manifestOptions(
  request: FastifyRequest<{ Querystring: ManifestQuery }>,
  specDigest?: string,
): Pick<ApplyOptions, 'prune'> & Confirmations & MergeOptions {
  const { prune: prefix, forcePrune = false, allowJump, force } = request.query
  const merge = {
    ...mergeOptionsOf(request, specDigest),
    ...(allowJump && { allowJump }),
    ...(force && { force }),
  }
  if (prefix === undefined) return merge
  if (prefix === '/' || isPath(prefix.replace(/\/$/, '')))
    return { ...merge, prune: { prefix, isForced: forcePrune } }
  throw new KonorError('KONOR_API_INVALID_REQUEST', 'prune: expected a path prefix, such as /teams/shop')
}

/** Routes for `apply`, `plan` and `diff`, which accept manifests as YAML or JSON. */
export function manifestRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  acceptManifestBodies(app)
  addRoute(app, 'POST', '/api/v1/apply', {
    access: 'command',
    tag,
    summary: 'Apply manifests atomically. With `dryRun`, only report the result',
    query: query({
      dryRun: boolean,
      plan: digest,
      ifSpec,
      onFailure: oneOf('keep', 'rollback-all'),
      ...supersedeQuery,
      ...manifestQuery,
      ...urgentQuery,
      ...ignoreRequestsQuery,
      request: {
        ...boolean,
        description:
          "if the manifests need approval, respond with 201 and a submitted change request. Replaces the caller's earlier such requests",
      },
    }),
    body,
    answers: { ...jobResponses, 200: { anyOf: [ref('Job'), dryRunSchema] }, 201: ref('Request') },
    config: { takesManifests: true, holdsValues: true },
    async handler(request, reply) {
      const { dryRun, plan: planDigest, onFailure, supersede, urgent, ignoreRequests } = request.query
      const { sources } = request.body
      const caller = callerOf(request)
      const options = {
        ...(planDigest === undefined ? {} : { planDigest }),
        ...(request.query.ifSpec && { ifSpec: request.query.ifSpec }),
        ...(onFailure === undefined ? {} : { onFailure }),
        ...(supersede === undefined ? {} : { supersede }),
        ...(urgent === undefined ? {} : { urgent }),
        ...(ignoreRequests === true && { ignoreRequests }),
        ...manifestOptions(request, request.query.ifSpec),
        ...(request.query.request === true && { request: true }),
      }
      if (dryRun === true) return dryRunResponse(context, request, sources, options)
      const made = options.request
        ? await control.applyOrRequest(sources, options, caller)
        : { job: await control.apply(sources, options, caller) }
      return 'job' in made
        ? respondWithJob(context, request, reply, made.job)
        : respondWithRequest(reply, made.request, made.request)
    },
  })

  addRoute(app, 'GET', '/api/v1/fleet/diff', {
    access: 'filtered',
    tag,
    summary: 'Preview a takeover: compare the revisions on the nodes with restored or copied data',
    answers: { 200: fleetDiffSchema },
    config: { answeredBy: 'leader' },
    async handler(request) {
      // Node bundles do not record the source path of a value, so they cannot be filtered per reader.
      requireFullAccess(readerOf(context, request), 'the configuration of all nodes')
      return context.control.fleetDiff()
    },
  })

  addRoute(app, 'POST', '/api/v1/policies/check', {
    access: 'command',
    tag: 'policies',
    summary: 'Check policies, and return the shortest counterexample for a violated guarantee',
    body,
    answers: { 200: ref('PolicyVerdict') },
    config: { takesManifests: true, isPreview: true },
    handler: async request => control.checkPolicies(request.body.sources, callerOf(request)),
  })

  previewRoutes(app, context)
}

export async function dryRunResponse(
  context: ApiContext,
  request: FastifyRequest,
  sources: ManifestBody['sources'],
  options: ApplyOptions,
): Promise<object> {
  const { control } = context
  const { plan, diff } = await control.dryRun(sources, options, callerOf(request))
  const reader = readerOf(context, request)
  return { dryRun: true, plan: shownPlan(control, reader, plan), diff: shownDiff(control, reader, diff) }
}

function previewRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const common = {
    access: 'filtered-command',
    tag,
    query: query(manifestQuery),
    body,
    config: { takesManifests: true, isPreview: true },
  } as const
  const preview = (request: FastifyRequest<{ Body: ManifestBody; Querystring: ManifestQuery }>) =>
    control.preview(request.body.sources, callerOf(request), manifestOptions(request))

  addRoute(app, 'POST', '/api/v1/plan', {
    ...common,
    summary: 'Compile manifests into a plan, and return it with its digest',
    answers: { 200: ref('Plan') },
    async handler(request) {
      const { plan, obstacle } = await preview(request)
      // Released pipelines rely on both results: a read-only key gets the plan, and a key that can write fails.
      if (obstacle && callerOf(request).scopes.includes('admin')) throw obstacle
      return shownPlan(control, readerOf(context, request), plan)
    },
  })

  addRoute(app, 'POST', '/api/v1/diff', {
    ...common,
    summary: 'Show what manifests would change. If no change request can hold them, the error has the `diff`',
    answers: { 200: ref('Diff') },
    async handler(request, reply) {
      const { diff, obstacle } = await preview(request)
      const reader = readerOf(context, request)
      if (obstacle === undefined) return shownDiff(control, reader, diff)
      // The status stays an error, because pipelines block a merge with it.
      const error = withoutHiddenGroups(obstacle, () => reader)
      try {
        return sendProblem(error, request, reply, { diff: shownDiff(control, reader, diff) })
      } catch (thrown) {
        // A caller who may not view the diff still needs the way out.
        throw isKonorError(thrown, 'KONOR_ENGINE_DENIED') ? obstacle : thrown
      }
    },
  })
}
