import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { type Address, pathAfterKind } from '../../../../actors/domain/address.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { array, closed, object, text, time } from '../../../core/manifest/json-schema.ts'
import { apiKeyDigest } from '../../../core/contract/access-views.ts'
import type { AuthenticatedCaller, CredentialHolder } from '../../../core/contract/caller.ts'
import { resumedSessionSchema, ticketSchema, sessionSchema } from '../../../core/contract/session-views.ts'
import type { ApiContext } from '../api-context.ts'
import { noTeamError, verifyOrDeny } from '../authenticate.ts'
import { addRoute } from '../schemas/route-schema.ts'
import {
  clearSessionCookie,
  type BrowserSession,
  setSessionCookie,
  setSignInCookie,
} from '../sessions/sessions.ts'
import { SignInCodes } from '../sessions/sign-in.ts'
import { centralsOf } from './cluster.ts'

/** Providers return a code and a state, and some add more. */
const RETURNED_LENGTH_MAX = 8_192

const tag = 'session'
const responses = { 200: sessionSchema }

const signInBody = {
  ...closed(
    {},
    {
      apiKey: text(),
      code: text('the code from the link that `konor ui` prints'),
      returned: {
        ...text("the query string of the identity provider's redirect"),
        maxLength: RETURNED_LENGTH_MAX,
      },
    },
  ),
  minProperties: 1,
  maxProperties: 1,
}

/** Routes that exchange an API key, a sign-in code or an SSO sign-in for a session cookie. */
export function sessionRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control, sessions, clock, random } = context
  const codes = new SignInCodes(clock, random)
  addRoute(app, 'POST', '/api/v1/session', {
    access: 'public',
    tag,
    summary: 'Sign in a browser and set a session cookie',
    body: signInBody,
    answers: responses,
    config: { needsNoJournal: true },
    async handler(request, reply) {
      const { apiKey, code = '', returned } = request.body
      if (returned !== undefined) return finishSignIn(app, context, request, reply, returned)
      const holder = apiKey === undefined ? codes.redeem(code) : { keyDigest: apiKeyDigest(apiKey) }
      const principal = holder && control.principalOf(holder)
      if (holder === undefined || principal === undefined) {
        const old = 'the sign-in link has expired or was already used: run `konor ui` for a new one'
        return app.deny(request, reply, apiKey === undefined ? old : 'the API key is invalid')
      }
      return startSession(context, request, reply, holder, principal)
    },
  })
  providerRoutes(app, context)
  addRoute(app, 'GET', '/api/v1/session', {
    access: 'authenticated',
    tag,
    summary: 'Get the current session',
    answers: responses,
    config: { needsNoJournal: true },
    async handler(request, reply) {
      const { principal, session } = request
      if (principal !== undefined && session !== undefined) return sessionView(context, principal, session)
      return app.deny(
        request,
        reply,
        'no session: POST an API key or a sign-in code to this route to start one',
      )
    },
  })

  addRoute(app, 'DELETE', '/api/v1/session', {
    access: 'authenticated',
    tag,
    summary: 'Sign out',
    answers: { 204: null },
    config: { answeredBy: 'each' },
    async handler(request, reply) {
      // Clear the cookie first, so that the browser signs out even if the disk is full.
      clearSessionCookie(sessions, request, reply)
      if (request.session !== undefined) await sessions.end(request.session)
      return reply.status(204).send()
    },
  })

  addRoute(app, 'POST', '/api/v1/session/codes', {
    access: 'authenticated',
    tag,
    summary: 'Create a single-use browser sign-in code for the caller, valid for 10 minutes',
    answers: { 201: object({ code: text(), expiresAt: time }) },
    config: { needsNoJournal: true },
    async handler(request: FastifyRequest, reply) {
      const { holder, principal } = request
      if (holder === undefined || principal === undefined)
        return app.deny(request, reply, 'an API key is required')
      const { code, expiresInMs } = codes.create({ ...holder, locks: principal.locks ?? 0 })
      const expiresAt = new Date(clock.wallMs() + expiresInMs).toISOString()
      return reply.status(201).send({ code, expiresAt })
    },
  })
}

