import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { isPath } from '../../../../actors/domain/names.ts'
import type { DeploymentFilter, JobLogView } from '../../../core/contract/deployment-views.ts'
import { DEPLOYMENT_STATES } from '../../../core/contract/deployment-states.ts'
import {
  boolean,
  closed,
  nullable,
  oneOf,
  ref,
  text,
  type Schema,
} from '../../../core/manifest/json-schema.ts'
import { respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { fullJobId } from './jobs.ts'
import { callerOf, clientOf, isCredentialValid } from '../authenticate.ts'
import { atQuery, readsAt, disconnectSignal } from '../consistency.ts'
import { type PageQuery, pageRequest, withOpaqueCursor } from '../cursor.ts'
import { EVENT_STREAM, beginStream } from '../event-stream.ts'
import { assertConfigPath } from '../parse-request.ts'
import { requiredVersion, JSON_TYPE, negotiate } from '../representations.ts'
import { pageOf } from '../schemas/components.ts'
import { forceQuery, jobResponses, nameParam, pageQuery, query, addRoute } from '../schemas/route-schema.ts'
import { invalidRequest } from '../error-handler.ts'

/** Poll interval of a followed log, and the number of polls between keepalive comments for proxies. */
const FOLLOW_MS = 250
const KEEPALIVE_POLLS = 60

const CONTROLS = [
  ['promote', 'rollout/promote', 'Approve the pending plan. In the state `unknown`, create a new plan'],
  ['abort', 'rollout/abort', 'Abort the current operation, and stop a running apply'],
  ['retry', 'rollout/retry', 'Plan the deployment again and repair drift'],
  ['undo', 'rollback', 'Roll back to the previous configuration. The usual plan approvals apply'],
] as const

interface ByPath {
  readonly Params: { readonly path: string }
}

const tag = 'deployments'
const params = { path: text('the deployment path, including its slashes') }

export function catalogRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/catalog', {
    access: 'filtered',
    tag,
    summary: "List the offers that the caller's teams may deploy",
    query: pageQuery({ search: text('search terms to match in the name and description'), ...atQuery }),
    answers: { 200: pageOf('CatalogEntry') },
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      const page = pageRequest('catalog', request.query)
      return withOpaqueCursor('catalog', reads.catalog(page, request.query.search))
    },
  })

  addRoute(app, 'GET', '/api/v1/catalog/:name', {
    access: 'filtered',
    tag,
    summary: 'Get an offer with its form',
    query: query(atQuery),
    params: nameParam,
    answers: { 200: ref('CatalogEntry') },
    handler: async (request, reply) => (await readsAt(context, request, reply)).offer(request.params.name),
  })
}

interface ListQuery extends PageQuery, Omit<DeploymentFilter, 'state'> {
  readonly state?: string
}

const SEARCH_LENGTH_MAX = 200

function listRoute(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/deployments', {
    access: 'filtered',
    tag,
    summary: 'List deployments, with counts by state',
    query: pageQuery({
      state: text(`filter by a comma-separated list of states: ${DEPLOYMENT_STATES.join(', ')}`),
      uses: text('filter by offer'),
      below: text('filter by path, including the paths below it'),
      search: {
        ...text('search terms to match in the path, offer, state, groups and labels'),
        maxLength: SEARCH_LENGTH_MAX,
      },
      behind: { ...boolean, description: 'filter by whether the offer has a newer version' },
      shared: {
        ...boolean,
        description:
          "list the deployments that are shared with the caller's teams instead of the caller's own",
      },
      sort: {
        ...oneOf('path', 'trouble'),
        description:
          '`trouble` sorts blocked deployments first, then those in progress, then ready ones. A deployment that changes state between pages can be missed',
      },
      ...atQuery,
    }),
    answers: { 200: ref('Deployments') },
    async handler(request, reply) {
      const filter = filterIn(request.query)
      const list = filter.sort === 'trouble' ? `${tag} by trouble` : tag
      const reads = await readsAt(context, request, reply)
      const found = await reads.deployments(pageRequest(list, request.query), filter)
      return { ...found, ...withOpaqueCursor(list, found) }
    },
  })
}

function filterIn({ state, ...rest }: ListQuery): DeploymentFilter {
  const refuse = (message: string): never => {
    throw invalidRequest(message)
  }
  const { below = '/' } = rest
  if (below !== '/' && !isPath(below.replace(/\/$/, '')))
    refuse(`below: expected a path such as /shop/staging, got ${JSON.stringify(below)}`)
  const states = state
    ?.split(',')
    .map(
      word =>
        DEPLOYMENT_STATES.find(one => one === word) ??
        refuse(`state: expected any of ${DEPLOYMENT_STATES.join(', ')}, got ${JSON.stringify(word)}`),
    )
  return { ...rest, ...(states && { state: states }) }
}

