import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { ApiContext } from './api-context.ts'
import { DENIED_PER_MINUTE_MAX } from '../control/rest-terms.ts'
import { RequestCounter } from './request-counter.ts'

declare module 'fastify' {
  interface FastifyInstance {
    /** Refuses a request for its key: always throws. */
    deny(request: FastifyRequest, reply: FastifyReply, why: string): Promise<never>
  }
}

/** An address that keeps presenting bad keys, or codes, gets 429 after a while. */
export function countDenied(app: FastifyInstance, { logger, clock }: ApiContext): void {
  const denials = new RequestCounter(clock, DENIED_PER_MINUTE_MAX, 60_000)
  app.decorate('deny', async (request: FastifyRequest, reply: FastifyReply, why: string): Promise<never> => {
    const waitSeconds = denials.count(request.ip)
    if (waitSeconds !== undefined) {
      reply.header('Retry-After', waitSeconds)
      throw new KonorError(
        'KONOR_API_RATE_LIMITED',
        'too many requests without a valid API key; wait and correct it',
      )
    }
    logger.debug({ traceId: request.traceId, why }, 'request denied')
    reply.header('WWW-Authenticate', 'Bearer realm="konorkestra"')
    throw new KonorError('KONOR_API_UNAUTHENTICATED', why)
  })
}
