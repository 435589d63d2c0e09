import type { FastifyInstance } from 'fastify'
import { deploymentDocument } from '../../manifest/documents-in.ts'
import { anyValue, array, boolean, closed, mapOf, oneOf, ref, text } from '../../manifest/json-schema.ts'
import type { ManifestSource } from '../../manifest/manifest-document.ts'
import { answerJob } from '../answer-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { jobAnswers, nameParam, routeSchema } from '../schemas/route-schema.ts'
import type { OrderFlags } from '../../../actors/vocabulary/engine-plan.ts'
import { MANIFEST_BODY_BYTES_MAX } from '../../control/rest-terms.ts'
import type { OrderOptions } from '../../control/writes.ts'
import { decodeState, engineStateRoutes, stateField } from './engine-states.ts'
import { answerDryRun, dryRunSchema } from './manifests.ts'

/** Orders that one validation takes. */
export const VALIDATED_MAX = 1_000
const REPLACED_MAX = 32

type OrderBody = Parameters<typeof deploymentDocument>[0]

interface Orders {
  readonly Body: { readonly deployments: readonly OrderBody[] }
}

const required = { path: text('of the deployment'), uses: text('an offer of the catalog') }
const optional = {
  version: { type: 'integer', minimum: 1, description: 'pins this version of the offer' },
  with: { ...mapOf(anyValue), description: `what is chosen; a value may be { "$output": "PATH#NAME" }` },
  for: array(text('a group whose processes get what it gives out')),
  share: array(text('a team whose deployments may refer to it')),
  prefix: text('stands before the name of each output'),
  upgrade: oneOf('first', 'never'),
  labels: mapOf(text()),
}
const order = closed(required, optional)
const orderWithOptions = closed(required, {
  ...optional,
  replace: {
    ...array({ ...text('a resource to destroy and create again'), minLength: 1, maxLength: 512 }),
    minItems: 1,
    maxItems: REPLACED_MAX,
  },
  forceConflicts: { ...boolean, description: 'take over fields that another Kubernetes field manager owns' },
  adopt: {
    ...text('the name of an existing Helm release'),
    pattern: '^[a-z0-9]([a-z0-9.-]{0,51}[a-z0-9])?$',
  },
  state: stateField,
})

interface Deploy {
  readonly Body: OrderBody &
    Pick<OrderFlags, 'replace' | 'adopt'> & { readonly forceConflicts?: boolean; readonly state?: string }
}

function deployRoutes(app: FastifyInstance, context: ApiContext): void {
  const common = { access: 'command', tag: 'deployments', body: orderWithOptions } as const
  const bodyLimit = MANIFEST_BODY_BYTES_MAX
  const summary = 'Order an offer at a path, or change that order'
  app.post<Deploy>(
    '/api/v1/deploy',
    {
      config: { holdsValues: true },
      schema: routeSchema({ ...common, summary, answers: jobAnswers }),
      bodyLimit,
    },
    async (request, reply) =>
      answerJob(
        context,
        request,
        reply,
        await context.control.apply(...applyOf(request.body), callerOf(request)),
      ),
  )
  const preview = routeSchema({
    ...common,
    summary: 'Show the plan of an order; nothing is changed',
    answers: { 200: dryRunSchema },
  })
  app.post<Deploy>(
    '/api/v1/deploy/preview',
    { config: { isPreview: true }, schema: preview, bodyLimit },
    request => answerDryRun(context, request, ...applyOf(request.body)),
  )
}

function applyOf({ replace, forceConflicts, adopt, state, ...body }: Deploy['Body']) {
  const options: OrderOptions = {
    ...(replace && { replace }),
    ...(forceConflicts === true && { forceConflicts }),
    ...(adopt !== undefined && { adopt }),
    ...(state !== undefined && { state: decodeState(state) }),
  }
  return [[sourceOf(body, 'request')], { order: options }] as const
}

/** Orders as plain JSON, for portals. Each becomes a Deployment document, and goes the way of every manifest. */
export function orderRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const tag = 'deployments'
  deployRoutes(app, context)
  engineStateRoutes(app, context)
  const validation = {
    body: closed({ deployments: { ...array(order), minItems: 1, maxItems: VALIDATED_MAX } }),
    answers: { 200: ref('Validation') },
  }
  const sourcesOf = ({ deployments }: Orders['Body']) =>
    deployments.map((one, at) => sourceOf(one, `deployments/${at}`))
  app.post<Orders>(
    '/api/v1/validate-dependencies',
    {
      config: { isPreview: true },
      schema: routeSchema({
        access: 'command',
        tag,
        summary: 'All that would refuse these orders; nothing is changed',
        ...validation,
      }),
    },
    async request => control.validateOrders(sourcesOf(request.body), callerOf(request)),
  )
  const forTeam = 'All that would refuse these orders of a member of this team; nothing is changed'
  app.post<Orders & { Params: { readonly name: string } }>(
    '/api/v1/teams/:name/validate',
    {
      config: { isPreview: true },
      schema: routeSchema({
        access: 'command',
        tag: 'teams',
        summary: forTeam,
        params: nameParam,
        ...validation,
      }),
    },
    async request => control.validateOrders(sourcesOf(request.body), callerOf(request), request.params.name),
  )
}

function sourceOf(body: OrderBody, file: string): ManifestSource {
  return { file, text: JSON.stringify(deploymentDocument(body)) }
}
