import type { FastifyInstance } from 'fastify'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { AuditFilter } from '../../control/reads.ts'
import type { ApiContext } from '../api-context.ts'
import { historyRequest, type PageQuery, sealPage } from '../cursor.ts'
import { historyAtQuery, readerOf } from '../reads-at.ts'
import { pageOf } from '../schemas/components.ts'
import { pageQuery } from '../schemas/query.ts'
import { routeSchema } from '../schemas/route-schema.ts'
import { text, time } from '../../manifest/json-schema.ts'

const FILTERS = ['actor', 'resource', 'action', 'from', 'to'] as const

export function auditRoutes(app: FastifyInstance, context: ApiContext): void {
  const schema = routeSchema({
    tag: 'audit',
    summary: 'Who did what, newest first',
    query: pageQuery({
      ...historyAtQuery,
      actor: text('who: `key/ID`'),
      resource: text('an actor address'),
      action: text(),
      from: time,
      to: time,
    }),
    answers: { 200: pageOf('Audit') },
  })
  app.get<{ Querystring: PageQuery & AuditFilter & { readonly at?: number } }>(
    '/api/v1/audit',
    { schema },
    async request => {
      const { query } = request
      const reader = readerOf(context, request)
      const given = FILTERS.flatMap(name => (query[name] === undefined ? [] : [[name, query[name]] as const]))
      const filter = { ...Object.fromEntries(given), keep: (data: CborValue) => !reader.isKept(data) }
      return sealPage('audit', await context.control.audit(historyRequest('audit', query), filter))
    },
  )
}
