import type {
  FastifyInstance,
  FastifyReply,
  FastifyRequest,
  HTTPMethods,
  RouteShorthandOptions,
} from 'fastify'
import { JSON_TYPE } from '../representations.ts'
import type { Access } from '../route-access.ts'
import { PROBLEM_MEDIA_TYPE } from '../../../core/contract/problem.ts'
import {
  array,
  boolean,
  closed,
  type Infer,
  ref,
  type Schema,
  text,
} from '../../../core/manifest/json-schema.ts'
import { PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX } from '../../../core/contract/rest-terms.ts'
import type { PageQuery } from '../cursor.ts'

type Members = Readonly<Record<string, Schema>>
type ValuesOf<Of> = { readonly [Name in keyof Of]: Infer<Of[Name]> }

/** A query parameter is optional, unless its schema has a default. */
type QueryOf<Of> = Partial<ValuesOf<Of>> & {
  readonly [Name in keyof Of as Of[Name] extends { default: unknown } ? Name : never]: Infer<Of[Name]>
}

/** Response schemas by status. `null` means no body. */
type ResponseSchemas = Readonly<Record<number, Schema | null>>

/** The types of a validated request. */
interface Parts<Params, Query, Body> {
  readonly Params: ValuesOf<Params>
  readonly Querystring: Query
  readonly Body: Body
}

interface Route<Params, Query, Body> extends Pick<
  RouteShorthandOptions,
  'config' | 'bodyLimit' | 'exposeHeadRoute'
> {
  readonly access: Access
  readonly tag: string
  readonly summary: string
  readonly query?: Schema<Query>
  readonly params?: Params
  readonly body?: Schema<Body>
  readonly answers: ResponseSchemas
  /** Response media types. Defaults to JSON. */
  readonly produces?: readonly string[]
  /**
   * Throws if the caller lacks the route's role. It runs when validation fails, so that such a caller gets 403 instead
   * of 400. The query and the body are invalid then, and only the path parameters may be read.
   */
  readonly roleCheck?: (request: FastifyRequest<Parts<Params, unknown, unknown>>) => unknown
  readonly handler: (request: FastifyRequest<Parts<Params, Query, Body>>, reply: FastifyReply) => unknown
}

/** Declares a route for Fastify and the OpenAPI document. The handler's request gets its types from the schemas. */
export function addRoute<Params extends Members, Query, Body>(
  app: FastifyInstance,
  method: HTTPMethods,
  url: string,
  route: Route<Params, Query, Body>,
): void {
  const { access, tag, summary, query: own, params, body, answers, produces, roleCheck, ...options } = route
  const schema = {
    access,
    tags: [tag],
    summary,
    querystring: own ?? query(),
    response: responsesOf(answers, produces),
    ...(params && { params: closed(params) }),
    ...(body && { body }),
    ...(access === 'public' && { security: [] }),
  }
  app.route<Parts<Params, Query, Body>>({
    ...options,
    method,
    url,
    schema,
    ...(roleCheck && {
      errorHandler(error, request) {
        if (error.validation !== undefined) roleCheck(request)
        // The application's error handler sends the response.
        throw error
      },
    }),
  })
}

/** Describes a route's responses, including the common problem response. */
function responsesOf(answers: ResponseSchemas, produces: readonly string[] = [JSON_TYPE]): object {
  const response: Record<string, unknown> = {
    default: {
      description: 'An error (RFC 9457 problem details)',
      content: { [PROBLEM_MEDIA_TYPE]: { schema: ref('Problem') } },
    },
  }
  for (const [status, schema] of Object.entries(answers)) {
    const description = DESCRIPTIONS[status] ?? 'OK'
    response[status] =
      schema === null
        ? { description, type: 'null' }
        : { description, content: Object.fromEntries(produces.map(type => [type, { schema }])) }
  }
  return response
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

/** The responses of a route that creates a job, or with `dryRun` only returns its diff. */
export const jobOrPreviewResponses: Readonly<Record<number, Schema>> = {
  ...jobResponses,
  200: { anyOf: [ref('Job'), ref('Preview')] },
}

export const nameParam = { name: text() }

const consistency: Members = {
  index: {
    type: 'string',
    pattern: '^[0-9]{1,15}-[0-9]{1,15}$',
    description: 'wait until this central has applied the journal up to this TIMELINE-SEQ',
  },
  fresh: { type: 'boolean', description: 'perform a linearizable read' },
}

const paging: Members = {
  limit: { type: 'integer', minimum: 1, maximum: PAGE_ITEMS_MAX, default: PAGE_ITEMS_DEFAULT },
  cursor: { type: 'string', minLength: 1, description: 'the `next` value of the previous page' },
}

/** Builds a query schema from the common parameters and `own`. Unknown parameters are rejected. */
export function query<Own extends Members = {}, Always extends Members = {}>(
  own?: Own,
  required?: Always,
): Schema<QueryOf<Own> & ValuesOf<Always>> {
  const properties = { ...consistency, ...required, ...own }
  return { type: 'object', properties, required: Object.keys(required ?? {}), additionalProperties: false }
}

/** The `force` parameter of deletions. */
export const forceQuery = {
  force: {
    ...boolean,
    description:
      'delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources',
  },
}

export const dryRunQuery = {
  dryRun: { ...boolean, description: 'change nothing, and return the effective change in each group' },
}

export const urgentQuery = {
  urgent: {
    ...boolean,
    description:
      'skip group order, soak times, windows and waves. Requires `Konor-Message`, and the rights to promote and to skip the wait in each group',
  },
}

export const ignoreRequestsQuery = {
  ignoreRequests: {
    ...boolean,
    description:
      'the failed requests are intended: keep the waves, and neither judge nor flag requests. Requires the right to promote in each group',
  },
}

export const allowJumpQuery = {
  allowJump: {
    ...array(text()),
    description:
      'accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable)',
  },
}

export const forceChangeQuery = {
  force: {
    ...boolean,
    description:
      'accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled',
  },
}

export const supersedeQuery = {
  supersede: {
    ...boolean,
    description: 'abort the current rollout instead of waiting for it, even if it changes other keys',
  },
}

/** Builds the query schema of a list. */
export function pageQuery<Own extends Members = {}>(own?: Own): Schema<QueryOf<Own> & PageQuery> {
  return { type: 'object', properties: { ...consistency, ...paging, ...own }, additionalProperties: false }
}

export const keepEditsQuery = {
  keepEdits: {
    ...boolean,
    description:
      'keep each edited key that its manifest has not changed since the last apply. The default is true, except with `ifSpec` or `If-Match`',
  },
  skipRejected: {
    ...boolean,
    description: 'with `keepEdits`, do not offer a rejected value again. The default is that of `keepEdits`',
  },
  redeliver: {
    ...text('with `keepEdits`, also deliver the undone or stopped values of this job'),
    pattern: '^[0-9a-z]{6,26}$',
  },
}
