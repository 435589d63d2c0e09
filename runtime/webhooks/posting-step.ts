import { createHash } from 'node:crypto'
import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { StepExecutor } from '../engine/step-runner.ts'
import type { Effect } from '../kernel/kernel-state.ts'
import type { Clock } from '../ports/clock.ts'
import { type PostDelivery, signedHeaders } from './delivery.ts'
import type { Webhook } from './webhook.ts'

/** How long a receiver may take to answer. */
export const DELIVERY_TIMEOUT_MS = 10_000
/** Attempts at one delivery; with waits of up to five minutes it is given up after an hour and a half on average. */
export const DELIVERY_ATTEMPTS_MAX = 45
/** A receiver may ask for more time than we would give it, up to this. */
export const RETRY_AFTER_MS_MAX = 3_600_000
const DELIVERY_BACKOFF = { minMs: 500, maxMs: 300_000 }
/** Deliveries under way at once: a receiver that is slow to answer holds up others, not central. */
export const DELIVERIES_AT_ONCE_MAX = 4

/** One delivery, ready to be sent: the same bytes whenever it is asked for. */
export interface Delivery {
  readonly webhook: Webhook
  readonly body: string
}

export interface PostingOptions {
  /** The body and the webhook of an effect. Throws `KONOR_ANALYTICS_WEBHOOK_GONE` where nobody wants it any more. */
  letterFor(effect: Effect, deliveryId: string): Delivery
  /** Each of them signs. Asked at each attempt, since a reload may bring others. */
  readonly secrets: () => readonly string[]
  readonly clock: Clock
  readonly post: PostDelivery
  /** Told of each attempt. */
  onAttempt?(outcome: 'delivered' | 'failed'): void
}

export interface WebhookStep extends StepExecutor {
  /** Ends what is under way; it is taken up again by the next leader. */
  close(): void
}

/**
 * Delivers to webhooks: at least once each, the same bytes and the same delivery id at every attempt. A delivery
 * succeeds when the receiver answers 2xx.
 */
export function createPostingStep(options: PostingOptions): WebhookStep {
  const closing = new AbortController()
  const gate = new Gate(DELIVERIES_AT_ONCE_MAX)
  /** Webhooks that want no more, until the next start: then somebody has looked at them. */
  const ended = new Set<string>()
  return {
    class: 'keyed-once',
    retry: { attemptsMax: DELIVERY_ATTEMPTS_MAX, ...DELIVERY_BACKOFF },
    async perform(effect) {
      await gate.pass(() => deliver(options, ended, effect, closing.signal))
      return () => ({ event: { type: 'DELIVERED' } })
    },
    failed: (_, cause) => ({
      type: 'UNDELIVERED',
      reason: isKonorError(cause) ? `${cause.code}: ${cause.message}` : 'the delivery failed',
    }),
    close: () => closing.abort(),
  }
}

async function deliver(
  options: PostingOptions,
  ended: Set<string>,
  effect: Effect,
  closing: AbortSignal,
): Promise<void> {
  const { secrets, clock, post, onAttempt } = options
  const deliveryId = createHash('sha256').update(effect.key).digest('hex').slice(0, 32)
  const { webhook, body } = options.letterFor(effect, deliveryId)
  if (ended.has(webhook.id)) throw unwanted(webhook)
  const attempt = new AbortController()
  const abort = (): void => attempt.abort()
  closing.addEventListener('abort', abort)
  const cancel = clock.startTimer(DELIVERY_TIMEOUT_MS, abort)
  try {
    const headers = {
      'content-type': 'application/json',
      'user-agent': 'konorkestra',
      ...signedHeaders(secrets(), deliveryId, body, clock.wallMs()),
    }
    const { status, retryAfter } = await post({ url: webhook.url, headers, body, signal: attempt.signal })
    if (status === 410) {
      ended.add(webhook.id)
      throw unwanted(webhook)
    }
    if (status < 200 || status > 299)
      throw refused(webhook, `it answered ${status}`, { retryAfterMs: waitAsked(retryAfter, clock.wallMs()) })
    onAttempt?.('delivered')
  } catch (cause) {
    onAttempt?.('failed')
    throw isKonorError(cause) ? cause : refused(webhook, 'it did not answer', { cause })
  } finally {
    cancel()
    closing.removeEventListener('abort', abort)
  }
}

/** The path and query of a webhook's URL are its secret: only its host is told. */
function refused(
  { id, url }: Webhook,
  why: string,
  { cause, retryAfterMs }: { readonly cause?: unknown; readonly retryAfterMs?: number | undefined },
): KonorError {
  const message = `webhook ${id} at ${url.host} took no delivery: ${why}`
  const details = retryAfterMs === undefined ? {} : { retryAfterMs }
  return new KonorError('KONOR_ANALYTICS_WEBHOOK', message, {
    details,
    ...(cause === undefined ? {} : { cause }),
  })
}

function unwanted({ id, url }: Webhook): KonorError {
  const message = `webhook ${id} at ${url.host} answered 410: it gets no more until central starts again`
  return new KonorError('KONOR_ANALYTICS_WEBHOOK_GONE', message)
}

/** `Retry-After`: seconds, or a date. */
function waitAsked(retryAfter: string | undefined, wallMs: number): number | undefined {
  if (retryAfter === undefined) return undefined
  const askedMs = /^\d{1,9}$/.test(retryAfter) ? Number(retryAfter) * 1_000 : Date.parse(retryAfter) - wallMs
  return askedMs > 0 ? Math.min(askedMs, RETRY_AFTER_MS_MAX) : undefined
}

/** Lets so many through at once; others wait in their order. The deliveries that the state may hold bound them. */
class Gate {
  readonly #waiting: (() => void)[] = []
  #free: number

  constructor(width: number) {
    this.#free = width
  }

  async pass<T>(work: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--
    else await new Promise<void>(enter => this.#waiting.push(enter))
    try {
      return await work()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free++
      else next()
    }
  }
}
