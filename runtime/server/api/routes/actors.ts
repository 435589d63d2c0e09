import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { historyRequest, pageRequest, withOpaqueCursor } from '../cursor.ts'
import { requireActorAccess } from '../guard-reads.ts'
import { atQuery, historyAtQuery, readerOf, readsAt, disconnectSignal } from '../consistency.ts'
import { pageOf } from '../schemas/components.ts'
import { pageQuery, query, addRoute } from '../schemas/route-schema.ts'
import { ref, text } from '../../../core/manifest/json-schema.ts'

const tag = 'actors'
const params = { address: text('an actor address, such as `job/01J…`. Slashes do not need to be encoded') }

export function actorRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  addRoute(app, 'GET', '/api/v1/actors', {
    access: 'filtered',
    tag,
    summary: 'List actors, sorted by address',
    query: pageQuery({
      ...atQuery,
      kind: text('filter by kind, such as `job`'),
      state: text('filter by state, as shown in the list'),
    }),
    answers: { 200: pageOf('Actor') },
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      return withOpaqueCursor('actors', reads.actors(pageRequest('actors', request.query), request.query))
    },
  })

  addRoute(app, 'GET', '/api/v1/actors/:address', {
    access: 'filtered',
    tag,
    summary: 'Get an actor with its state and statechart, now or at a past record',
    params,
    query: query(atQuery),
    answers: { 200: ref('ActorDetail') },
    async handler(request, reply) {
      requireActorAccess(readerOf(context, request), request.params.address)
      return control.actor(request.params.address, request.query.at, disconnectSignal(context, reply))
    },
  })

  addRoute(app, 'GET', '/api/v1/actors/:address/events', {
    access: 'filtered',
    tag,
    summary: 'List the journal history of an actor, newest first. A short page can still have a next page',
    params,
    query: pageQuery(historyAtQuery),
    answers: { 200: pageOf('Event') },
    async handler(request) {
      const { address } = request.params
      requireActorAccess(readerOf(context, request), address)
      const list = `actors/${address}/events`
      return withOpaqueCursor(list, await control.actorEvents(address, historyRequest(list, request.query)))
    },
  })
}
