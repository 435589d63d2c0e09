import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { ApiContext } from './api-context.ts'
import { toKonorError } from './error-handler.ts'

const PATH_LENGTH_MAX = 512

/**
 * Writes denied requests and previews to the audit log. The journal does not hold most of them. A line has no header,
 * query or body, because those may hold secrets.
 */
export function auditRequests(app: FastifyInstance, { options, clock }: ApiContext): void {
  const { auditLog } = options
  if (auditLog === undefined) return
  const write = (type: 'denied' | 'preview', request: FastifyRequest, more: object): void =>
    auditLog.write(clock.wallMs(), {
      type,
      actor: request.principal?.principal ?? null,
      method: request.method,
      path: request.originalUrl.split('?', 1)[0]?.slice(0, PATH_LENGTH_MAX),
      ...more,
      traceId: request.traceId,
      ip: request.askedFrom ?? request.ip,
    })
  // A central that forwards a request reaches neither hook, so only the leader logs that request.
  app.addHook('onError', async (request, _reply, thrown) => {
    const { code, spec } = toKonorError(thrown)
    if (spec.status === 401 || spec.status === 403) write('denied', request, { status: spec.status, code })
  })
  app.addHook('preHandler', async request => {
    const { dryRun } = (request.query ?? {}) as { readonly dryRun?: unknown }
    if (request.routeOptions.config.isPreview === true || dryRun === true) write('preview', request, {})
  })
}
