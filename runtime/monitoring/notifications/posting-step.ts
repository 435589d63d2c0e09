import { createHash } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { StepExecutor } from '../../core/leader/step-runner.ts'
import type { Effect } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import {
  type DeliveryResult,
  type PostDelivery,
  postJson,
  signedHeaders,
  withinDeliveryTime,
} from '../../lib/webhook/delivery.ts'
import type { Webhook } from '../../lib/webhook/webhook.ts'
import { Semaphore } from '../../lib/io/semaphore.ts'

/** Maximum attempts per delivery. With backoff of up to five minutes, retries last about 90 minutes on average. */
const DELIVERY_ATTEMPTS_MAX = 45
const DELIVERY_BACKOFF = { minMs: 500, maxMs: 300_000 }
/** Maximum concurrent deliveries per webhook, so that a slow receiver delays only its own. */
export const DELIVERIES_AT_ONCE_MAX = 4

/** A delivery that is ready to send. Its bytes are the same on every attempt. */
export interface Delivery {
  readonly webhook: Webhook
  readonly body: string
}

export interface PostingOptions {
  /**
   * Returns the body and webhook for an effect. Throws `KONOR_ANALYTICS_WEBHOOK_GONE` if the webhook no longer exists.
   */
  deliveryFor(effect: Effect, deliveryId: string): Delivery
  /** The signing secrets. Called on each attempt, because a reload may change them. */
  readonly secrets: () => readonly string[]
  readonly clock: Clock
  readonly post: PostDelivery
  /** Called after each attempt. */
  onAttempt?(outcome: 'delivered' | 'failed'): void
}

export interface WebhookStep extends StepExecutor {
  /** Aborts in-flight deliveries. The next leader resumes them. */
  close(): void
}

/** The retry policy of all deliveries, and the event that the actor receives when one is abandoned. */
export const DELIVERY_OUTCOMES: Omit<StepExecutor, 'perform'> = {
  class: 'keyed-once',
  retry: { attemptsMax: DELIVERY_ATTEMPTS_MAX, ...DELIVERY_BACKOFF },
  failed: (_, cause) => ({
    type: 'UNDELIVERED',
    reason: isKonorError(cause) ? `${cause.code}: ${cause.message}` : 'the delivery failed',
  }),
}

/**
 * Creates the controller that aborts a step's attempts. Its listener limit is off, because each attempt adds one and
 * their number is already bounded.
 */
export function createAbortController(): AbortController {
  const closing = new AbortController()
  setMaxListeners(0, closing.signal)
  return closing
}

/**
 * Delivers to webhooks at least once, with the same bytes and delivery ID on every attempt. A 2xx response counts as
 * success.
 */
export function createPostingStep(options: PostingOptions): WebhookStep {
  const closing = createAbortController()
  const limiters = new Map<string, Semaphore>()
  /**
   * Webhooks that returned 410. They stay disabled until a restart, which implies that an operator has checked them.
   */
  const disabled = new Set<string>()
  return {
    ...DELIVERY_OUTCOMES,
    async perform(effect) {
      const { target } = effect.data as { readonly target: string }
      const limiter = limiters.get(target) ?? new Semaphore(DELIVERIES_AT_ONCE_MAX)
      limiters.set(target, limiter)
      try {
        await limiter.run(() => deliver(options, disabled, effect, closing.signal))
      } finally {
        if (limiter.isIdle) limiters.delete(target)
      }
      return () => ({ event: { type: 'DELIVERED' } })
    },
    close: () => closing.abort(),
  }
}

/** Makes one signed attempt. */
export function postSigned(
  { secrets, clock, post }: Omit<PostingOptions, 'deliveryFor'>,
  { webhook, body }: Delivery,
  deliveryId: string,
  closing: AbortSignal,
): Promise<DeliveryResult> {
  const headers = signedHeaders(secrets(), deliveryId, body, clock.wallMs())
  return withinDeliveryTime(clock, closing, signal =>
    postJson(post, { url: webhook.url, headers, body, signal }, clock),
  )
}

export function deliveryIdOf(key: string): string {
  return createHash('sha256').update(key).digest('hex').slice(0, 32)
}

async function deliver(
  options: PostingOptions,
  disabled: Set<string>,
  effect: Effect,
  closing: AbortSignal,
): Promise<void> {
  const deliveryId = deliveryIdOf(effect.key)
  const delivery = options.deliveryFor(effect, deliveryId)
  const { webhook } = delivery
  if (disabled.has(webhook.id)) throw disabledError(webhook)
  const answer = await postSigned(options, delivery, deliveryId, closing)
  options.onAttempt?.(answer.isTaken ? 'delivered' : 'failed')
  if (answer.isTaken) return
  if (answer.status !== 410) throw refused(webhook, answer)
  disabled.add(webhook.id)
  throw disabledError(webhook, answer.outcome)
}

/** Reports only the host, because the path and query of a webhook URL are secret. */
function refused({ id, url }: Webhook, { outcome, retryAfterMs, isPermanent }: DeliveryResult): KonorError {
  const message = `delivery to webhook ${id} at ${url.host} failed: ${outcome}`
  if (isPermanent) return new KonorError('KONOR_ANALYTICS_WEBHOOK_GONE', message)
  const details = retryAfterMs === undefined ? {} : { retryAfterMs }
  return new KonorError('KONOR_ANALYTICS_WEBHOOK', message, { details })
}

function disabledError({ id, url }: Webhook, outcome = 'it answered 410'): KonorError {
  const message = `webhook ${id} at ${url.host} ${outcome.replace(/^it /, '')}: it is disabled until central restarts`
  return new KonorError('KONOR_ANALYTICS_WEBHOOK_GONE', message)
}
