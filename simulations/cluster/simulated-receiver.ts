import { createHash } from 'node:crypto'
import { DELIVERY_HEADER, type PostDelivery } from '../../runtime/lib/webhook/delivery.ts'
import { type Webhook, webhookOf } from '../../runtime/lib/webhook/webhook.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Machine } from '../world/machine.ts'
import type { Network } from '../world/network.ts'
import type { Program } from '../world/program.ts'
import type { StepExecutor } from '../../runtime/core/leader/step-runner.ts'

/**
 * How the webhook receiver handles a request: accepts it (`takes`), rejects it (`refuses`), accepts it without a
 * response (`swallows`), is unreachable (`away`), or chooses at random (`fickle`).
 */
export type ReceiverMode = 'takes' | 'refuses' | 'swallows' | 'away' | 'fickle'

/** A delivery that the receiver accepted. */
export interface Received {
  readonly atMs: number
  readonly delivery: string
  readonly body: string
}

/** Returns `count` webhooks that all point to one receiver. */
export function webhooksOf(count: number): readonly Webhook[] {
  return Array.from({ length: count }, (_, index) => webhookOf(`https://receiver/${index + 1}`))
}

/** A `fickle` receiver picks one of these for each request. */
const RANDOM_MODES = ['takes', 'takes', 'refuses', 'swallows'] as const
/** Timeout of a delivery lookup. */
const LOOKUP_MS = 2_000
const OK = 204
const UNAVAILABLE = 503

/** An external alert receiver. Unlike most real receivers, it supports lookups of deliveries. */
export class SimulatedReceiver {
  readonly received: Received[] = []
  /** One entry for each lookup that found its delivery absent. */
  readonly absences: string[] = []
  /** Faults change `mode` and `slowMs`. */
  mode: ReceiverMode = 'takes'
  slowMs = 0
  readonly #network: Network
  readonly #machine: Machine
  readonly #random: SeededRandom

  constructor(network: Network, machine: Machine) {
    this.#network = network
    this.#machine = machine
    this.#random = machine.world.random('receiver')
  }

  /** Returns the `PostDelivery` function for one run of a central. */
  postFrom(program: Program): PostDelivery {
    return ({ headers, body, signal }) =>
      new Promise((resolve, reject) => {
        signal.addEventListener('abort', () => reject(new Error('aborted')))
        this.#roundTrip(program, () => {
          const mode = this.#currentMode()
          if (mode === 'away') return () => reject(new Error('connection refused'))
          if (mode === 'refuses') return () => resolve({ status: UNAVAILABLE })
          const delivery = headers[DELIVERY_HEADER] ?? ''
          this.received.push({ atMs: this.#machine.world.nowMs, delivery, body })
          return mode === 'takes' ? () => resolve({ status: OK }) : undefined
        })
      })
  }

  /** Looks up a delivery. Resolves with `unknown` if the receiver does not respond. */
  lookup(program: Program, delivery: string): Promise<'there' | 'absent' | 'unknown'> {
    return new Promise(resolve => {
      program.later(LOOKUP_MS, () => resolve('unknown'))
      this.#roundTrip(program, () => {
        const mode = this.#currentMode()
        if (mode === 'away' || mode === 'swallows') return undefined
        const wasReceived = this.received.some(one => one.delivery === delivery)
        if (!wasReceived) this.absences.push(delivery)
        return () => resolve(wasReceived ? 'there' : 'absent')
      })
    })
  }

  #currentMode(): Exclude<ReceiverMode, 'fickle'> {
    if (this.mode !== 'fickle') return this.mode
    return RANDOM_MODES[this.#random.integer(RANDOM_MODES.length)] ?? 'takes'
  }

  /** Simulates a network round trip. If the handler returns undefined, no response is sent. */
  #roundTrip(program: Program, answer: () => (() => void) | undefined): void {
    const { world, name } = this.#machine
    const sender = program.machine.name
    world.after(this.#network.linkDelayMs(sender, name), () => {
      if (this.#network.isBlocked(sender, name)) return
      const respond = answer()
      if (respond === undefined) return
      world.after(this.slowMs + this.#network.linkDelayMs(name, sender), () => {
        if (!this.#network.isBlocked(name, sender)) program.enter(respond)
      })
    })
  }
}

/** Fewer retries than in production, so that a run reaches the retry limit. */
const DELIVERY_RETRY = { attemptsMax: 10, minMs: 100, maxMs: 4_000 }

/** Adds `observe` to the webhook executor, so that recovery must look up a delivery before repeating it. */
export function observableWebhook(
  executor: StepExecutor,
  program: Program,
  receiver: SimulatedReceiver,
): StepExecutor {
  return {
    class: executor.class,
    retry: DELIVERY_RETRY,
    async observe({ key }) {
      const found = await receiver.lookup(program, deliveryOf(key))
      return found === 'there' ? () => ({ event: { type: 'DELIVERED' } }) : found
    },
    perform: effect => executor.perform(effect),
    failed: (effect, cause) => executor.failed(effect, cause),
  }
}

/** Computes the delivery ID that receivers deduplicate by, as the alerts guide specifies. */
function deliveryOf(key: string): string {
  return createHash('sha256').update(key).digest('hex').slice(0, 32)
}
