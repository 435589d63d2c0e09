import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { DENIED_PER_MINUTE_MAX, RATE_LIMIT_PER_SECOND_DEFAULT } from '../../core/contract/rest-terms.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { ApiContext } from './api-context.ts'
import { setNewest } from '../../lib/collections/bounded-map.ts'

declare module 'fastify' {
  interface FastifyInstance {
    /** Rejects a request with an invalid credential. Always throws. */
    deny(request: FastifyRequest, reply: FastifyReply, why: string): Promise<never>
  }
}

/** Rate-limits each API key separately, so that a runaway script affects only its own key. */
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

/** Responds with 429 to an address that repeatedly presents invalid keys or codes. */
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

/** Maximum tracked callers. The oldest window is evicted. */
const CALLERS_MAX = 10_000

interface Window {
  readonly startedMs: number
  count: number
}

/**
 * A fixed-window rate limiter per caller. It uses the monotonic clock, so wall clock jumps neither lock callers out
 * nor let them through.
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

  /** Counts a request. Returns the seconds to wait if it exceeds the limit. */
  count(caller: string): number | undefined {
    const nowMs = this.#clock.monotonicMs()
    const known = this.#windows.get(caller)
    const isOver = known === undefined || nowMs - known.startedMs >= this.#windowMs
    const window = isOver ? { startedMs: nowMs, count: 0 } : known
    if (isOver) setNewest(this.#windows, caller, window, CALLERS_MAX)
    window.count++
    if (window.count <= this.#most) return undefined
    return Math.max(1, Math.ceil((window.startedMs + this.#windowMs - nowMs) / 1_000))
  }
}
