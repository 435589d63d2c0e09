import { createHash } from 'node:crypto'
import { unescape } from 'node:querystring'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { type Address, pathAfterKind } from '../../../actors/domain/address.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { apiKeyDigest } from '../../core/contract/access-views.ts'
import type { VerifiedToken } from '../../core/identity/identity-provider.ts'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import type { Arrival, AuthenticatedCaller, Caller, CredentialHolder } from '../../core/contract/caller.ts'
import { IDEMPOTENCY_KEY_LENGTH_MAX } from '../../core/contract/rest-terms.ts'
import type { ApiContext } from './api-context.ts'
import { recordAccessStep } from './route-access.ts'
import { type BrowserSession, type Sessions, setSessionCookie } from './sessions/sessions.ts'
import { joinedMessage } from '../../core/contract/change-message.ts'
import { invalidRequest } from './error-handler.ts'

/** Safe methods, which need no CSRF token. */
const SAFE_METHODS = new Set(['GET', 'HEAD'])
/** Matches a JWT, which has three parts and starts with a JSON object. API keys contain no dots. */
const TOKEN = /^ey[\w-]*\.[\w-]+\.[\w-]*$/

/**
 * Requires an API key or identity provider token (`X-API-Key` or bearer), or a browser session, on every route that is
 * not public. `Control` compares keys and stores only their hashes.
 */
