import type { FastifyInstance, FastifyRequest } from 'fastify'
import { addressNamed } from '../../../actors/vocabulary/address.ts'
import { COMMIT_ACTION } from '../../control/deployment-views.ts'
import { PAGE_ITEMS_MAX } from '../../control/rest-terms.ts'
import { array, closed, nullable, object, ref, text, time } from '../../manifest/json-schema.ts'
import { nameSchema } from '../../manifest/schemas.ts'
import { answerJob } from '../answer-job.ts'
import type { ApiContext } from '../api-context.ts'
import { guardedAudit } from '../guard-audit.ts'
import { callerOf } from '../authenticate.ts'
import { readerOf, readsAt } from '../consistency.ts'
import { historyRequest, type PageQuery, pageRequest, sealPage } from '../cursor.ts'
import { assertConfigPath } from '../parse-request.ts'
import { jobAnswers, pageQuery, routeSchema } from '../schemas/route-schema.ts'
import { maySeeSource, syncSource } from './sources.ts'

const tag = 'gitops'
const next = nullable(text('cursor of the next page'))

/** Sources and delivered deployments side by side, as Nestor names them. */
export function gitopsRoutes(app: FastifyInstance, context: ApiContext): void {
  statusRoute(app, context)
  syncRoute(app, context)
  historyRoute(app, context)
}

function statusRoute(app: FastifyInstance, context: ApiContext): void {
  const schema = routeSchema({
    access: 'filtered',
    tag,
    summary:
      'All sources, and a page of the deployments that are delivered to Git, with what Argo CD said last',
    query: pageQuery(),
    answers: { 200: object({ sources: array(ref('Source')), items: array(ref('Deployment')), next }) },
  })
  const config = { answeredBy: 'leader' } as const
  app.get<{ Querystring: PageQuery }>('/api/v1/gitops/status', { config, schema }, async (request, reply) => {
    const reader = readerOf(context, request)
    const sources = context.control.sources({ limit: PAGE_ITEMS_MAX }).items
    const reads = await readsAt(context, request, reply)
    const found = await reads.deployments(pageRequest(tag, request.query), { delivered: true })
    return { sources: sources.filter(one => maySeeSource(reader, one)), ...sealPage(tag, found) }
  })
}

type SyncBody = { readonly source: string } | { readonly deployment: string }

function syncRoute(app: FastifyInstance, context: ApiContext): void {
  const body = closed(
    {},
    {
      source: { ...nameSchema, description: 'is read now, as by `sources/{name}/sync`' },
      deployment: text('a path: it is delivered and synced anew, as by `rollout/retry`'),
    },
  )
  const schema = routeSchema({
    access: 'command',
    tag,
    summary: 'Read one source now, or put one deployment right in Git and Argo CD; the latter is a job',
    body: { ...body, minProperties: 1, maxProperties: 1 },
    answers: { ...jobAnswers, 200: { anyOf: [ref('Sync'), ref('Job')] } },
  })
  app.post('/api/v1/gitops/sync', { schema }, async (request: FastifyRequest<{ Body: SyncBody }>, reply) => {
    const asked = request.body
    if ('source' in asked) return syncSource(context, request, asked.source, false)
    const path = assertConfigPath(asked.deployment)
    const job = await context.control.steerDeployment(path, 'retry', callerOf(request))
    return answerJob(context, request, reply, job)
  })
}

function historyRoute(app: FastifyInstance, context: ApiContext): void {
  const commit = object({
    at: time,
    deployment: text(),
    source: text(),
    branch: text(),
    folder: text(),
    commit: text(),
    job: text(),
    by: text('who ordered it'),
  })
  const schema = routeSchema({
    access: 'filtered',
    tag,
    summary: 'The commits of deployments, newest first, also of deleted ones; from the audit',
    query: pageQuery({ deployment: text('a path') }),
    answers: { 200: object({ items: array(commit), next }) },
  })
  app.get<{ Querystring: PageQuery & { readonly deployment?: string } }>(
    '/api/v1/gitops/history',
    { schema },
    async request => {
      const { deployment: path } = request.query
      const reader = readerOf(context, request)
      const found = await guardedAudit(context.control, reader, historyRequest('commits', request.query), {
        action: COMMIT_ACTION,
        ...(path !== undefined && { resource: addressNamed('deployment', assertConfigPath(path)) }),
      })
      const items = found.items.map(({ at, resource, detail }) => ({
        at,
        deployment: resource.slice('deployment'.length),
        ...detail,
      }))
      return sealPage('commits', { items, next: found.next })
    },
  )
}
