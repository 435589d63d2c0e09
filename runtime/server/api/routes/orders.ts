import type { FastifyInstance } from 'fastify'
import { deploymentDocument } from '../../../core/manifest/documents-in.ts'
import {
  anyValue,
  array,
  boolean,
  closed,
  mapOf,
  oneOf,
  ref,
  text,
  integer,
  type Infer,
} from '../../../core/manifest/json-schema.ts'
import type { ManifestSource } from '../../../core/manifest/manifest-document.ts'
import { respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { jobResponses, nameParam, addRoute } from '../schemas/route-schema.ts'
import { MANIFEST_BODY_BYTES_MAX } from '../../../core/contract/rest-terms.ts'
import type { OrderOptions } from '../../../core/contract/writes.ts'
import { dryRunSchema } from '../../../core/contract/diff-views.ts'
import { decodeState, engineStateRoutes, stateField } from './engine-states.ts'
import { dryRunResponse } from './manifests.ts'

/** Maximum deployments per validation. */
export const VALIDATED_MAX = 1_000
const REPLACED_MAX = 32

type OrderBody = Parameters<typeof deploymentDocument>[0]

const required = { path: text('the deployment path'), uses: text('the name of an offer in the catalog') }
const optional = {
  version: { ...integer, minimum: 1, description: 'the offer version to pin' },
  with: {
    ...mapOf(anyValue),
    description: 'the input values. Reference another deployment\'s output with { "$output": "PATH#NAME" }',
  },
  for: array(text('a group whose processes receive the outputs')),
  share: array(text('a team whose deployments may reference the outputs')),
  prefix: text('a prefix for every output name'),
  upgrade: oneOf('first', 'never'),
  labels: mapOf(text()),
}
const order = closed(required, optional)
const orderWithOptions = closed(required, {
  ...optional,
  replace: {
    ...array({ ...text('a resource to destroy and recreate'), minLength: 1, maxLength: 512 }),
    minItems: 1,
    maxItems: REPLACED_MAX,
  },
  forceConflicts: { ...boolean, description: 'take over fields that another Kubernetes field manager owns' },
  adopt: {
    ...text('the name of an existing Helm release'),
    pattern: '^[a-z0-9]([a-z0-9.-]{0,51}[a-z0-9])?$',
  },
  state: stateField,
  urgent: { ...boolean, description: 'deliver the outputs as an urgent change. Requires a change message' },
})

function deployRoutes(app: FastifyInstance, context: ApiContext): void {
  const common = { access: 'command', tag: 'deployments', body: orderWithOptions } as const
  const bodyLimit = MANIFEST_BODY_BYTES_MAX
  const summary = 'Create or update a deployment'
  addRoute(app, 'POST', '/api/v1/deploy', {
    ...common,
    summary,
    answers: jobResponses,
    config: { holdsValues: true },
    bodyLimit,
    handler: async (request, reply) =>
      respondWithJob(
        context,
        request,
        reply,
        await context.control.apply(...applyOf(request.body), callerOf(request)),
      ),
  })

  addRoute(app, 'POST', '/api/v1/deploy/preview', {
    ...common,
    summary: 'Preview the plan for a deployment without changing anything',
    answers: { 200: dryRunSchema },
    config: { isPreview: true },
    bodyLimit,
    handler: request => dryRunResponse(context, request, ...applyOf(request.body)),
  })
}

function applyOf({ replace, forceConflicts, adopt, state, urgent, ...body }: Infer<typeof orderWithOptions>) {
  const options: OrderOptions = {
    ...(replace && { replace }),
    ...(forceConflicts === true && { forceConflicts }),
    ...(adopt !== undefined && { adopt }),
    ...(state !== undefined && { state: decodeState(state) }),
    ...(urgent === true && { urgent }),
  }
  return [[sourceOf(body, 'request')], { order: options }] as const
}

/**
 * Accepts deployments as plain JSON, for portals. Each becomes a Deployment document and is processed like any
 * manifest.
 */
export function orderRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const tag = 'deployments'
  deployRoutes(app, context)
  engineStateRoutes(app, context)
  const validation = {
    body: closed({ deployments: { ...array(order), minItems: 1, maxItems: VALIDATED_MAX } }),
    answers: { 200: ref('Validation') },
  }
  const sourcesOf = ({ deployments }: Infer<typeof validation.body>) =>
    deployments.map((one, at) => sourceOf(one, `deployments/${at}`))
  addRoute(app, 'POST', '/api/v1/validate-dependencies', {
    access: 'command',
    tag,
    summary: 'Validate deployments without changing anything',
    ...validation,
    config: { isPreview: true },
    handler: async request => control.validateOrders(sourcesOf(request.body), callerOf(request)),
  })
  const forTeam = 'Validate deployments as a member of this team, without changing anything'
  addRoute(app, 'POST', '/api/v1/teams/:name/validate', {
    access: 'command',
    tag: 'teams',
    summary: forTeam,
    params: nameParam,
    ...validation,
    config: { isPreview: true },
    handler: async request =>
      control.validateOrders(sourcesOf(request.body), callerOf(request), request.params.name),
  })
}

function sourceOf(body: OrderBody, file: string): ManifestSource {
  return { file, text: JSON.stringify(deploymentDocument(body)) }
}