const url = '/api/v1/deployments'
const pathOf = (request: FastifyRequest<ByPath>): string => assertConfigPath(request.params.path)

export function deploymentRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  listRoute(app, context)
  const read = { access: 'filtered', tag, query: query(atQuery), params } as const
  addRoute(app, 'GET', `${url}/:path`, {
    ...read,
    summary: 'Get a deployment',
    answers: { 200: ref('Deployment') },
    handler: async (request, reply) => (await readsAt(context, request, reply)).deployment(pathOf(request)),
  })

  addRoute(app, 'GET', '/api/v1/engine-plans/:path', {
    ...read,
    summary: 'Get the latest engine plan of a deployment',
    answers: { 200: ref('EnginePlan') },
    handler: async (request, reply) =>
      (await readsAt(context, request, reply)).deploymentPlan(pathOf(request)),
  })
  const summary =
    'Delete a deployment and destroy its resources. A publisher must approve the plan. The deployment is removed after the engine finishes'
  const forget = {
    ...boolean,
    description:
      'remove the deployment without running its engine, so its resources may still exist. Requires the publisher role',
  }

  addRoute(app, 'DELETE', `${url}/:path`, {
    access: 'command',
    tag,
    summary,
    query: query({ ...forceQuery, forget }),
    params,
    answers: jobResponses,
    async handler(request, reply) {
      const version = requiredVersion(request.headers)
      const asked = [pathOf(request), version, callerOf(request)] as const
      const job = await (request.query.forget === true
        ? control.forgetDeployment(...asked)
        : control.remove('deployment', ...asked))
      return respondWithJob(context, request, reply, job)
    },
  })
  controlRoutes(app, context)
}

function controlRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const seen = {
    plan: {
      ...text('the digest of the reviewed plan, or a prefix of it'),
      pattern: '^[0-9a-f]{8,64}$',
    },
  }
  for (const [action, tail, about] of CONTROLS) {
    const body: Schema<{ readonly plan?: string } | null> = nullable(
      action === 'promote' ? closed({}, seen) : closed({}),
    )
    addRoute(app, 'POST', `${url}/:path/${tail}`, {
      access: 'command',
      tag,
      summary: about,
      params,
      body,
      answers: jobResponses,
      config: { hasNoRateLimit: action === 'abort' },
      async handler(request, reply) {
        const job = await control.controlDeployment(
          pathOf(request),
          action,
          callerOf(request),
          request.body?.plan,
        )
        return respondWithJob(context, request, reply, job)
      },
    })
  }
}

export function jobLogRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/jobs/:id/log', {
    access: 'filtered',
    tag: 'jobs',
    summary:
      'Get the engine logs of a job, with secrets redacted. As SSE, streams from the first line until the `end` event',
    query: query(),
    params: { id: text() },
    answers: { 200: ref('JobLog') },
    produces: [JSON_TYPE, EVENT_STREAM],
    async handler(request, reply) {
      const id = fullJobId(context, request)
      const read = async (): Promise<JobLogView> => (await readsAt(context, request, reply)).jobLog(id)
      const log = await read()
      if (
        request.method === 'HEAD' ||
        negotiate(request.headers.accept, [JSON_TYPE, EVENT_STREAM]) === JSON_TYPE
      )
        return log
      const leave = context.streams.take(clientOf(request))
      beginStream(reply)
      reply.raw.flushHeaders()
      try {
        await followLog(context, request, reply, read)
      } catch (err) {
        context.logger.warn({ err, traceId: request.traceId }, 'stopped streaming a job log')
      } finally {
        leave()
        reply.raw.end()
      }
      return reply
    },
  })
}

/** Needs no backpressure, because a log is bounded and fits in the buffer of a stalled client. */
async function followLog(
  context: ApiContext,
  request: FastifyRequest,
  reply: FastifyReply,
  read: () => Promise<JobLogView>,
): Promise<void> {
  const gone = disconnectSignal(context, reply)
  const sent = new Map<string, number>()
  for (let polls = 1; !gone.aborted && isCredentialValid(context, request); polls++) {
    const { parts, isEnded } = await read()
    for (const { id, lines, ...about } of parts) {
      for (const line of lines.slice(sent.get(id) ?? 0))
        reply.raw.write(`event: line\ndata: ${JSON.stringify({ ...about, line })}\n\n`)
      sent.set(id, Math.max(lines.length, sent.get(id) ?? 0))
    }
    if (isEnded) return void reply.raw.write('event: end\ndata: {}\n\n')
    if (polls % KEEPALIVE_POLLS === 0) reply.raw.write(':\n\n')
    await new Promise<void>(resolve => context.clock.startTimer(FOLLOW_MS, resolve))
  }
}
