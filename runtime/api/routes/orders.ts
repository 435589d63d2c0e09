import type { FastifyInstance } from 'fastify'
import { deploymentDocument } from '../../manifest/documents-in.ts'
import { anyValue, array, closed, mapOf, oneOf, ref, text } from '../../manifest/json-schema.ts'
import type { ManifestSource } from '../../manifest/manifest-document.ts'
import { answerJob } from '../answer-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { jobAnswers, nameParam, routeSchema } from '../schemas/route-schema.ts'

/** Orders that one validation takes. */
export const VALIDATED_MAX = 1_000

type OrderBody = Parameters<typeof deploymentDocument>[0]

interface Orders {
  readonly Body: { readonly deployments: readonly OrderBody[] }
}

const order = closed(
  { path: text('of the deployment'), uses: text('an offer of the catalog') },
  {
    version: { type: 'integer', minimum: 1, description: 'pins this version of the offer' },
    with: { ...mapOf(anyValue), description: `what is chosen; a value may be { "$output": "PATH#NAME" }` },
    for: array(text('a group whose processes get what it gives out')),
    share: array(text('a team whose deployments may refer to it')),
    prefix: text('stands before the name of each output'),
    upgrade: oneOf('first', 'never'),
    labels: mapOf(text()),
  },
)

/** Orders as plain JSON, for portals. Each becomes a Deployment document, and goes the way of every manifest. */
export function orderRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const tag = 'deployments'
  const summary = 'Order an offer at a path, or change that order'
  app.post<{ Body: OrderBody }>(
    '/api/v1/deploy',
    {
      config: { holdsValues: true },
      schema: routeSchema({ access: 'command', tag, summary, body: order, answers: jobAnswers }),
    },
    async (request, reply) =>
      answerJob(
        context,
        request,
        reply,
        await control.apply([sourceOf(request.body, 'request')], {}, callerOf(request)),
      ),
  )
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
