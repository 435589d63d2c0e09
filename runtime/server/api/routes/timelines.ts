import type { FastifyInstance } from 'fastify'
import { nodeMapSchema, rolloutTimelineSchema } from '../../../core/contract/timeline-views.ts'
import { integer, text } from '../../../core/manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import { atQuery, historyAtQuery, readerOf, readsAt, disconnectSignal } from '../consistency.ts'
import { requireListed } from '../guard-reads.ts'
import { redactTimeline } from '../redact.ts'
import { nameParam, query, addRoute } from '../schemas/route-schema.ts'

/** Routes for rollout timelines and the node map. */
export function timelineRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/groups/:name/revisions/:revision/timeline', {
    access: 'filtered',
    tag: 'rollouts',
    summary: 'Get the rollout timeline of a revision: waves, nodes, checks and decisions',
    query: query({ node: text('a node whose timeline is returned in `way`'), ...historyAtQuery }),
    params: { ...nameParam, revision: integer },
    answers: { 200: rolloutTimelineSchema },
    async handler(request, reply) {
      const { name, revision } = request.params
      const { node, at } = request.query
      const reader = readerOf(context, request)
      requireListed(reader, 'group', name)
      return redactTimeline(
        reader,
        await context.control.rolloutTimeline(
          name,
          revision,
          { node, atSeq: at },
          disconnectSignal(context, reply),
        ),
      )
    },
  })
  addRoute(app, 'GET', '/api/v1/node-map', {
    access: 'filtered',
    tag: 'nodes',
    summary: 'List all node names, grouped by a label and by rollout status',
    query: query({
      group: text('filter by group'),
      by: { ...text('a label name, or one of `group`, `version`, `revision` and `nothing`'), maxLength: 256 },
      ...atQuery,
    }),
    answers: { 200: nodeMapSchema },
    handler: async (request, reply) => (await readsAt(context, request, reply)).nodeMap(request.query),
  })
}
