import { JSON_TYPE } from '../representations.ts'
import type { Access } from '../route-access.ts'
import { PROBLEM_MEDIA_TYPE } from '../../control/problem.ts'
import { closed, ref, type Schema, text } from '../../manifest/json-schema.ts'
import { PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX } from '../../control/rest-terms.ts'

interface Route {
  readonly access: Access
  readonly tag: string
  readonly summary: string
  readonly query?: Schema
  readonly params?: Readonly<Record<string, Schema>>
  readonly body?: Schema
  /** Status → schema of the JSON answer; an answer without a body is `null`. */
  readonly answers: Readonly<Record<number, Schema | null>>
  /** Media types of the answers, JSON unless said. */
  readonly produces?: readonly string[]
}

/** The schema of a route as fastify and the OpenAPI document want it; problems are common to all. */
export function routeSchema(route: Route): Record<string, unknown> {
  const produces = route.produces ?? [JSON_TYPE]
  const response: Record<string, unknown> = {
    default: {
      description: 'A problem (RFC 9457)',
      content: { [PROBLEM_MEDIA_TYPE]: { schema: ref('Problem') } },
    },
  }
  for (const [status, schema] of Object.entries(route.answers)) {
    const description = DESCRIPTIONS[status] ?? 'The answer'
    response[status] =
      schema === null
        ? { description, type: 'null' }
        : { description, content: Object.fromEntries(produces.map(type => [type, { schema }])) }
  }
  return {
    access: route.access,
    tags: [route.tag],
    summary: route.summary,
    querystring: route.query ?? query(),
    ...(route.params === undefined ? {} : { params: closed(route.params) }),
    ...(route.body === undefined ? {} : { body: route.body }),
    response,
    ...(route.access === 'public' ? { security: [] } : {}),
  }
}

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  200: 'Done',
  201: 'Created',
  202: 'Accepted and durable; `Location` is the job',
  204: 'Done, nothing to say',
  304: 'Not modified',
  422: 'The job ended without success',
  503: 'Not ready',
}

/** The answers of a route that makes a job, `Prefer: wait` included. */
export const jobAnswers: Readonly<Record<number, Schema>> = {
  200: ref('Job'),
  202: ref('Job'),
}

export const nameParam: Readonly<Record<string, Schema>> = { name: text() }

const consistency: Readonly<Record<string, Schema>> = {
  index: {
    type: 'string',
    pattern: '^[0-9]{1,15}-[0-9]{1,15}$',
    description: 'wait until this replica has folded this TIMELINE-SEQ',
  },
  fresh: { type: 'boolean', description: 'read behind a fenced barrier: linearizable' },
}

const paging: Readonly<Record<string, Schema>> = {
  limit: { type: 'integer', minimum: 1, maximum: PAGE_ITEMS_MAX, default: PAGE_ITEMS_DEFAULT },
  cursor: { type: 'string', minLength: 1, description: '`next` of the page before' },
}

/** The query of a route: what every route knows, and `own`. Unknown parameters are refused. */
export function query(own: Readonly<Record<string, Schema>> = {}): Schema {
  return { type: 'object', properties: { ...consistency, ...own }, additionalProperties: false }
}

/** Of a deletion. */
export const forceQuery: Readonly<Record<string, Schema>> = {
  force: {
    type: 'boolean',
    description:
      'also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there',
  },
}

/** The query of a list. */
export function pageQuery(own: Readonly<Record<string, Schema>> = {}): Schema {
  return query({ ...paging, ...own })
}
