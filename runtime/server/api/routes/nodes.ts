import type { FastifyInstance } from 'fastify'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { atQuery, readerOf, readsAt } from '../consistency.ts'
import { redactNode } from '../redact.ts'
import { pageOf } from '../schemas/components.ts'
import { nameParam, pageQuery, query, addRoute } from '../schemas/route-schema.ts'
import { LINK_TEXT_LENGTH_MAX } from '../../../../actors/domain/message-bounds.ts'
import { closed, ref, text } from '../../../core/manifest/json-schema.ts'

const tag = 'nodes'
const params = nameParam
const DRAIN_ACTIONS = [
  ['drain', 'Drain a node. It stays on its current revisions, and rollouts skip it'],
  ['undrain', 'End a drain. The node receives the committed revisions and takes part in rollouts again'],
] as const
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
  addRoute(app, 'GET', '/api/v1/nodes', {
    access: 'filtered',
    tag,
    summary: 'List nodes',
    query: pageQuery(atQuery),
    answers: { 200: pageOf('Node') },
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      return withOpaqueCursor('nodes', reads.nodes(pageRequest('nodes', request.query)))
    },
  })

  addRoute(app, 'GET', '/api/v1/nodes/:name', {
    access: 'filtered',
    tag,
    summary: 'Get a node',
    query: query(atQuery),
    params,
    answers: { 200: ref('Node') },
    handler: async (request, reply) => (await readsAt(context, request, reply)).node(request.params.name),
  })

  nodeWriteRoutes(app, context)
}

function nodeWriteRoutes(app: FastifyInstance, { control }: ApiContext): void {
  for (const [action, summary] of DRAIN_ACTIONS)
    addRoute(app, 'POST', `/api/v1/nodes/:name/${action}`, {
      access: 'filtered-command',
      tag,
      summary,
      params,
      answers: { 200: ref('Node') },
      handler: async request =>
        redactNode(
          readerOf({ control }, request),
          await control[`${action}Node`](request.params.name, callerOf(request)),
        ),
    })
  addRoute(app, 'POST', '/api/v1/nodes/:name/forget', {
    access: 'filtered-command',
    tag,
    summary: 'Stop waiting for a missing process until it runs on this node again',
    params,
    body: forgetBody,
    answers: { 200: ref('Node') },
    roleCheck(request) {
      const denied = control.blocker(callerOf(request).principal, nodeAddress(request.params.name))
      if (denied !== undefined) throw new KonorError('KONOR_ENGINE_DENIED', denied)
    },
    async handler(request) {
      const node = await control.forgetProcess(request.params.name, request.body, callerOf(request))
      return redactNode(readerOf({ control }, request), node)
    },
  })

  addRoute(app, 'DELETE', '/api/v1/groups/:name/lost-nodes', {
    access: 'command',
    tag,
    summary: 'End the alerts about the pods and containers of a group that will not be replaced',
    params,
    answers: { 204: null },
    async handler(request, reply) {
      await control.forgetLostNodes(request.params.name, callerOf(request))
      return reply.status(204).send()
    },
  })

  addRoute(app, 'DELETE', '/api/v1/nodes/:name', {
    access: 'command',
    tag,
    summary: 'Remove a node and its subscriptions',
    params,
    answers: { 204: null },
    async handler(request, reply) {
      await control.removeNode(request.params.name, callerOf(request))
      return reply.status(204).send()
    },
  })
}
