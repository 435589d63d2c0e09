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
  /** Response schemas by status. `null` means no body. */
  readonly answers: Readonly<Record<number, Schema | null>>
  /** Response media types. Defaults to JSON. */
  readonly produces?: readonly string[]
}

/** Builds a route schema for Fastify and the OpenAPI document, adding the common problem response. */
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

/** The responses of a route that creates a job, including with `Prefer: wait`. */
export const jobResponses: Readonly<Record<number, Schema>> = {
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

/** Builds a query schema from the common parameters and `own`. Unknown parameters are rejected. */
export function query(own: Readonly<Record<string, Schema>> = {}): Schema {
  return { type: 'object', properties: { ...consistency, ...own }, additionalProperties: false }
}

/** The `force` parameter of deletions. */
export const forceQuery: Readonly<Record<string, Schema>> = {
  force: {
    type: 'boolean',
    description:
      'delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources',
  },
}

/** Builds the query schema of a list. */
export function pageQuery(own: Readonly<Record<string, Schema>> = {}): Schema {
  return query({ ...paging, ...own })
}
