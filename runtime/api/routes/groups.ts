import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { type PageQuery, pageRequest, sealPage } from '../cursor.ts'
import { demandedVersion, JSON_TYPE, sendConfiguration, YAML_TYPE } from '../representations.ts'
import { atQuery, readerOf, readsAt } from '../consistency.ts'
import { demandListed } from '../guard-reads.ts'
import { pageOf } from '../schemas/components.ts'
import { jobAnswers, nameParam, pageQuery, query, routeSchema } from '../schemas/route-schema.ts'
import { boolean, closed, integer, nullable, object, ref } from '../../manifest/json-schema.ts'
import type { RolloutAction } from '../../control/writes.ts'
import { answerJob } from '../answer-job.ts'
import { callerOf } from '../authenticate.ts'

interface ByName {
  readonly Params: { readonly name: string }
}

const tag = 'groups'
const params = nameParam
const awaited = { ...boolean, description: 'only nodes in trouble or on their way' }

/** What belongs to a group; the group itself is served as every kind is. */
export function groupRoutes(app: FastifyInstance, context: ApiContext): void {
  const revisions = routeSchema({
    access: 'filtered',
    tag,
    summary: 'The revisions of a group, newest first',
    query: pageQuery(atQuery),
    params,
    answers: { 200: pageOf('Revision') },
  })
  app.get<ByName & { Querystring: PageQuery }>(
    '/api/v1/groups/:name/revisions',
    { schema: revisions },
    async (request, reply) => {
      const { name } = request.params
      const list = `groups/${name}/revisions`
      const reads = await readsAt(context, request, reply)
      return sealPage(list, reads.groupRevisions(name, pageRequest(list, request.query)))
    },
  )

  const diffQuery = query({ from: integer, to: integer, ...atQuery })
  const diff = routeSchema({
    access: 'filtered',
    tag,
    summary: 'What differs between two revisions',
    query: { ...diffQuery, required: ['from', 'to'] },
    params,
    answers: { 200: ref('Diff') },
  })
  app.get<ByName & { Querystring: { readonly from: number; readonly to: number } }>(
    '/api/v1/groups/:name/diff',
    { schema: diff },
    async (request, reply) => {
      const { from, to } = request.query
      return (await readsAt(context, request, reply)).groupDiff(request.params.name, from, to)
    },
  )

  const nodes = routeSchema({
    access: 'filtered',
    tag,
    summary: 'How far each node of the group is',
    query: pageQuery({ awaited, ...atQuery }),
    params,
    answers: { 200: pageOf('GroupNode') },
  })
  app.get<ByName & { Querystring: PageQuery & { readonly awaited?: boolean } }>(
    '/api/v1/groups/:name/nodes',
    { schema: nodes },
    async (request, reply) => {
      const { name } = request.params
      const list = `groups/${name}/nodes`
      const reads = await readsAt(context, request, reply)
      return sealPage(list, reads.groupNodes(name, pageRequest(list, request.query), request.query))
    },
  )

  effectiveRoute(app, context)
}

function effectiveRoute(app: FastifyInstance, context: ApiContext): void {
  const effective = routeSchema({
    access: 'filtered',
    tag,
    summary: 'The effective configuration, committed or of `revision`, and where each value comes from',
    query: query({ revision: integer, ...atQuery }),
    params,
    answers: { 200: ref('Effective') },
    produces: [JSON_TYPE, YAML_TYPE],
  })
  app.get<ByName & { Querystring: { readonly revision?: number } }>(
    '/api/v1/groups/:name/effective',
    { schema: effective },
    async (request, reply) => {
      const reads = await readsAt(context, request, reply)
      const view = await reads.effective(request.params.name, request.query.revision)
      return sendConfiguration(request, reply, view)
    },
  )
}

const SUMMARIES: Readonly<Record<RolloutAction, string>> = {
  pause: 'Pause the rollout: no further node gets the candidate',
  resume: 'Resume a paused rollout',
  promote: 'Let the rollout go on where its policy waits for a person',
  abort: 'Abort the rollout: nodes go back to what is committed',
  retry: 'Retry what was rejected, quarantined or held back',
}

const ACTIONS = Object.keys(SUMMARIES) as RolloutAction[]

const promotion = nullable(
  object(
    {},
    {
      wave: {
        ...integer,
        minimum: 1,
        description: 'the wave to promote: 409 if the rollout is at another wave',
      },
    },
  ),
)

/**
 * Controls of a rollout address the job that holds the group's lock: they never queue behind it. `If-Match` names the
 * revision that somebody saw when they decided.
 */
export function rolloutRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const common = { tag: 'rollouts', params, answers: jobAnswers }
  for (const action of ACTIONS)
    app.post<ByName & { Body: { readonly wave?: number } | null | undefined }>(
      `/api/v1/groups/:name/rollout/${action}`,
      {
        config: { hasNoRateLimit: action === 'pause' || action === 'resume' || action === 'abort' },
        schema: routeSchema({
          access: 'command',
          ...common,
          summary: SUMMARIES[action],
          ...(action === 'promote' && { body: promotion }),
        }),
      },
      async (request, reply) => {
        const seen = demandedVersion(request.headers)
        const wave = action === 'promote' ? request.body?.wave : undefined
        const job = await control.rollout(request.params.name, action, callerOf(request), seen, wave)
        return answerJob(context, request, reply, job)
      },
    )

  const summary = 'Keep the running version after a rollback: declare it as the head of each held path'
  app.post<ByName>(
    '/api/v1/groups/:name/rollout/keep',
    { schema: routeSchema({ access: 'command', ...common, summary }) },
    async (request, reply) => {
      const seen = demandedVersion(request.headers)
      const job = await control.keepRunning(request.params.name, callerOf(request), seen)
      return answerJob(context, request, reply, job)
    },
  )

  const undo = routeSchema({
    access: 'filtered',
    tag: 'rollouts',
    summary: 'The revision whose content an undo would bring back now: `to` of a rollback',
    params,
    answers: { 200: object({ to: nullable(integer) }) },
  })
  app.get<ByName>(
    '/api/v1/groups/:name/undo',
    { config: { answeredBy: 'leader' }, schema: undo },
    async request => ({
      to: await control.undoTarget(demandListed(readerOf(context, request), 'group', request.params.name)),
    }),
  )

  const schema = routeSchema({
    access: 'command',
    tag: 'rollouts',
    summary: 'Roll back: a new revision that restores the pins of revision `to`, or of the one before',
    params,
    body: nullable(closed({}, { to: integer })),
    answers: jobAnswers,
  })
  app.post<ByName & { Body: { readonly to?: number } | null | undefined }>(
    '/api/v1/groups/:name/rollback',
    { config: { hasNoRateLimit: true }, schema },
    async (request, reply) => {
      const seen = demandedVersion(request.headers)
      const job = await control.rollback(request.params.name, request.body?.to, callerOf(request), seen)
      return answerJob(context, request, reply, job)
    },
  )
}
