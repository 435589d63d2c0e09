import type { FastifyInstance } from 'fastify'
import type { Kind, KindRoutes } from '../../../core/kinds/kind.ts'
import { ref } from '../../../core/manifest/json-schema.ts'
import { respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { type PageQuery, pageRequest, sealPage } from '../cursor.ts'
import { requiredVersion } from '../representations.ts'
import { atQuery, readsAt } from '../consistency.ts'
import { pageOf } from '../schemas/components.ts'
import {
  forceQuery,
  jobResponses,
  nameParam,
  pageQuery,
  query,
  routeSchema,
} from '../schemas/route-schema.ts'

interface ByName {
  readonly Params: { readonly name: string }
}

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

  const listSchema = routeSchema({
    access: 'filtered',
    tag,
    summary: summaries.list,
    query: pageQuery(atQuery),
    answers: { 200: pageOf(kind) },
  })
  app.get<{ Querystring: PageQuery }>(url, { schema: listSchema }, async (request, reply) =>
    sealPage(tag, list(await readsAt(context, request, reply), pageRequest(tag, request.query))),
  )

  const oneSchema = routeSchema({
    access: 'filtered',
    tag,
    summary: summaries.one,
    query: query(atQuery),
    params,
    answers: { 200: ref(kind) },
  })
  app.get<ByName>(`${url}/:name`, { schema: oneSchema }, async (request, reply) =>
    one(await readsAt(context, request, reply), request.params.name),
  )

  for (const { name: action, summary, command } of actions) {
    const schema = routeSchema({ access: 'command', tag, summary, params, answers: { 200: ref(kind) } })
    app.post<ByName>(`${url}/:name/${action}`, { schema }, async (request, reply) => {
      await control.runAction(command, request.params.name, callerOf(request))
      return one(await readsAt(context, request, reply), request.params.name)
    })
  }

  const removeSchema = routeSchema({
    access: 'command',
    tag,
    summary: summaries.remove,
    query: query(forceQuery),
    params,
    answers: jobResponses,
  })
  app.delete<ByName & { Querystring: { readonly force?: boolean } }>(
    `${url}/:name`,
    { schema: removeSchema },
    async (request, reply) => {
      const version = requiredVersion(request.headers)
      const { force = false } = request.query
      const job = await control.remove(singular, request.params.name, version, callerOf(request), { force })
      return respondWithJob(context, request, reply, job)
    },
  )
}
