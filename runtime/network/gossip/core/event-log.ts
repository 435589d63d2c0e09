import type { EventMessage } from './messages.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

/** Number of application events remembered for deduplication. */
const EVENTS_REMEMBERED_MAX = 512
/** Maximum application events awaiting forwarding. The oldest is evicted. Membership updates have a separate queue. */
const EVENTS_QUEUED_MAX = 64

interface QueuedEvent {
  readonly message: EventMessage
  transmissions: number
}

/** Tracks application events with a Lamport clock, a deduplication set and a forwarding queue. */
export class EventLog {
  readonly #seen = new Map<string, true>()
  #waiting: QueuedEvent[] = []
  #lamport = 0

  /** Returns the Lamport time for a new local event. */
  tick(): number {
    return ++this.#lamport
  }

  /** Queues a new event for forwarding. Returns false for a duplicate. */
  admit(message: EventMessage): boolean {
    const key = `${message.author}/${message.lamport}/${message.name}`
    if (this.#seen.has(key)) return false
    this.#lamport = Math.max(this.#lamport, message.lamport)
    setNewest(this.#seen, key, true, EVENTS_REMEMBERED_MAX)
    this.#waiting.push({ message, transmissions: 0 })
    if (this.#waiting.length > EVENTS_QUEUED_MAX) this.#waiting.shift()
    return true
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0
  }

  /** Returns the least transmitted event and counts one more transmission. */
  take(limit: number): EventMessage | undefined {
    let least: QueuedEvent | undefined
    for (const waiting of this.#waiting) {
      if (least === undefined || waiting.transmissions < least.transmissions) least = waiting
    }
    if (least === undefined) return undefined
    least.transmissions++
    this.#waiting = this.#waiting.filter(({ transmissions }) => transmissions < limit)
    return least.message
  }
}
