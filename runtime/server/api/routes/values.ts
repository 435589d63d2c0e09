import type { FastifyInstance } from 'fastify'
import { flagsSchema, valuesSchema } from '../../../core/contract/value-views.ts'
import { text } from '../../../core/manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import { atQuery, readsAt } from '../consistency.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { assertConfigPath } from '../parse-request.ts'
import { JSON_TYPE, sendConfiguration, YAML_TYPE } from '../representations.ts'
import { pageOf } from '../schemas/components.ts'
import { addRoute, pageQuery, query } from '../schemas/route-schema.ts'

/** Routes that explain where values come from and who receives them. */
export function valueRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/groups/:name/values', {
    access: 'filtered',
    tag: 'groups',
    summary:
      'Explain the values that a group or one of its nodes runs: their layers, what they hide, and their age',
    query: query({ node: text('use the revision and the overrides that this node runs'), ...atQuery }),
    params: { name: text() },
    answers: { 200: valuesSchema },
    produces: [JSON_TYPE, YAML_TYPE],
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      return sendConfiguration(request, reply, await reads.values(request.params.name, request.query.node))
    },
  })

  addRoute(app, 'GET', '/api/v1/usage/:path', {
    access: 'filtered',
    tag: 'config',
    summary: 'List the groups that use a ConfigSet, with their processes and the keys that they override',
    query: pageQuery({ key: text('consider only this key'), ...atQuery }),
    params: { path: text('the ConfigSet path. Slashes do not need to be encoded') },
    answers: { 200: pageOf('PathUsage') },
    async handler(request, reply) {
      const path = assertConfigPath(request.params.path)
      const list = `usage${path}`
      const reads = await readsAt(context, request, reply)
      return withOpaqueCursor(
        list,
        await reads.pathUsage(path, pageRequest(list, request.query), request.query.key),
      )
    },
  })

  addRoute(app, 'GET', '/api/v1/flags', {
    access: 'filtered',
    tag: 'config',
    summary: 'List feature flags with their status in each group. Sealed flags are excluded',
    query: query({ below: text('list only the flags of the ConfigSets at or below this path'), ...atQuery }),
    answers: { 200: flagsSchema },
    async handler(request, reply) {
      const { below = '/' } = request.query
      const reads = await readsAt(context, request, reply)
      return reads.flags(below === '/' ? below : assertConfigPath(below))
    },
  })
}
