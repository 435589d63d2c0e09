import type { FastifyInstance } from 'fastify'
import { addressNamed } from '../../../../actors/domain/address.ts'
import { COMMIT_ACTION } from '../../../core/contract/deployment-states.ts'
import { PAGE_ITEMS_MAX } from '../../../core/contract/rest-terms.ts'
import { array, closed, nullable, object, ref, text, time } from '../../../core/manifest/json-schema.ts'
import { nameSchema } from '../../../core/manifest/schemas.ts'
import { respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { guardedAudit } from '../guard-audit.ts'
import { callerOf } from '../authenticate.ts'
import { readerOf, readsAt } from '../consistency.ts'
import { historyRequest, pageRequest, withOpaqueCursor } from '../cursor.ts'
import { assertConfigPath } from '../parse-request.ts'
import { jobResponses, pageQuery, addRoute } from '../schemas/route-schema.ts'
import { maySeeSource, syncSource } from './sources.ts'

const tag = 'gitops'
const next = nullable(text('the cursor for the next page'))

/** Routes that combine sources and delivered deployments, using Nestor's names. */
export function gitopsRoutes(app: FastifyInstance, context: ApiContext): void {
  statusRoute(app, context)
  syncRoute(app, context)
  historyRoute(app, context)
}

function statusRoute(app: FastifyInstance, context: ApiContext): void {
  const config = { answeredBy: 'leader' } as const
  addRoute(app, 'GET', '/api/v1/gitops/status', {
    access: 'filtered',
    tag,
    summary: 'List all sources, and the deployments that are delivered to Git with their last Argo CD status',
    query: pageQuery(),
    answers: { 200: object({ sources: array(ref('Source')), items: array(ref('Deployment')), next }) },
    config,
    async handler(request, reply) {
      const reader = readerOf(context, request)
      const sources = context.control.sources({ limit: PAGE_ITEMS_MAX }).items
      const reads = await readsAt(context, request, reply)
      const found = await reads.deployments(pageRequest(tag, request.query), { delivered: true })
      return { sources: sources.filter(one => maySeeSource(reader, one)), ...withOpaqueCursor(tag, found) }
    },
  })
}

function syncRoute(app: FastifyInstance, context: ApiContext): void {
  const choices = {
    source: { ...nameSchema, description: 'the source to poll now, as with `sources/{name}/sync`' },
    deployment: text('the path of a deployment to deliver and sync again, as with `rollout/retry`'),
  }
  const body = { ...closed({}, choices), minProperties: 1, maxProperties: 1 }
  addRoute(app, 'POST', '/api/v1/gitops/sync', {
    access: 'command',
    tag,
    summary: 'Poll a source now, or start a job that reconciles a deployment in Git and Argo CD',
    body,
    answers: { ...jobResponses, 200: { anyOf: [ref('Sync'), ref('Job')] } },
    async handler(request, reply) {
      const { source, deployment = '' } = request.body
      if (source !== undefined) return syncSource(context, request, source, false)
      const path = assertConfigPath(deployment)
      const job = await context.control.controlDeployment(path, 'retry', callerOf(request))
      return respondWithJob(context, request, reply, job)
    },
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
    by: text('the caller who requested the change'),
  })

  addRoute(app, 'GET', '/api/v1/gitops/history', {
    access: 'filtered',
    tag,
    summary: 'List deployment commits from the audit log, newest first. Includes deleted deployments',
    query: pageQuery({ deployment: text('filter by deployment path') }),
    answers: { 200: object({ items: array(commit), next }) },
    async handler(request) {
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
      return withOpaqueCursor('commits', { items, next: found.next })
    },
  })
}
