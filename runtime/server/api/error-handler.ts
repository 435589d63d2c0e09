import { STATUS_CODES } from 'node:http'
import type { Socket } from 'node:net'
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { type ErrorDetail, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { exampleOf } from '../../core/manifest/schema-messages.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { PROBLEM_MEDIA_TYPE, problemOf } from '../../core/contract/problem.ts'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import type { Random } from '../../lib/ports/random.ts'
import { continueTrace } from '../../core/contract/rest-terms.ts'
import type { ApiContext } from './api-context.ts'
import { withoutHiddenGroups } from '../../core/governance/hidden-groups.ts'

/**
 * Converts every thrown error to a problem document. Coded errors use the error table, and framework errors are mapped
 * to codes.
 */
export function handleErrors(app: FastifyInstance, { logger, control }: ApiContext): void {
  app.setErrorHandler((thrown: FastifyError, request, reply) => {
    const error = withoutHiddenGroups(toKonorError(thrown), () =>
      control.readerOf(request.principal?.principal ?? ''),
    )
    if (error.spec.status >= 500)
      logger.error({ err: thrown, code: error.code, traceId: request.traceId }, 'request failed')
    return sendProblem(error, request, reply)
  })
}

/** Sends `error` as a problem document, merged with `members`, such as a failed job. */
export function sendProblem(
  error: KonorError,
  request: FastifyRequest,
  reply: FastifyReply,
  members: object = {},
): FastifyReply {
  const { status, retryable } = error.spec
  // Closing now would reset a client that is still sending, and it would lose the response. Discard the remaining body
  // instead, up to the request timeout.
  if (status === 413) reply.removeHeader('connection')
  if ((status === 429 || status === 503) && retryable && !reply.hasHeader('Retry-After'))
    reply.header('Retry-After', '1')
  return reply
    .status(status)
    .type(PROBLEM_MEDIA_TYPE)
    .send(
      Buffer.from(JSON.stringify({ ...members, ...problemOf(error, request.originalUrl, request.traceId) })),
    )
}

const FRAMEWORK_CODES: Readonly<Record<string, KonorError['code']>> = {
  FST_ERR_CTP_BODY_TOO_LARGE: 'KONOR_API_BODY_TOO_LARGE',
  FST_ERR_CTP_INVALID_MEDIA_TYPE: 'KONOR_API_UNSUPPORTED_MEDIA_TYPE',
  FST_ERR_CTP_INVALID_CONTENT_LENGTH: 'KONOR_API_MALFORMED_BODY',
  FST_ERR_BAD_URL: 'KONOR_API_INVALID_REQUEST',
  FST_ERR_MAX_PARAM_LENGTH: 'KONOR_API_INVALID_REQUEST',
}

/**
 * Converts a thrown error to a `KonorError`. Anything that is neither coded nor a client error becomes an internal
 * error.
 */
export function toKonorError(thrown: FastifyError): KonorError {
  if (thrown instanceof KonorError) return thrown
  if (thrown.validation !== undefined) return schemaViolation(thrown)
  const code = FRAMEWORK_CODES[thrown.code]
  if (code !== undefined) return new KonorError(code, thrown.message, { cause: thrown })
  if (thrown.statusCode !== undefined && thrown.statusCode >= 400 && thrown.statusCode < 500)
    return new KonorError('KONOR_API_INVALID_REQUEST', thrown.message, { cause: thrown })
  return new KonorError('KONOR_API_INTERNAL', "internal error: see central's log for the cause", {
    cause: thrown,
  })
}

function schemaViolation(thrown: FastifyError): KonorError {
  const where = thrown.validationContext ?? 'body'
  const errors = (thrown.validation ?? []).map(
    ({ instancePath, message = 'is not valid', params, ...error }): ErrorDetail => {
      const allowed = Array.isArray(params['allowedValues']) ? `: ${params['allowedValues'].join(', ')}` : ''
      const extra = params['additionalProperty']
      const { parentSchema } = error as { readonly parentSchema?: Schema }
      const isText = error.keyword === 'pattern' || error.keyword === 'not'
      const example = isText ? exampleOf(parentSchema) : undefined
      const expectation = example === undefined ? message : `must be ${example}`
      const what =
        extra === undefined ? `${expectation}${allowed}` : `${expectation}: ${JSON.stringify(extra)}`
      return where === 'body'
        ? { pointer: instancePath, message: what }
        : {
            message: `${where === 'querystring' ? 'query parameter' : where} ${instancePath.slice(1)} ${what}`,
          }
    },
  )
  const first = errors[0]
  const detail = first === undefined ? thrown.message : `${first.pointer ?? ''} ${first.message}`.trim()
  return new KonorError('KONOR_API_INVALID_REQUEST', `invalid ${where}: ${detail}`, {
    errors,
    cause: thrown,
  })
}

interface KnownRoute {
  readonly pattern: RegExp
  readonly methods: Set<string>
}

/** Responds with 405 and `Allow` for a known path, and 404 otherwise. Call before declaring routes. */
export function handleUnknownRoutes(app: FastifyInstance): void {
  const known = new Map<string, KnownRoute>()
  app.addHook('onRoute', ({ url, method }) => {
    const route = known.get(url) ?? { pattern: patternOf(url), methods: new Set<string>() }
    for (const name of [method].flat()) route.methods.add(name)
    known.set(url, route)
  })
  app.setNotFoundHandler((request, reply) => {
    const pathname = request.url.split('?', 1)[0] ?? ''
    const allowed = [...known.values()].find(({ pattern }) => pattern.test(pathname))?.methods
    if (allowed === undefined)
      throw new KonorError('KONOR_API_NOT_FOUND', `route ${request.method} ${request.originalUrl} not found`)
    reply.header('Allow', [...allowed].sort().join(', '))
    throw new KonorError(
      'KONOR_API_METHOD_NOT_ALLOWED',
      `this route supports only ${[...allowed].sort().join(', ')}`,
    )
  })
}

function patternOf(url: string): RegExp {
  const source = url.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(/:[a-zA-Z]+/g, '[^/]+')
  return new RegExp(`^${source}$`)
}

/** Responds to malformed HTTP with a problem document and closes the connection. */
export function handleClientError(
  cause: Error & { readonly code?: string },
  socket: Pick<Socket, 'writable' | 'end' | 'destroy'>,
  random: Random,
): void {
  // The client has disconnected.
  if (cause.code === 'ECONNRESET' || !socket.writable) return void socket.destroy()
  const error = errorOf(cause)
  const body = JSON.stringify(problemOf(error, '', traceIdOf(continueTrace(undefined, random)) ?? ''))
  const { status } = error.spec
  const head = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`,
    `Content-Type: ${PROBLEM_MEDIA_TYPE}`,
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ]
  // Destroy the socket, or a client that never closes its side would block shutdown.
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`, () => socket.destroy())
}

function errorOf(cause: Error & { readonly code?: string }): KonorError {
  switch (cause.code) {
    case 'HPE_HEADER_OVERFLOW':
      return new KonorError('KONOR_API_HEADERS_TOO_LARGE', 'the URL and headers exceed 16 KiB', {
        cause,
      })
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return new KonorError('KONOR_API_REQUEST_TIMEOUT', 'timed out while reading the request', { cause })
    default:
      return new KonorError('KONOR_API_INVALID_REQUEST', `malformed HTTP request: ${cause.message}`, {
        cause,
      })
  }
}

/** Returns the error for a request that passed its schema but is still invalid. */
export function invalidRequest(message: string): KonorError {
  return new KonorError('KONOR_API_INVALID_REQUEST', message, { errors: [{ message }] })
}
