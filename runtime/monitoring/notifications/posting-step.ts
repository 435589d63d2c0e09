import { createHash } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { StepExecutor } from '../../core/leader/step-runner.ts'
import type { Effect } from '../../core/kernel/kernel-state.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import {
  type Answer,
  type PostDelivery,
  postJson,
  signedHeaders,
  withinDeliveryTime,
} from '../../lib/webhook/delivery.ts'
import type { Webhook } from '../../lib/webhook/webhook.ts'

/** Attempts at one delivery; with waits of up to five minutes it is given up after an hour and a half on average. */
export const DELIVERY_ATTEMPTS_MAX = 45
const DELIVERY_BACKOFF = { minMs: 500, maxMs: 300_000 }
/** Deliveries under way at once to one webhook: one that is slow to answer holds up only its own. */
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

/** How all deliveries are repeated, and how the actor hears that one was given up. */
export const DELIVERY_OUTCOMES: Omit<StepExecutor, 'perform'> = {
  class: 'keyed-once',
  retry: { attemptsMax: DELIVERY_ATTEMPTS_MAX, ...DELIVERY_BACKOFF },
  failed: (_, cause) => ({
    type: 'UNDELIVERED',
    reason: isKonorError(cause) ? `${cause.code}: ${cause.message}` : 'the delivery failed',
  }),
}

/** Ends the attempts of a step. Each of them listens to it, and their own bounds say how many there are. */
export function createClosing(): AbortController {
  const closing = new AbortController()
  setMaxListeners(0, closing.signal)
  return closing
}

/**
 * Delivers to webhooks: at least once each, the same bytes and the same delivery id at every attempt. A delivery
 * succeeds when the receiver answers 2xx.
 */
export function createPostingStep(options: PostingOptions): WebhookStep {
  const closing = createClosing()
  const gates = new Map<string, Gate>()
  /** Webhooks that want no more, until the next start: then somebody has looked at them. */
  const ended = new Set<string>()
  return {
    ...DELIVERY_OUTCOMES,
    async perform(effect) {
      const { target } = effect.data as { readonly target: string }
      const gate = gates.get(target) ?? new Gate(DELIVERIES_AT_ONCE_MAX)
      gates.set(target, gate)
      try {
        await gate.pass(() => deliver(options, ended, effect, closing.signal))
      } finally {
        if (gate.isIdle) gates.delete(target)
      }
      return () => ({ event: { type: 'DELIVERED' } })
    },
    close: () => closing.abort(),
  }
}

/** One signed attempt. */
export function postSigned(
  { secrets, clock, post }: Omit<PostingOptions, 'letterFor'>,
  { webhook, body }: Delivery,
  deliveryId: string,
  closing: AbortSignal,
): Promise<Answer> {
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
  ended: Set<string>,
  effect: Effect,
  closing: AbortSignal,
): Promise<void> {
  const deliveryId = deliveryIdOf(effect.key)
  const letter = options.letterFor(effect, deliveryId)
  const { webhook } = letter
  if (ended.has(webhook.id)) throw unwanted(webhook)
  const answer = await postSigned(options, letter, deliveryId, closing)
  options.onAttempt?.(answer.isTaken ? 'delivered' : 'failed')
  if (answer.isTaken) return
  if (answer.status !== 410) throw refused(webhook, answer)
  ended.add(webhook.id)
  throw unwanted(webhook, answer.said)
}

/** The path and query of a webhook's URL are its secret: only its host is told. */
function refused({ id, url }: Webhook, { said, retryAfterMs, isPermanent }: Answer): KonorError {
  const message = `delivery to webhook ${id} at ${url.host} failed: ${said}`
  if (isPermanent) return new KonorError('KONOR_ANALYTICS_WEBHOOK_GONE', message)
  const details = retryAfterMs === undefined ? {} : { retryAfterMs }
  return new KonorError('KONOR_ANALYTICS_WEBHOOK', message, { details })
}

function unwanted({ id, url }: Webhook, said = 'it answered 410'): KonorError {
  const message = `webhook ${id} at ${url.host} ${said.replace(/^it /, '')}: it is disabled until central restarts`
  return new KonorError('KONOR_ANALYTICS_WEBHOOK_GONE', message)
}

/** Lets so many through at once; others wait in their order. The deliveries that the state may hold bound them. */
class Gate {
  readonly #waiting: (() => void)[] = []
  readonly #width: number
  #free: number

  constructor(width: number) {
    this.#width = width
    this.#free = width
  }

  get isIdle(): boolean {
    return this.#free === this.#width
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
