import swagger from '@fastify/swagger'
import Fastify, { type FastifyInstance, type FastifyServerOptions } from 'fastify'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import {
  BODY_BYTES_MAX,
  CONNECTIONS_MAX,
  continueTrace,
  REQUEST_RECEIVE_MS_MAX,
  URL_PATH_LENGTH_MAX,
} from '../../core/contract/rest-terms.ts'
import type { ApiContext } from './api-context.ts'
import { traceRequests } from './trace-requests.ts'
import { auditRequests } from './audit-requests.ts'
import { requireAuthentication } from './authenticate.ts'
import { allowOrigins } from './cors.ts'
import { withoutPrefix } from './path-prefix.ts'
import { enforceReadConsistency } from './consistency.ts'
import {
  handleClientError,
  handleErrors,
  handleUnknownRoutes,
  sendProblem,
  toKonorError,
} from './error-handler.ts'
import { openApiOptions } from './openapi.ts'
import {
  acceptJsonBodies,
  rewriteActorUrl,
  rewriteConfigUrl,
  rewriteDeploymentUrl,
  validateRequests,
} from './parse-request.ts'
import { forwardToLeader } from './forward-to-leader.ts'
import { countDenied, limitRate } from './rate-limits.ts'
import { recordArrivals } from './request-arrival.ts'
import type { TlsPair } from './renew-certificate.ts'
import { enforceAccessRules } from './route-access.ts'
import { ADMIN_AUDIT } from './routes/admin.ts'
import { routes } from './routes/index.ts'
import { componentsOf } from './schemas/components.ts'

/** Builds the HTTP application with all routes, without listening. */
export async function buildApp(context: ApiContext, tls?: TlsPair): Promise<FastifyInstance> {
  const app = createApp(context, tls)
  const components = componentsOf(context.kinds)
  validateRequests(app, components)
  for (const [name, schema] of Object.entries(components)) app.addSchema({ ...schema, $id: name })
  enforceAccessRules(app)
  handleErrors(app, context)
  handleUnknownRoutes(app)
  observeRequests(app, context)
  if (context.options.tracer !== undefined) traceRequests(app, context, context.options.tracer)
  auditRequests(app, context)
  secureHeaders(app, tls !== undefined)
  allowOrigins(app, context.options.corsOrigins ?? [])
  await app.register(swagger, openApiOptions(context.control.health().version))
  countDenied(app, context)
  requireAuthentication(app, context)
  limitRate(app, context)
  forwardToLeader(app, context)
  recordArrivals(app, context)
  enforceReadConsistency(app, context)
  acceptJsonBodies(app)
  for (const declare of routes) await app.register(async scope => declare(scope, context))
  await app.ready()
  app.server.maxConnections = CONNECTIONS_MAX
  return app
}

function createApp(
  { random, kinds, options: { publicPath } }: ApiContext,
  tls: TlsPair | undefined,
): FastifyInstance {
  const atPaths = kinds.filter(({ namedBy, routes }) => namedBy === 'path' && routes !== undefined)
  const trees = [ADMIN_AUDIT, ...atPaths.map(({ plural }) => `/api/v1/${plural}/`)]
  const options: FastifyServerOptions = {
    bodyLimit: BODY_BYTES_MAX,
    exposeHeadRoutes: true,
    forceCloseConnections: 'idle',
    logger: false,
    requestTimeout: REQUEST_RECEIVE_MS_MAX,
    clientErrorHandler: (error, socket) => handleClientError(error, socket, random),
    // Serve requests on open connections during shutdown. Their dependencies close later.
    return503OnClosing: false,
    rewriteUrl: (request: { readonly url?: string | undefined; readonly method?: string | undefined }) =>
      rewriteDeploymentUrl(
        rewriteActorUrl(rewriteConfigUrl(withoutPrefix(request.url ?? '/', publicPath), trees)),
        request.method,
      ),
    routerOptions: { maxParamLength: URL_PATH_LENGTH_MAX },
    // An unroutable URL fails before any hook runs, so it gets its trace ID here.
    frameworkErrors(error, request, reply) {
      request.traceId = traceIdOf(continueTrace(undefined, random)) ?? ''
      void sendProblem(toKonorError(error), request, reply)
    },
  }
  // The cast drops only the server type, which no route uses.
  return tls === undefined
    ? Fastify(options)
    : Fastify({ ...options, https: { cert: tls.cert, key: tls.key } } as FastifyServerOptions)
}

/** Traces, measures and logs each request. Headers and bodies are never logged, because they contain secrets. */
function observeRequests(app: FastifyInstance, { clock, logger, metrics, random }: ApiContext): void {
  app.decorateRequest('principal', undefined)
  app.decorateRequest('holder', undefined)
  app.decorateRequest('holdsUntilMs', undefined)
  app.decorateRequest('isUnmet', false)
  app.decorateRequest('session', undefined)
  app.decorateRequest('traceparent', '')
  app.decorateRequest('traceId', '')
  app.decorateRequest('digest', undefined)
  app.decorateRequest('arrivedMs', 0)
  app.decorateRequest('arrival', undefined)
  app.addHook('onRequest', async (request, reply) => {
    const received = request.headers['traceparent']
    request.arrivedMs = clock.monotonicMs()
    request.traceparent = continueTrace(typeof received === 'string' ? received : undefined, random)
    request.traceId = traceIdOf(request.traceparent) ?? ''
    reply.header('traceparent', request.traceparent)
  })
  app.addHook('onResponse', async (request, reply) => {
    const durationMs = clock.monotonicMs() - request.arrivedMs
    const route = request.routeOptions.url ?? 'unknown'
    const { method } = request
    const status = reply.statusCode
    metrics.observe('konor_http_request_duration_seconds', { method, route, status }, durationMs / 1000)
    const fields = {
      method,
      route,
      status,
      durationMs: Math.round(durationMs * 10) / 10,
      traceId: request.traceId,
    }
    logger.debug({ ...fields, by: request.principal?.principal }, 'request completed')
  })
}

/** Sent with every response, to prevent caching, framing, sniffing and script execution. */
const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  'Cache-Control': 'no-store',
  'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'",
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'X-Frame-Options': 'DENY',
}

function secureHeaders(app: FastifyInstance, overTls: boolean): void {
  app.addHook('onRequest', async (_request, reply) => {
    reply.headers(SECURITY_HEADERS)
    if (overTls) reply.header('Strict-Transport-Security', 'max-age=31536000')
  })
}
