import type { FastifyInstance } from 'fastify'
import type { ActorFilter } from '../../control/reads.ts'
import type { ApiContext } from '../api-context.ts'
import { historyRequest, type PageQuery, pageRequest, sealPage } from '../cursor.ts'
import { demandActor } from '../guard-reads.ts'
import { atQuery, historyAtQuery, readerOf, readsAt, untilGone } from '../consistency.ts'
import { pageOf } from '../schemas/components.ts'
import { pageQuery, query, routeSchema } from '../schemas/route-schema.ts'
import { ref, text } from '../../manifest/json-schema.ts'

interface OfActor {
  readonly Params: { readonly address: string }
}

const tag = 'actors'
const params = { address: text('an actor address, as `job/01J…`; its slashes need no encoding') }

export function actorRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const listSchema = routeSchema({
    access: 'filtered',
    tag,
    summary: 'All actors, by address',
    query: pageQuery({
      ...atQuery,
      kind: text('only of this kind, as `job`'),
      state: text('only in this state, as the list shows it'),
    }),
    answers: { 200: pageOf('Actor') },
  })
  app.get<{ Querystring: PageQuery & ActorFilter }>(
    '/api/v1/actors',
    { schema: listSchema },
    async (request, reply) => {
      const { kind, state, ...page } = request.query
      const filter = { ...(kind === undefined ? {} : { kind }), ...(state === undefined ? {} : { state }) }
      const reads = await readsAt(context, request, reply)
      return sealPage('actors', reads.actors(pageRequest('actors', page), filter))
    },
  )

  const oneSchema = routeSchema({
    access: 'filtered',
    tag,
    summary: 'One actor with its state and its machine, now or after any record',
    params,
    query: query(atQuery),
    answers: { 200: ref('ActorDetail') },
  })
  app.get<OfActor & { Querystring: { readonly at?: number } }>(
    '/api/v1/actors/:address',
    { schema: oneSchema },
    async (request, reply) => {
      demandActor(readerOf(context, request), request.params.address)
      return control.actor(request.params.address, request.query.at, untilGone(context, reply))
    },
  )

  const eventsSchema = routeSchema({
    access: 'filtered',
    tag,
    summary: 'What the journal tells of one actor, newest first; a page may be short and still have a next',
    params,
    query: pageQuery(historyAtQuery),
    answers: { 200: pageOf('Event') },
  })
  app.get<OfActor & { Querystring: PageQuery & { readonly at?: number } }>(
    '/api/v1/actors/:address/events',
    { schema: eventsSchema },
    async request => {
      const { address } = request.params
      demandActor(readerOf(context, request), address)
      const list = `actors/${address}/events`
      return sealPage(list, await control.actorEvents(address, historyRequest(list, request.query)))
    },
  )
}
