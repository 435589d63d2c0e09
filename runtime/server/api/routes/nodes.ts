import type { FastifyInstance } from 'fastify'
import { nodeAddress } from '../../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { type PageQuery, pageRequest, sealPage } from '../cursor.ts'
import { atQuery, readerOf, readsAt } from '../consistency.ts'
import { redactNode } from '../redact.ts'
import { pageOf } from '../schemas/components.ts'
import { nameParam, pageQuery, query, routeSchema } from '../schemas/route-schema.ts'
import { LINK_TEXT_LENGTH_MAX } from '../../../network/links/message-bounds.ts'
import { closed, ref, text } from '../../../core/manifest/json-schema.ts'

interface ByName {
  readonly Params: { readonly name: string }
}

const tag = 'nodes'
const params = nameParam
const forgetBody = closed(
  { process: { ...text('the name of the process'), minLength: 1, maxLength: LINK_TEXT_LENGTH_MAX } },
  {
    group: {
      ...text('required if the process is missing from several groups'),
      minLength: 1,
      maxLength: LINK_TEXT_LENGTH_MAX,
    },
  },
)

export function nodeRoutes(app: FastifyInstance, context: ApiContext): void {
  app.get<{ Querystring: PageQuery }>(
    '/api/v1/nodes',
    {
      schema: routeSchema({
        access: 'filtered',
        tag,
        summary: 'List nodes',
        query: pageQuery(atQuery),
        answers: { 200: pageOf('Node') },
      }),
    },
    async (request, reply) => {
      const reads = await readsAt(context, request, reply)
      return sealPage('nodes', reads.nodes(pageRequest('nodes', request.query)))
    },
  )

  app.get<ByName>(
    '/api/v1/nodes/:name',
    {
      schema: routeSchema({
        access: 'filtered',
        tag,
        summary: 'Get a node',
        query: query(atQuery),
        params,
        answers: { 200: ref('Node') },
      }),
    },
    async (request, reply) => (await readsAt(context, request, reply)).node(request.params.name),
  )

  nodeWriteRoutes(app, context)
  nodeRemovalRoutes(app, context)
}

function nodeWriteRoutes(app: FastifyInstance, { control }: ApiContext): void {
  app.post<ByName>(
    '/api/v1/nodes/:name/drain',
    {
      schema: routeSchema({
        access: 'filtered-command',
        tag,
        summary: 'Drain a node. It stays on its current revisions, and rollouts skip it',
        params,
        answers: { 200: ref('Node') },
      }),
    },
    async request =>
      redactNode(
        readerOf({ control }, request),
        await control.drainNode(request.params.name, callerOf(request)),
      ),
  )

  app.post<ByName>(
    '/api/v1/nodes/:name/undrain',
    {
      schema: routeSchema({
        access: 'filtered-command',
        tag,
        summary: 'End a drain. The node receives the committed revisions and takes part in rollouts again',
        params,
        answers: { 200: ref('Node') },
      }),
    },
    async request =>
      redactNode(
        readerOf({ control }, request),
        await control.undrainNode(request.params.name, callerOf(request)),
      ),
  )
}

function nodeRemovalRoutes(app: FastifyInstance, { control }: ApiContext): void {
  app.post<ByName & { Body: { process: string; group?: string } }>(
    '/api/v1/nodes/:name/forget',
    {
      attachValidation: true,
      schema: routeSchema({
        access: 'filtered-command',
        tag,
        summary: 'Stop waiting for a missing process until it runs on this node again',
        params,
        body: forgetBody,
        answers: { 200: ref('Node') },
      }),
    },
    async request => {
      const {
        params: { name },
        body,
        validationError,
      } = request
      const caller = callerOf(request)
      if (validationError !== undefined) {
        // Report a missing role before a validation error, as the other node routes do.
        const denied = control.blocker(caller.principal, nodeAddress(name))
        throw denied === undefined ? validationError : new KonorError('KONOR_ENGINE_DENIED', denied)
      }
      return redactNode(readerOf({ control }, request), await control.forgetProcess(name, body, caller))
    },
  )

  app.delete<ByName>(
    '/api/v1/nodes/:name',
    {
      schema: routeSchema({
        access: 'command',
        tag,
        summary: 'Remove a node and its subscriptions',
        params,
        answers: { 204: null },
      }),
    },
    async (request, reply) => {
      await control.removeNode(request.params.name, callerOf(request))
      return reply.status(204).send()
    },
  )
}
