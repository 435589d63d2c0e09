import type { FastifyInstance } from 'fastify'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { integer, text, time } from '../../../core/manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import { guardedAudit } from '../guard-audit.ts'
import { PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX } from '../../../core/contract/rest-terms.ts'
import { guardReads, requireActorAccess, requireFullAccess } from '../guard-reads.ts'
import { historyAtQuery, readerOf, disconnectSignal } from '../consistency.ts'
import { pageQuery, query, addRoute } from '../schemas/route-schema.ts'
import { momentSchema, recordDetailSchema, recordsSchema } from '../../../core/contract/record-views.ts'
import { historyRequest, withOpaqueCursor } from '../cursor.ts'
import { pageOf } from '../schemas/components.ts'
import { diffQuery, limitedForDiffs, withDiffs } from '../with-diffs.ts'

/** Routes for the records that `?at=SEQ` can name. */
export function recordRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context

  // Open to every caller, because a sequence number and two timestamps reveal nothing that a Namespace protects.
  addRoute(app, 'GET', '/api/v1/moment', {
    access: 'authenticated',
    tag: 'events',
    summary: 'Find the latest record at a point in time. Pass it as `?at=` to read the state at that time',
    query: query({ time: { ...time, description: 'ISO 8601 with a time zone (default: now)' } }),
    answers: { 200: momentSchema },
    async handler(request) {
      const { time: asked } = request.query
      const wallMs = asked === undefined ? undefined : Date.parse(asked)
      if (Number.isNaN(wallMs))
        throw new KonorError(
          'KONOR_API_INVALID_REQUEST',
          'time: expected a timestamp such as 2026-03-01T12:00:00Z',
        )
      return control.recordAtTime(wallMs)
    },
  })

  addRoute(app, 'GET', '/api/v1/records', {
    access: 'filtered',
    tag: 'events',
    summary:
      'List the journal records around a sequence number, oldest first. Each is a valid value for `?at=`',
    query: query({
      around: { ...integer, minimum: 1, description: 'a sequence number (default: the latest record)' },
      limit: { ...integer, minimum: 1, maximum: PAGE_ITEMS_MAX, default: PAGE_ITEMS_DEFAULT },
    }),
    answers: { 200: recordsSchema },
    async handler(request) {
      requireFullAccess(readerOf(context, request), 'the journal records')
      return control.records(request.query.around, request.query.limit)
    },
  })

  addRoute(app, 'GET', '/api/v1/records/:seq', {
    access: 'filtered',
    tag: 'events',
    summary: 'Get a journal record with the messages between its actors',
    params: { seq: { ...integer, minimum: 1 } },
    query: query({ actor: text('an actor address. Adds the steps that this actor took in the record') }),
    answers: { 200: recordDetailSchema },
    async handler(request, reply) {
      requireFullAccess(readerOf(context, request), 'the journal records')
      const { actor } = request.query
      if (actor !== undefined) requireActorAccess(readerOf(context, request), actor)
      return control.record(request.params.seq, disconnectSignal(context, reply), actor)
    },
  })
}

export function auditRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/audit', {
    access: 'filtered',
    tag: 'audit',
    summary: 'List audit log entries, newest first',
    query: pageQuery({
      ...historyAtQuery,
      actor: text('filter by caller, such as `ana` or `key/ana`'),
      resource: text(
        'filter by resource, as a name, a path or the start of an actor address. A group also matches the changes that rolled out to it',
      ),
      action: text(),
      from: time,
      to: time,
      ...diffQuery,
    }),
    answers: { 200: pageOf('Audit') },
    async handler(request) {
      const { query } = request
      const reader = readerOf(context, request)
      const page = limitedForDiffs(historyRequest('audit', query), query.diff)
      const found = await guardedAudit(context.control, reader, page, query)
      if (query.diff !== true) return withOpaqueCursor('audit', found)
      const items = await withDiffs(guardReads(context.control, reader), found.items, ({ detail }) =>
        'sets' in detail ? String(detail['job']) : undefined,
      )
      return withOpaqueCursor('audit', { ...found, items })
    },
  })
}