export function requireAuthentication(app: FastifyInstance, context: ApiContext): void {
  const { control, sessions } = context
  app.addHook('onRequest', async (request, reply) => {
    if (request.routeOptions.schema?.security?.length === 0) return
    const key = presentedKey(request)
    if (key !== undefined && TOKEN.test(key)) return authenticateToken(app, context, request, reply, key)
    const session = key === undefined ? sessions.fromCookies(request.headers.cookie) : undefined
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

/** Whether the request's credential is still valid. A response may stream for hours. */
export function isCredentialValid(
  { control, sessions, clock }: Pick<ApiContext, 'control' | 'sessions' | 'clock'>,
  { holder, session, holdsUntilMs }: FastifyRequest,
): boolean {
  if (holder === undefined || control.principalOf(holder) === undefined) return false
  if (holdsUntilMs !== undefined && clock.wallMs() >= holdsUntilMs) return false
  // A browser whose session was extended in the meantime reconnects at once with the newer cookie.
  return session === undefined || (sessions.isOpen(session) && clock.wallMs() < session.untilMs)
}

/** Authenticates an identity provider token. */
async function authenticateToken(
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
  const verified = await verifyOrDeny(app, request, reply, identity.verify(token))
  request.holder = { person: verified.name }
  request.holdsUntilMs = verified.expiresAtMs
  try {
    request.principal = await control.authenticateUser(verified)
  } catch (thrown) {
    if (centrals === undefined || !isKonorError(thrown, 'KONOR_ENGINE_NO_LEADER')) throw thrown
    request.isUnmet = true
    return
  }
  if (request.principal === undefined) throw noTeamError(verified)
  // Another user may have had this name before. Use the resolved principal, so that open sessions and streams belong
  // only to this user.
  request.holder = { person: pathAfterKind(request.principal.principal as Address) }
}

/** An invalid token counts as a failed attempt, like an invalid key. */
export async function verifyOrDeny(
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

export function noTeamError({ name, claims, untold }: VerifiedToken): KonorError {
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
  if (!SAFE_METHODS.has(request.method) && !sessions.isCsrfOf(session, request.headers['x-konor-csrf'])) {
    throw new KonorError(
      'KONOR_API_CSRF',
      'browser writes require the X-Konor-CSRF header: get its value from GET /api/v1/session',
    )
  }
  request.session = session
  const prolonged = sessions.extendIfDue(session)
  if (prolonged !== undefined) setSessionCookie(sessions, prolonged, request, reply)
}

function presentedKey({ headers }: FastifyRequest): string | undefined {
  const key = headers['x-api-key']
  if (typeof key === 'string' && key !== '') return key
  return /^Bearer\s+(\S+)\s*$/i.exec(headers.authorization ?? '')?.[1]
}

declare module 'fastify' {
  interface FastifyRequest {
    /** The caller. The authentication hook sets it for every non-public route. */
    principal: AuthenticatedCaller | undefined
    /** The credential that the caller presented. */
    holder: CredentialHolder | undefined
    /** When the credential expires, if it is a token. */
    holdsUntilMs: number | undefined
    /** The user is new to the cluster, and the leader must record them first. */
    isUnmet: boolean
    /** The browser session. Undefined if the caller sent a key. */
    session: BrowserSession | undefined
    /** The client's address, if another central forwarded the request. */
    askedFrom: string | undefined
    /** The W3C trace context of this request. */
    traceparent: string
    traceId: string
    /** The idempotency digest of a request with a body. */
    digest: Digest | undefined
    /** Monotonic arrival time, for the duration metric. */
    arrivedMs: number
    /** See `Caller.arrival`. Set only for writes. */
    arrival: Arrival | undefined
  }
}

/** Returns the authenticated sender of a request. */
export function authenticatedCallerOf({ principal }: FastifyRequest): AuthenticatedCaller {
  if (principal === undefined) throw new KonorError('KONOR_API_UNAUTHENTICATED', 'an API key is required')
  return principal
}

/** Returns the caller of a request, including the fields that distinguish a retry from a new request. */
export function callerOf(request: FastifyRequest): Caller {
  const { principal, scopes } = authenticatedCallerOf(request)
  const idempotencyKey = idempotencyKeyOf(request)
  recordAccessStep(request, 'caller')
  return {
    principal,
    scopes,
    traceparent: request.traceparent,
    ip: request.askedFrom ?? request.ip,
    ...(request.arrival !== undefined && { arrival: request.arrival }),
    ...messageOf(request),
    ...(idempotencyKey === undefined ? {} : { idempotencyKey, ...digestsOf(request, idempotencyKey) }),
  }
}

/** Derives the caller for a request's second write. The first write already used the original idempotency key. */
export function callerForSecondWrite(caller: Caller): Caller {
  const { idempotencyKey } = caller
  // No client can send a key with a space.
  return idempotencyKey === undefined ? caller : { ...caller, idempotencyKey: `${idempotencyKey} second` }
}

/** Identifies a client by key and address, because many users and programs may share one key. */
export function clientOf(request: FastifyRequest): string {
  return `${authenticatedCallerOf(request).principal} ${request.ip}`
}

function idempotencyKeyOf(request: FastifyRequest): string | undefined {
  const key = request.headers['idempotency-key']
  if (key === undefined) return undefined
  if (typeof key === 'string' && key.length <= IDEMPOTENCY_KEY_LENGTH_MAX && /^[\x21-\x7e]+$/.test(key))
    return key
  const expected = `header Idempotency-Key: expected 1 to ${IDEMPOTENCY_KEY_LENGTH_MAX} visible ASCII characters`
  throw invalidRequest(expected)
}

/** Non-ASCII text arrives percent-encoded. A `%` that encodes nothing, as in `50% more`, is preserved. */
function messageOf({ headers }: FastifyRequest): Pick<Caller, 'message'> {
  const decoded = (name: string): string => unescape(String(headers[name] ?? ''))
  const message = joinedMessage(decoded('konor-message'), decoded('konor-message-body'))
  return message === '' ? {} : { message }
}

/**
 * The digest is journaled, so a reader of the journal could brute-force the body. The idempotency key, which is in no
 * record, serves as a salt.
 */
function digestsOf(
  request: FastifyRequest,
  idempotencyKey: string,
): Pick<Caller, 'requestDigest' | 'formerDigest'> {
  const digest = request.digest ?? digestOfRequest(request, '')
  if (request.routeOptions.config.holdsValues !== true) return { requestDigest: digest }
  return { requestDigest: digestOf([idempotencyKey, digest]), formerDigest: digest }
}

/** Call with the raw body. The request keeps only the digest, because a body may have megabytes. */
export function hashRequest(request: FastifyRequest, body: Buffer): void {
  if (request.headers['idempotency-key'] !== undefined) request.digest = digestOfRequest(request, body)
}

/** Hashes the request's method, URL with query, preconditions and body. */
function digestOfRequest(request: FastifyRequest, body: Buffer | string): Digest {
  const { method, url, headers } = request
  const head = JSON.stringify([method, url, headers['if-match'] ?? null, headers['if-none-match'] ?? null])
  return createHash('sha256').update(`${head}\n`).update(body).digest('hex') as Digest
}