/** Routes that describe the identity provider and start an SSO sign-in. */
function providerRoutes(app: FastifyInstance, { sessions, options: { identity } }: ApiContext): void {
  const terminal = object(
    {
      issuer: text(),
      clientId: text('the ID of the public OIDC client that `konor login` uses'),
      scopes: array(text()),
    },
    { clientSecret: text('the secret of that client, if the provider requires one. It is not confidential') },
  )
  addRoute(app, 'GET', '/api/v1/sign-in', {
    access: 'public',
    tag,
    summary: 'Get the SSO identity provider, if one is configured',
    answers: {
      200: object({}, { provider: object({ name: text('the host name of the provider') }, { terminal }) }),
    },
    handler: async () =>
      identity === undefined ? {} : { provider: { name: identity.name, terminal: identity.terminal } },
  })

  addRoute(app, 'POST', '/api/v1/sign-in', {
    access: 'public',
    tag,
    summary:
      "Start an SSO sign-in and return the provider's URL. Send the redirect's query to POST /api/v1/session",
    body: closed({
      returnTo: { ...text('the URL of the /sign-in page, as seen by the browser'), maxLength: 2_048 },
    }),
    answers: { 200: object({ url: text() }) },
    async handler(request, reply) {
      const { returnTo } = request.body
      if (identity === undefined) throw new KonorError('KONOR_API_NOT_FOUND', NO_PROVIDER)
      // The provider redirects only to URLs that are registered with it.
      if (!URL.canParse(returnTo) || !/^https?:\/\/[^?#]+\/sign-in$/.test(returnTo))
        throw new KonorError('KONOR_API_INVALID_REQUEST', 'returnTo: expected https://HOST/sign-in')
      const { url, memory } = await identity.begin(returnTo)
      setSignInCookie(sessions, memory, request, reply)
      return { url }
    },
  })
}

/** Completes an SSO sign-in, only for the browser that started it. */
async function finishSignIn(
  app: FastifyInstance,
  context: ApiContext,
  request: FastifyRequest,
  reply: FastifyReply,
  returned: string,
) {
  const { control, sessions, options } = context
  if (options.identity === undefined) throw new KonorError('KONOR_API_NOT_FOUND', NO_PROVIDER)
  const memory = sessions.signIns.fromCookies(request.headers.cookie)
  if (memory === undefined)
    return app.deny(request, reply, 'the sign-in expired or was not started in this browser: sign in again')
  const verified = await verifyOrDeny(app, request, reply, options.identity.finish(returned, memory))
  const principal = await control.authenticateUser(verified)
  if (principal === undefined) throw noTeamError(verified)
  return startSession(
    context,
    request,
    reply,
    { person: pathAfterKind(principal.principal as Address) },
    principal,
  )
}

const NO_PROVIDER = 'SSO is not configured: central was started without --oidc-issuer'

function startSession(
  context: ApiContext,
  request: FastifyRequest,
  reply: FastifyReply,
  holder: CredentialHolder,
  principal: AuthenticatedCaller,
) {
  const { sessions, logger } = context
  const session = sessions.begin({ ...holder, locks: principal.locks ?? 0 })
  setSessionCookie(sessions, session, request, reply)
  const who = { by: principal.principal, traceId: request.traceId }
  logger.info(who, 'signed in')
  if (principal.warning !== undefined) logger.warn(who, principal.warning)
  return sessionView(context, principal, session)
}

/** Fits an encrypted session with the longest allowed user name. */
const TICKET_LENGTH_MAX = 2_048

/** Routes that let the inspector continue its session at another central after a failure. */
export function sessionTicketRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control, sessions, logger } = context
  const centrals = centralsOf(context)
  addRoute(app, 'POST', '/api/v1/session/tickets', {
    access: 'authenticated',
    tag,
    summary:
      'Create a failover ticket that continues this session on another central, and list those centrals',
    answers: {
      201: ticketSchema,
    },
    config: { answeredBy: 'each' },
    async handler(request, reply) {
      const { session, host } = request
      if (session === undefined) return app.deny(request, reply, 'tickets require a browser session')
      return reply
        .status(201)
        .send({ ticket: sessions.tickets.create(session, host), centrals: centrals(request) })
    },
  })

  addRoute(app, 'POST', '/api/v1/session/continue', {
    access: 'public',
    tag,
    summary: 'Redeem a failover ticket and set the same session cookie on this central',
    body: closed({ ticket: { ...text(), maxLength: TICKET_LENGTH_MAX } }),
    answers: {
      200: resumedSessionSchema,
    },
    config: { answeredBy: 'each' },
    async handler(request, reply) {
      const ticket = sessions.tickets.open(request.body.ticket)
      const principal = ticket && control.principalOf(ticket.session.holder)
      if (ticket === undefined || principal === undefined)
        return app.deny(request, reply, 'the ticket has expired or was already used: sign in again')
      // If the disk is full, the ticket stays spent only until this central restarts.
      await sessions.tickets
        .spend(ticket)
        .catch((cause: unknown) =>
          logger.warn({ err: cause }, 'could not persist a redeemed ticket; tracking it in memory only'),
        )
      const { session, from } = ticket
      setSessionCookie(sessions, session, request, reply)
      logger.info(
        { by: principal.principal, from, traceId: request.traceId },
        'resumed a session from another central',
      )
      return { ...sessionView(context, principal, session), from }
    },
  })
}

/** The session warning in recovery mode. */
const RECOVERY_MODE_WARNING =
  'Central is in read-only recovery mode. Nodes and rollouts show their last recorded state, which may be out of date.'

function sessionView(
  { control, sessions, options }: Pick<ApiContext, 'control' | 'sessions' | 'options'>,
  { principal, scopes, warning: own }: AuthenticatedCaller,
  session: BrowserSession,
) {
  const warning = control.health().role === 'looking' ? RECOVERY_MODE_WARNING : own
  return {
    name: pathAfterKind(principal as Address),
    role: scopes.includes('admin') ? 'admin' : 'viewer',
    csrf: sessions.csrfOf(session),
    ...(warning === undefined ? {} : { warning }),
    ...(options.environment === undefined ? {} : { environment: options.environment }),
  }
}
