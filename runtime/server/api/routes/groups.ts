import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { requiredVersion, JSON_TYPE, sendConfiguration, YAML_TYPE } from '../representations.ts'
import { atQuery, readerOf, readsAt } from '../consistency.ts'
import { requireListed } from '../guard-reads.ts'
import { pageOf } from '../schemas/components.ts'
import {
  ignoreRequestsQuery,
  jobResponses,
  nameParam,
  pageQuery,
  query,
  addRoute,
} from '../schemas/route-schema.ts'
import {
  array,
  boolean,
  closed,
  integer,
  nullable,
  object,
  ref,
  text,
} from '../../../core/manifest/json-schema.ts'
import type { RolloutAction } from '../../../core/contract/writes.ts'
import { respondWithJob } from '../respond-with-job.ts'
import { callerOf } from '../authenticate.ts'

const tag = 'groups'
const params = nameParam
const awaited = { ...boolean, description: 'return only nodes that have a problem or are still updating' }

/** Routes for a group's subresources. `kindRoutes` serves the group itself. */
export function groupRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/groups/:name/revisions', {
    access: 'filtered',
    tag,
    summary: 'List the revisions of a group, newest first',
    query: pageQuery(atQuery),
    params,
    answers: { 200: pageOf('Revision') },
    async handler(request, reply) {
      const { name } = request.params
      const list = `groups/${name}/revisions`
      const reads = await readsAt(context, request, reply)
      return withOpaqueCursor(list, reads.groupRevisions(name, pageRequest(list, request.query)))
    },
  })

  addRoute(app, 'GET', '/api/v1/groups/:name/diff', {
    access: 'filtered',
    tag,
    summary: 'Compare two revisions',
    query: query(atQuery, { from: integer, to: integer }),
    params,
    answers: { 200: ref('Diff') },
    async handler(request, reply) {
      const { from, to } = request.query
      return (await readsAt(context, request, reply)).groupDiff(request.params.name, from, to)
    },
  })

  addRoute(app, 'GET', '/api/v1/groups/:name/nodes', {
    access: 'filtered',
    tag,
    summary: 'List the nodes of a group with their rollout progress',
    query: pageQuery({ awaited, ...atQuery }),
    params,
    answers: { 200: pageOf('GroupNode') },
    async handler(request, reply) {
      const { name } = request.params
      const list = `groups/${name}/nodes`
      const reads = await readsAt(context, request, reply)
      return withOpaqueCursor(list, reads.groupNodes(name, pageRequest(list, request.query), request.query))
    },
  })

  addRoute(app, 'GET', '/api/v1/groups/:name/effective', {
    access: 'filtered',
    tag,
    summary:
      'Get the merged configuration of the committed revision or of `revision`, with the origin of each value',
    query: query({
      revision: integer,
      node: text('include the overrides that apply to this node of the group'),
      ...atQuery,
    }),
    params,
    answers: { 200: ref('Effective') },
    produces: [JSON_TYPE, YAML_TYPE],
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      const view = await reads.effective(request.params.name, request.query.revision, request.query.node)
      return sendConfiguration(request, reply, view)
    },
  })
}

const SUMMARIES: Readonly<Record<RolloutAction, string>> = {
  pause: 'Pause the rollout, so that no more nodes receive the candidate',
  resume: 'Resume a paused rollout',
  promote: 'Promote a rollout that is waiting for manual promotion',
  abort: 'Abort the rollout and return the nodes to the committed revision',
  retry: 'Retry a rejected, quarantined or held change',
}

const ACTIONS = Object.keys(SUMMARIES) as RolloutAction[]

const promotion = nullable(
  object(
    {},
    {
      wave: {
        ...integer,
        minimum: 1,
        description: 'the wave to promote. The response is 409 if the rollout is at another wave',
      },
    },
  ),
)

/**
 * Rollout controls target the job that holds the group's lock, so they never queue behind it. `If-Match` names the
 * revision that the user saw when deciding.
 */
export function rolloutRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const common = { tag: 'rollouts', params, answers: jobResponses }
  for (const action of ACTIONS)
    addRoute(app, 'POST', `/api/v1/groups/:name/rollout/${action}`, {
      access: 'command',
      ...common,
      summary: SUMMARIES[action],
      ...(action === 'promote' && { body: promotion }),
      ...(action === 'retry' && { query: query(ignoreRequestsQuery) }),
      config: { hasNoRateLimit: action === 'pause' || action === 'resume' || action === 'abort' },
      async handler(request, reply) {
        const seen = requiredVersion(request.headers)
        const wave = action === 'promote' ? request.body?.wave : undefined
        const job =
          action === 'retry' && request.query.ignoreRequests === true
            ? await control.retryIgnoringRequests(request.params.name, callerOf(request))
            : await control.rollout(request.params.name, action, callerOf(request), seen, wave)
        return respondWithJob(context, request, reply, job)
      },
    })

  skipWaitRoute(app, context)

  addRoute(app, 'POST', '/api/v1/groups/:name/rollout/keep', {
    access: 'command',
    ...common,
    summary: 'Accept a rollback: make the running version the head of each held path',
    async handler(request, reply) {
      const seen = requiredVersion(request.headers)
      const job = await control.keepRunning(request.params.name, callerOf(request), seen)
      return respondWithJob(context, request, reply, job)
    },
  })

  addRoute(app, 'GET', '/api/v1/groups/:name/undo', {
    access: 'filtered',
    tag: 'rollouts',
    summary: 'Get the revision that a rollback would restore, and its warnings',
    query: query({ to: { ...integer, description: 'the revision to restore instead of the default' } }),
    params,
    answers: { 200: object({ to: nullable(integer) }, { warnings: array(text()) }) },
    config: { answeredBy: 'leader' },
    handler: async request => {
      const group = requireListed(readerOf(context, request), 'group', request.params.name)
      return control.undoTarget(group, callerOf(request).principal, request.query.to)
    },
  })

  addRoute(app, 'POST', '/api/v1/groups/:name/rollback', {
    access: 'command',
    tag: 'rollouts',
    summary: 'Roll back: create a revision that restores revision `to`, or the previous revision',
    params,
    body: nullable(closed({}, { to: integer })),
    answers: jobResponses,
    config: { hasNoRateLimit: true },
    async handler(request, reply) {
      const seen = requiredVersion(request.headers)
      const job = await control.rollback(request.params.name, request.body?.to, callerOf(request), seen)
      return respondWithJob(context, request, reply, job)
    },
  })
}

function skipWaitRoute(app: FastifyInstance, context: ApiContext): void {
  const retry = { ...boolean, description: 'roll out the held paths, whatever the upstream groups run' }
  addRoute(app, 'POST', '/api/v1/groups/:name/rollout/skip-wait', {
    access: 'command',
    tag: 'rollouts',
    summary: 'Start a change that is waiting for the groups in `after`',
    params,
    body: nullable(closed({}, { retry })),
    answers: jobResponses,
    async handler(request, reply) {
      const job = await context.control.skipWait(
        request.params.name,
        callerOf(request),
        request.body?.retry === true,
      )
      return respondWithJob(context, request, reply, job)
    },
  })
}
