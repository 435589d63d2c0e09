import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import {
  array,
  boolean,
  closed,
  nullable,
  text,
  integer,
  type Schema,
} from '../../../core/manifest/json-schema.ts'
import { nameSchema, nodeLabelsSchema, pathSchema } from '../../../core/manifest/schemas.ts'
import type { ApiContext } from '../api-context.ts'
import { readerOf } from '../consistency.ts'
import { listed } from '../guard-reads.ts'
import { callerOf } from '../authenticate.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { pageOf } from '../schemas/components.ts'
import { query, nameParam, pageQuery, addRoute } from '../schemas/route-schema.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { parseDuration } from '../../../../actors/domain/duration.ts'
import { timeout } from '../../../../policies/kit/option-schemas.ts'
import { keyOwner, operatorKey, newApiKeySchema } from '../../../core/contract/access-views.ts'
import { newTokenSchema } from '../../../core/contract/token-views.ts'

const tag = 'keys'

/** Routes for the API keys of users and services. */
export function keyRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  addRoute(app, 'POST', '/api/v1/keys', {
    access: 'command',
    tag,
    summary: 'Create an API key. The secret is returned only once',
    body: closed(
      { name: text() },
      {
        readOnly: boolean,
        operator: operatorKey,
        teams: array(text()),
        person: keyOwner,
        expires: expiresSchema,
      },
    ),
    answers: { 201: newApiKeySchema },
    async handler(request, reply) {
      const { expires, ...wanted } = request.body
      const expiry = expires === undefined ? {} : { expiresInMs: expiryMs(expires) }
      const created = await control.createApiKey({ ...wanted, ...expiry }, callerOf(request))
      return reply.status(201).header('Location', `/api/v1/keys/${created.id}`).send(created)
    },
  })

  addRoute(app, 'POST', '/api/v1/keys/rotation', {
    access: 'command',
    tag,
    summary: 'Rotate the root key. Call this with the current root key. The response contains the new one',
    answers: { 201: newApiKeySchema },
    handler: async (request, reply) => reply.status(201).send(await control.rotateRootKey(callerOf(request))),
  })

  addRoute(app, 'GET', '/api/v1/keys', {
    access: 'filtered',
    tag,
    summary: 'List API keys, without their secrets',
    query: pageQuery(),
    answers: { 200: pageOf('ApiKey') },
    handler: async request =>
      withOpaqueCursor(
        'keys',
        control.apiKeys(pageRequest('keys', request.query), listed(readerOf(context, request), 'key')),
      ),
  })

  addRoute(app, 'DELETE', '/api/v1/keys/:id', {
    access: 'command',
    tag,
    summary: "Revoke an API key. With `person/NAME`, lock out a user's sessions, tokens and keys",
    params: { id: text() },
    query: query({
      keepTokens: {
        ...boolean,
        description: "pass the key's join tokens to the caller, instead of ending them",
      },
    }),
    answers: { 204: null },
    async handler(request, reply) {
      await control.revokeApiKey(request.params.id, callerOf(request), request.query)
      return reply.status(204).send()
    },
  })

  addRoute(app, 'POST', '/api/v1/keys/:id/allow', {
    access: 'command',
    tag,
    summary: 'Restore access for `person/NAME`. The user must sign in again',
    params: { id: text() },
    answers: { 204: null },
    async handler(request, reply) {
      await control.allowUser(request.params.id, callerOf(request))
      return reply.status(204).send()
    },
  })
}

interface TokenBody {
  readonly group?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly namespace?: string
  readonly uses?: number
  readonly ephemeral?: boolean
  readonly expires?: string
}

function tokenCreation(app: FastifyInstance, { control }: ApiContext): void {
  const fields = {
    labels: {
      ...nodeLabelsSchema,
      description:
        'token labels for each node that joins with this token. Group selectors match these labels',
    },
    namespace: { ...pathSchema, description: 'the Namespace that owns the nodes (default: none)' },
    uses: { ...integer, minimum: 1, maximum: 1_000_000 },
    ephemeral: {
      ...boolean,
      description:
        'creates ephemeral nodes, which central removes after they stop. `uses` then limits concurrent nodes',
    },
    expires: expiresSchema,
  } as const
  const answers = { 201: newTokenSchema }
  const create = async (body: TokenBody, request: FastifyRequest, reply: FastifyReply) => {
    const { group, labels, namespace, uses, expires, ephemeral } = body
    if (labels === undefined && namespace !== undefined) throw invalid('/namespace', 'requires labels')
    const wanted = {
      ...(labels && { binds: { labels, ...(namespace !== undefined && { namespace }) } }),
      ...(uses === undefined ? {} : { uses }),
      ...(ephemeral === undefined ? {} : { ephemeral }),
      ...(expires === undefined ? {} : { expiresInMs: expiryMs(expires) }),
    }
    const created = await control.createToken(group, wanted, callerOf(request))
    return reply.status(201).header('Location', `/api/v1/tokens/${created.id}`).send(created)
  }

  addRoute(app, 'POST', '/api/v1/groups/:name/tokens', {
    access: 'command',
    tag: 'tokens',
    summary: 'Create a join token for a group. The secret is returned only once',
    params: nameParam,
    body: nullable(closed({}, fields)),
    answers,
    handler: (request, reply) => create({ ...request.body, group: request.params.name }, request, reply),
  })

  addRoute(app, 'POST', '/api/v1/tokens', {
    access: 'command',
    tag: 'tokens',
    summary: 'Create a join token for labels, a group, or both. The secret is returned only once',
    body: closed({}, { group: nameSchema, ...fields }),
    answers,
    handler: (request, reply) => create(request.body, request, reply),
  })
}

export function tokenRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  tokenCreation(app, context)

  addRoute(app, 'GET', '/api/v1/tokens', {
    access: 'filtered',
    tag: 'tokens',
    summary: 'List join tokens',
    query: pageQuery(),
    answers: { 200: pageOf('Token') },
    handler: async request =>
      withOpaqueCursor(
        'tokens',
        control.tokens(pageRequest('tokens', request.query), listed(readerOf(context, request), 'token')),
      ),
  })

  addRoute(app, 'DELETE', '/api/v1/tokens/:id', {
    access: 'command',
    tag: 'tokens',
    summary: 'Revoke a join token',
    params: { id: text() },
    answers: { 204: null },
    async handler(request, reply) {
      await control.revokeToken(request.params.id, callerOf(request))
      return reply.status(204).send()
    },
  })
}

/** The `expires` field of keys and tokens. */
const expiresSchema: Schema<string> = { ...timeout, examples: ['30m', '24h', '7d'] }

/** Parses `expires` to milliseconds. Throws `KONOR_API_INVALID_REQUEST` unless it is a positive duration. */
function expiryMs(text: string): number {
  const expiresInMs = parseDuration(text)
  if (expiresInMs !== undefined && expiresInMs > 0) return expiresInMs
  const message = 'expected a positive duration of less than 100 years, such as 30m, 24h or 7d'
  throw invalid('/expires', message)
}

function invalid(pointer: string, message: string): KonorError {
  return new KonorError('KONOR_API_INVALID_REQUEST', `${pointer}: ${message}`, {
    errors: [{ pointer, message }],
  })
}
