import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { DENIED_PER_MINUTE_MAX, RATE_LIMIT_PER_SECOND_DEFAULT } from '../../core/contract/rest-terms.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { ApiContext } from './api-context.ts'

declare module 'fastify' {
  interface FastifyInstance {
    /** Refuses a request for its key: always throws. */
    deny(request: FastifyRequest, reply: FastifyReply, why: string): Promise<never>
  }
}

/** One bound for each API key: a runaway script harms its own key only. */
export function limitRate(app: FastifyInstance, { options, clock }: ApiContext): void {
  const most = options.rateLimitPerSecond ?? RATE_LIMIT_PER_SECOND_DEFAULT
  const requests = new RequestCounter(clock, most, 1_000)
  app.addHook('onRequest', async (request, reply) => {
    if (request.principal === undefined || request.routeOptions.config.hasNoRateLimit === true) return
    const waitSeconds = requests.count(request.principal.principal)
    if (waitSeconds === undefined) return
    reply.header('Retry-After', waitSeconds)
    throw new KonorError('KONOR_API_RATE_LIMITED', `rate limit of ${most} requests per second exceeded`, {
      details: { perSecond: most },
    })
  })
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
        'too many requests without a valid API key: fix the key and try again later',
      )
    }
    logger.debug({ traceId: request.traceId, why }, 'request denied')
    reply.header('WWW-Authenticate', 'Bearer realm="konorkestra"')
    throw new KonorError('KONOR_API_UNAUTHENTICATED', why)
  })
}

/** Callers that are counted at once; of more the ones seen longest ago begin anew. */
const CALLERS_MAX = 10_000

interface Window {
  readonly beganMs: number
  count: number
}

/**
 * Counts requests of each caller in windows of a fixed length, by a clock that nobody sets: after a jump of the wall
 * clock nobody is locked out, and nobody let through.
 */
export class RequestCounter {
  readonly #windows = new Map<string, Window>()
  readonly #clock: Clock
  readonly #most: number
  readonly #windowMs: number

  constructor(clock: Clock, most: number, windowMs: number) {
    this.#clock = clock
    this.#most = most
    this.#windowMs = windowMs
  }

  /** Counts one more; answers the seconds to wait when it is one too many. */
  count(caller: string): number | undefined {
    const nowMs = this.#clock.monotonicMs()
    const known = this.#windows.get(caller)
    const isOver = known === undefined || nowMs - known.beganMs >= this.#windowMs
    const window = isOver ? { beganMs: nowMs, count: 0 } : known
    if (isOver) this.#begin(caller, window)
    window.count++
    if (window.count <= this.#most) return undefined
    return Math.max(1, Math.ceil((window.beganMs + this.#windowMs - nowMs) / 1_000))
  }

  #begin(caller: string, window: Window): void {
    // Set anew, it is the youngest.
    this.#windows.delete(caller)
    this.#windows.set(caller, window)
    const [oldest] = this.#windows.keys()
    if (this.#windows.size > CALLERS_MAX && oldest !== undefined) this.#windows.delete(oldest)
  }
}
