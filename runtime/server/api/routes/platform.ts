import type { FastifyInstance } from 'fastify'
import { ref, text } from '../../../core/manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import { atQuery, readerOf, readsAt } from '../consistency.ts'
import { requireListed } from '../guard-reads.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { assertConfigPath } from '../parse-request.ts'
import { pageOf } from '../schemas/components.ts'
import { nameParam, pageQuery, query, addRoute } from '../schemas/route-schema.ts'

const tag = 'deployments'

export function dependencyRoutes(app: FastifyInstance, context: ApiContext): void {
  for (const url of ['/api/v1/dependencies', '/api/v1/dependencies/graph'])
    addRoute(app, 'GET', url, {
      access: 'filtered',
      tag,
      summary: 'Get the dependency graph of deployments, in creation order',
      query: query({
        path: text('return only the dependencies and dependents of this deployment'),
        ...atQuery,
      }),
      answers: { 200: ref('Dependencies') },
      async handler(request, reply) {
        const { path } = request.query
        const reads = await readsAt(context, request, reply)
        return reads.dependencies(path === undefined ? undefined : assertConfigPath(path))
      },
    })
}

export function quotaRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/quotas', {
    access: 'filtered',
    tag,
    summary: 'List the Namespaces that have a quota, with their usage',
    query: pageQuery(atQuery),
    answers: { 200: pageOf('Quota') },
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      return withOpaqueCursor('quotas', reads.quotas(pageRequest('quotas', request.query)))
    },
  })

  addRoute(app, 'GET', '/api/v1/teams/:name/quotas', {
    access: 'filtered',
    tag: 'teams',
    summary: 'List the quotas of the Namespaces where a team may deploy, and of their parents',
    query: pageQuery(atQuery),
    params: nameParam,
    answers: { 200: pageOf('Quota') },
    async handler(request, reply) {
      const team = requireListed(readerOf(context, request), 'team', request.params.name)
      const reads = await readsAt(context, request, reply)
      return withOpaqueCursor('quotas', reads.teamQuotas(team, pageRequest('quotas', request.query)))
    },
  })

  addRoute(app, 'GET', '/api/v1/quotas/:path', {
    access: 'filtered',
    tag,
    summary: 'Get the quota of a Namespace',
    query: query(atQuery),
    params: { path: text('the Namespace path, including its slashes') },
    answers: { 200: ref('Quota') },
    handler: async (request, reply) =>
      (await readsAt(context, request, reply)).quota(assertConfigPath(request.params.path)),
  })
}
