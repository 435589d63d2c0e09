import { unescape } from 'node:querystring'
import type { FastifyRequest } from 'fastify'
import { digestOf, digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Admitted, Caller, Holder } from '../control/caller.ts'
import { IDEMPOTENCY_KEY_LENGTH_MAX, MESSAGE_LENGTH_MAX } from '../control/rest-terms.ts'
import type { Session } from './sessions/session.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** The caller; set by the authentication hook, so always there in a handler that is not public. */
    principal: Admitted | undefined
    /** What they showed. */
    holder: Holder | undefined
    /** When that ends by itself: of a token. */
    holdsUntilMs: number | undefined
    /** Somebody of whom this central has to hear through the leader first. */
    isUnmet: boolean
    /** The session of a browser; undefined for a caller that sent the key itself. */
    session: Session | undefined
    /** The address of the client, when another central passed its request on; undefined when the client asked here. */
    askedFrom: string | undefined
    /** W3C trace context that this request goes on with. */
    traceparent: string
    traceId: string
    /** The body as it came, for digests; undefined without a body. */
    bodyBytes: Buffer | undefined
    /** Wall of the monotonic clock at arrival, for the duration metric. */
    arrivedMs: number
  }
}

/** The caller of a request, with all that tells a repetition from a second request. */
export function callerOf(request: FastifyRequest): Caller {
  if (request.principal === undefined) throw new KonorError('KONOR_API_UNAUTHENTICATED', 'send an API key')
  const idempotencyKey = idempotencyKeyOf(request)
  const { principal, scopes } = request.principal
  return {
    principal,
    scopes,
    traceparent: request.traceparent,
    ip: request.askedFrom ?? request.ip,
    ...messageOf(request),
    ...(idempotencyKey === undefined ? {} : { idempotencyKey, ...digestsOf(request, idempotencyKey) }),
  }
}

/** The same caller for what a request does second: under its own key the first part is remembered already. */
export function callerOfSecond(caller: Caller): Caller {
  const { idempotencyKey } = caller
  // No client can send a key with a space.
  return idempotencyKey === undefined ? caller : { ...caller, idempotencyKey: `${idempotencyKey} second` }
}

/** A client: a key at an address, since many people and programs may share one key. */
export function clientOf(request: FastifyRequest): string {
  return `${callerOf(request).principal} ${request.ip}`
}

function idempotencyKeyOf(request: FastifyRequest): string | undefined {
  const key = request.headers['idempotency-key']
  if (key === undefined) return undefined
  if (typeof key === 'string' && key.length <= IDEMPOTENCY_KEY_LENGTH_MAX && /^[\x21-\x7e]+$/.test(key))
    return key
  const expected = `header Idempotency-Key: expected 1 to ${IDEMPOTENCY_KEY_LENGTH_MAX} visible ASCII characters`
  throw new KonorError('KONOR_API_INVALID_REQUEST', expected, { errors: [{ message: expected }] })
}

/** What is not ASCII comes percent-encoded. A `%` that encodes nothing, as in `50% more`, stays. */
function messageOf({ headers }: FastifyRequest): Pick<Caller, 'message'> {
  const message = unescape(String(headers['konor-message'] ?? '')).trim()
  if (message === '') return {}
  if (message.length <= MESSAGE_LENGTH_MAX && !/\p{Cc}/u.test(message)) return { message }
  const expected = `header Konor-Message (--message): expected one line of at most ${MESSAGE_LENGTH_MAX} characters`
  throw new KonorError('KONOR_API_INVALID_REQUEST', expected, { errors: [{ message: expected }] })
}

/** Routes whose bodies may hold what is to be sealed. */
const HOLD_VALUES = /^\/api\/v1\/(apply|config|requests)\b/

/**
 * The digest is kept in the journal, and a reader of the journal could guess at bodies until one fits. So it covers the
 * idempotency key too, which is in no record.
 */
function digestsOf(
  request: FastifyRequest,
  idempotencyKey: string,
): Pick<Caller, 'requestDigest' | 'formerDigest'> {
  const digest = digestOfRequest(request)
  if (!HOLD_VALUES.test(request.url)) return { requestDigest: digest }
  return { requestDigest: digestOf([idempotencyKey, digest]), formerDigest: digest }
}

/** The digest covers what the request does: its method, its address with the query, its precondition and its body. */
function digestOfRequest(request: FastifyRequest) {
  const { method, url, headers } = request
  const head = JSON.stringify([method, url, headers['if-match'] ?? null, headers['if-none-match'] ?? null])
  return digestOfBytes(Buffer.concat([Buffer.from(`${head}\n`), request.bodyBytes ?? Buffer.alloc(0)]))
}
