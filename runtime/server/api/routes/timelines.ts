import type { FastifyInstance } from 'fastify'
import type { NodeMapQuery } from '../../../core/contract/timeline-views.ts'
import { NODE_ROLLOUT_STATUSES } from '../../../core/contract/node-status.ts'
import {
  array,
  boolean,
  integer,
  mapOf,
  object,
  oneOf,
  text,
  time,
  renamed,
} from '../../../core/manifest/json-schema.ts'
import type { ApiContext } from '../api-context.ts'
import { atQuery, historyAtQuery, readerOf, readsAt, disconnectSignal } from '../consistency.ts'
import { requireListed } from '../guard-reads.ts'
import { redactTimeline } from '../redact.ts'
import { nameParam, query, routeSchema } from '../schemas/route-schema.ts'

const status = {
  ...oneOf(...NODE_ROLLOUT_STATUSES),
  description:
    '`has it` means delivered: the agent serves the revision. `applied` means that a process acknowledged it',
}
const nodeSteps = object({ node: text(), steps: array(object({ at: time, is: status }, { reason: text() })) })
const wave = object(
  {
    target: text(),
    nodes: { ...integer, description: 'the number of nodes that this wave adds' },
    counts: array(object({ at: time, nodes: mapOf(integer) })),
    ways: {
      ...array(nodeSteps),
      description:
        'the timeline of each node in a small wave, or of a sample in a large wave, problem nodes first',
    },
    troubled: integer,
  },
  { offeredAt: { ...time, description: 'omitted until the wave starts' } },
)
const timeline = object(
  {
    group: text(),
    revision: integer,
    waves: array(wave),
    phases: array(
      object({ at: time, seq: integer, state: text() }, { waitsFor: oneOf('person', 'bake'), until: time }),
    ),
    checks: array(object({ at: time, seq: integer, verdict: text(), findings: array(text()) })),
    decisions: array(
      object(
        { at: time, seq: integer, action: text() },
        { by: text('a caller, or `policy/NAME`'), detail: text() },
      ),
    ),
  },
  {
    unknown: text('why the timeline is missing or incomplete'),
    isPartial: {
      ...boolean,
      description: 'true if central is still reading the journal. Repeat the request for the rest',
    },
    upTo: time,
    endedAt: time,
    isUndone: boolean,
    leftOut: integer,
    way: nodeSteps,
  },
)
const { standings, statuses } = renamed(
  'standings',
  'statuses',
  array(object({ is: status, nodes: array(text()) })),
)

const nodeMap = object(
  {
    by: text(),
    choices: array(text()),
    counts: mapOf(integer),
    parts: array(object({ title: text(), standings }, { statuses })),
  },
  { revision: integer, leftOut: integer },
)

interface TimelineRequest {
  readonly Params: { readonly name: string; readonly revision: number }
  readonly Querystring: { readonly node?: string; readonly at?: number }
}

/** Routes for rollout timelines and the node map. */
export function timelineRoutes(app: FastifyInstance, context: ApiContext): void {
  const timelineSchema = routeSchema({
    access: 'filtered',
    tag: 'rollouts',
    summary: 'Get the rollout timeline of a revision: waves, nodes, checks and decisions',
    query: query({ node: text('a node whose timeline is returned in `way`'), ...historyAtQuery }),
    params: { ...nameParam, revision: integer },
    answers: { 200: timeline },
  })
  for (const [last, schema] of Object.entries({
    timeline: timelineSchema,
    course: { ...timelineSchema, deprecated: true },
  }))
    app.get<TimelineRequest>(
      `/api/v1/groups/:name/revisions/:revision/${last}`,
      { schema },
      async (request, reply) => {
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
    )

  const mapSchema = routeSchema({
    access: 'filtered',
    tag: 'nodes',
    summary: 'List all node names, grouped by a label and by rollout status',
    query: query({
      group: text('filter by group'),
      by: { ...text('a label name, or one of `group`, `version`, `revision` and `nothing`'), maxLength: 256 },
      ...atQuery,
    }),
    answers: { 200: nodeMap },
  })
  app.get<{ Querystring: NodeMapQuery }>('/api/v1/node-map', { schema: mapSchema }, async (request, reply) =>
    (await readsAt(context, request, reply)).nodeMap(request.query),
  )
}
