import { JSON_TYPE } from '../representations.ts'
import type { Access } from '../route-access.ts'
import { PROBLEM_MEDIA_TYPE } from '../../../core/contract/problem.ts'
import { closed, ref, type Schema, text } from '../../../core/manifest/json-schema.ts'
import { PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX } from '../../../core/contract/rest-terms.ts'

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
      description: 'An error (RFC 9457 problem details)',
      content: { [PROBLEM_MEDIA_TYPE]: { schema: ref('Problem') } },
    },
  }
  for (const [status, schema] of Object.entries(route.answers)) {
    const description = DESCRIPTIONS[status] ?? 'OK'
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
  202: 'Accepted and stored durably. `Location` is the URL of the job',
  204: 'No content',
  304: 'Not modified',
  422: 'The job did not succeed',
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
    description: 'wait until this central has applied the journal up to this TIMELINE-SEQ',
  },
  fresh: { type: 'boolean', description: 'perform a linearizable read' },
}

const paging: Readonly<Record<string, Schema>> = {
  limit: { type: 'integer', minimum: 1, maximum: PAGE_ITEMS_MAX, default: PAGE_ITEMS_DEFAULT },
  cursor: { type: 'string', minLength: 1, description: 'the `next` value of the previous page' },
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
      'delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources',
  },
}

/** The query of a list. */
export function pageQuery(own: Readonly<Record<string, Schema>> = {}): Schema {
  return query({ ...paging, ...own })
}
