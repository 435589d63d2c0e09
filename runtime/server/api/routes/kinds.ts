import type { FastifyInstance } from 'fastify'
import type { Kind, KindRoutes } from '../../../core/kinds/kind.ts'
import { ref } from '../../../core/manifest/json-schema.ts'
import { respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { readInSteps } from '../read-in-steps.ts'
import { requiredVersion } from '../representations.ts'
import { atQuery, pausableReads, readsAt } from '../consistency.ts'
import { pageOf } from '../schemas/components.ts'
import { forceQuery, jobResponses, nameParam, pageQuery, query, addRoute } from '../schemas/route-schema.ts'

const STEP_ITEMS = 50

/** Declares list, get and `DELETE` routes for every kind without custom routes. */
export function kindRoutes(app: FastifyInstance, context: ApiContext): void {
  for (const kind of context.kinds) if (kind.routes !== undefined) routesOf(app, context, kind, kind.routes)
}

function routesOf(
  app: FastifyInstance,
  context: ApiContext,
  { kind, singular, plural: tag, actions = [] }: Kind,
  { list, one, summaries }: KindRoutes<unknown>,
): void {
  const { control } = context
  const params = nameParam
  const url = `/api/v1/${tag}`
  addRoute(app, 'GET', url, {
    access: 'filtered',
    tag,
    summary: summaries.list,
    query: pageQuery(atQuery),
    answers: { 200: pageOf(kind) },
    async handler(request, reply) {
      const { reads, pause } = await pausableReads(context, request, reply)
      const pace = { stepItems: STEP_ITEMS, pause }
      const page = await readInSteps(pageRequest(tag, request.query), pace, step => list(reads, step))
      return withOpaqueCursor(tag, page)
    },
  })

  addRoute(app, 'GET', `${url}/:name`, {
    access: 'filtered',
    tag,
    summary: summaries.one,
    query: query(atQuery),
    params,
    answers: { 200: ref(kind) },
    handler: async (request, reply) => one(await readsAt(context, request, reply), request.params.name),
  })

  for (const { name: action, summary, command } of actions) {
    addRoute(app, 'POST', `${url}/:name/${action}`, {
      access: 'command',
      tag,
      summary,
      params,
      answers: { 200: ref(kind) },
      async handler(request, reply) {
        await control.runAction(command, request.params.name, callerOf(request))
        return one(await readsAt(context, request, reply), request.params.name)
      },
    })
  }

  addRoute(app, 'DELETE', `${url}/:name`, {
    access: 'command',
    tag,
    summary: summaries.remove,
    query: query(forceQuery),
    params,
    answers: jobResponses,
    async handler(request, reply) {
      const version = requiredVersion(request.headers)
      const { force = false } = request.query
      const job = await control.remove(singular, request.params.name, version, callerOf(request), { force })
      return respondWithJob(context, request, reply, job)
    },
  })
}
