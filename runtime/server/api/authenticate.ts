import { unescape } from 'node:querystring'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { type Address, restOf } from '../../../actors/vocabulary/address.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { apiKeyDigest } from '../../core/contract/access-views.ts'
import type { VerifiedToken } from '../../core/identity/identity-provider.ts'
import { digestOf, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Admitted, Caller, Holder } from '../../core/contract/caller.ts'
import { IDEMPOTENCY_KEY_LENGTH_MAX, MESSAGE_LENGTH_MAX } from '../../core/contract/rest-terms.ts'
import type { ApiContext } from './api-context.ts'
import { recordAccessStep } from './route-access.ts'
import { type BrowserSession, type Sessions, setSessionCookie } from './sessions/sessions.ts'

/** Methods with which the page in a browser only reads. */
const READING = new Set(['GET', 'HEAD'])
/** Tokens of identity providers are JWTs: three parts, the first of which is a JSON object. API keys have no dots. */
const TOKEN = /^ey[\w-]*\.[\w-]+\.[\w-]*$/

/**
 * Demands an API key or a token of the identity provider (`X-API-Key`, or bearer), or the session of a browser that
 * showed one, on every route whose schema does not do without. Keys are compared inside `Control`, which stores hashes
 * only.
 */
export function demandApiKey(app: FastifyInstance, context: ApiContext): void {
  const { control, sessions } = context
  app.addHook('onRequest', async (request, reply) => {
    if (request.routeOptions.schema?.security?.length === 0) return
    const key = presentedKey(request)
    if (key !== undefined && TOKEN.test(key)) return admit(app, context, request, reply, key)
    const session = key === undefined ? sessions.in(request.headers.cookie) : undefined
    request.holder = key === undefined ? session?.holder : { keyDigest: apiKeyDigest(key) }
    request.principal = request.holder && control.principalOf(request.holder)
    if (request.principal === undefined) {
      const why =
        key === undefined
          ? 'no API key: send one in the X-API-Key header or as a bearer token'
          : 'the API key is invalid'
      await app.deny(request, reply, why)
    }
    if (session !== undefined) continueSession(sessions, session, request, reply)
  })
}

/** Whether what the sender of a request showed is still good: an answer may take hours. */
export function stillHolds(
  { control, sessions, clock }: Pick<ApiContext, 'control' | 'sessions' | 'clock'>,
  { holder, session, holdsUntilMs }: FastifyRequest,
): boolean {
  if (holder === undefined || control.principalOf(holder) === undefined) return false
  if (holdsUntilMs !== undefined && clock.wallMs() >= holdsUntilMs) return false
  // A browser that has used its session meanwhile comes back at once, with one that lasts longer.
  return session === undefined || (sessions.isOpen(session) && clock.wallMs() < session.untilMs)
}

/** Somebody with a token of the identity provider. */
async function admit(
  app: FastifyInstance,
  { control, centrals, options: { identity } }: ApiContext,
  request: FastifyRequest,
  reply: FastifyReply,
  token: string,
): Promise<void> {
  if (identity === undefined)
    return app.deny(
      request,
      reply,
      'this central accepts only API keys, because it was started without --oidc-issuer',
    )
  const vouched = await vouchedFor(app, request, reply, identity.verify(token))
  request.holder = { person: vouched.name }
  request.holdsUntilMs = vouched.expiresAtMs
  try {
    request.principal = await control.meet(vouched)
  } catch (thrown) {
    if (centrals === undefined || !isKonorError(thrown, 'KONOR_ENGINE_NO_LEADER')) throw thrown
    request.isUnmet = true
    return
  }
  if (request.principal === undefined) throw inNoTeam(vouched)
  // Somebody else may have had this name before: what is open is theirs alone.
  request.holder = { person: restOf(request.principal.principal as Address) }
}

/** A token that is not good counts as a bad key does. */
export async function vouchedFor(
  app: FastifyInstance,
  request: FastifyRequest,
  reply: FastifyReply,
  verifying: Promise<VerifiedToken>,
): Promise<VerifiedToken> {
  try {
    return await verifying
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_API_UNAUTHENTICATED')) throw thrown
    return app.deny(request, reply, thrown.message)
  }
}

export function inNoTeam({ name, claims, untold }: VerifiedToken): KonorError {
  if (untold !== undefined) {
    const message = `${name} is not in any team: the identity provider omitted ${untold.join(' and ')} from the token. Entra ID does this for users in more than about 200 groups. Configure it to send only the groups that are assigned to the application, or use app roles`
    return new KonorError('KONOR_API_NO_TEAM', message)
  }
  const has = Object.keys(claims).sort().join(', ')
  const message = `${name} is not in any team: no Team matches the token's claims (${has})`
  return new KonorError('KONOR_API_NO_TEAM', message)
}

function continueSession(
  sessions: Sessions,
  session: BrowserSession,
  request: FastifyRequest,
  reply: FastifyReply,
): void {
  if (!READING.has(request.method) && !sessions.isCsrfOf(session, request.headers['x-konor-csrf'])) {
    throw new KonorError(
      'KONOR_API_CSRF',
      'browser writes require the X-Konor-CSRF header: get its value from GET /api/v1/session',
    )
  }
  request.session = session
  const prolonged = sessions.prolonged(session)
  if (prolonged !== undefined) setSessionCookie(sessions, prolonged, request, reply)
}

function presentedKey({ headers }: FastifyRequest): string | undefined {
  const key = headers['x-api-key']
  if (typeof key === 'string' && key !== '') return key
  return /^Bearer\s+(\S+)\s*$/i.exec(headers.authorization ?? '')?.[1]
}

declare module 'fastify' {
  interface FastifyRequest {
    /** The caller; set by the authentication hook, so always there in a handler that is not public. */
    principal: Admitted | undefined
    /** What they showed. */
    holder: Holder | undefined
    /** When that ends by itself: of a token. */
    holdsUntilMs: number | undefined
    /** The caller is new to the cluster: the leader has to record them first. */
    isUnmet: boolean
    /** The session of a browser; undefined for a caller that sent the key itself. */
    session: BrowserSession | undefined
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

/** The authenticated sender of a request. */
export function admittedOf({ principal }: FastifyRequest): Admitted {
  if (principal === undefined) throw new KonorError('KONOR_API_UNAUTHENTICATED', 'an API key is required')
  return principal
}

/** The caller of a request, with all that tells a repetition from a second request. */
export function callerOf(request: FastifyRequest): Caller {
  const { principal, scopes } = admittedOf(request)
  const idempotencyKey = idempotencyKeyOf(request)
  recordAccessStep(request, 'caller')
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
  return `${admittedOf(request).principal} ${request.ip}`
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

/**
 * The digest is kept in the journal, and a reader of the journal could guess at bodies until one fits. So it covers the
 * idempotency key too, which is in no record.
 */
function digestsOf(
  request: FastifyRequest,
  idempotencyKey: string,
): Pick<Caller, 'requestDigest' | 'formerDigest'> {
  const digest = digestOfRequest(request)
  if (request.routeOptions.config.holdsValues !== true) return { requestDigest: digest }
  return { requestDigest: digestOf([idempotencyKey, digest]), formerDigest: digest }
}

/** The digest covers what the request does: its method, its address with the query, its precondition and its body. */
function digestOfRequest(request: FastifyRequest) {
  const { method, url, headers } = request
  const head = JSON.stringify([method, url, headers['if-match'] ?? null, headers['if-none-match'] ?? null])
  return digestOfBytes(Buffer.concat([Buffer.from(`${head}\n`), request.bodyBytes ?? Buffer.alloc(0)]))
}
