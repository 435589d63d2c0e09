import type { MemberId } from '../core/messages.ts'
import type { PacketSender } from '../wire/packet-body.ts'
import {
  REQUESTERS_MAX,
  REQUESTS_IN_MAX,
  REQUESTS_IN_PER_MEMBER_MAX,
  MEMBER_REQUESTS_PER_SECOND,
  REQUESTS_PER_SECOND,
  TokenBucket,
} from './udp-limits.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

/**
 * Responds to an authenticated member's request with zero or more pieces of at most `REPLY_BYTES_MAX`. The iteration
 * is ended with `return` if the peer disconnects. A throw closes the stream.
 */
export type RequestHandler = (payload: Uint8Array, from: PacketSender) => AsyncIterable<Uint8Array>

export type RequestRefusal = 'unknown' | 'busy' | 'rate'

/** A request in progress. `done` releases its slot. */
export interface OpenRequest {
  readonly pieces: AsyncIterable<Uint8Array>
  done(): void
}

interface Requester {
  readonly budget: TokenBucket
  open: number
}

/** Dispatches requests to handlers, with per-member and global limits on rate and concurrency. */
export class RequestDispatcher {
  readonly #handlers = new Map<string, RequestHandler>()
  readonly #nowMs: () => number
  readonly #budget: TokenBucket
  /** In least recently used order. */
  readonly #requesters = new Map<MemberId, Requester>()
  #open = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
    this.#budget = new TokenBucket(REQUESTS_PER_SECOND, nowMs())
  }

  /** Registers the handler for this request name, replacing any earlier one. */
  serve(name: string, handler: RequestHandler): void {
    this.#handlers.set(name, handler)
  }

  open(name: string, payload: Uint8Array, from: PacketSender): OpenRequest | RequestRefusal {
    const nowMs = this.#nowMs()
    const requester = this.#requesterOf(from.id, nowMs)
    if (!requester.budget.take(nowMs) || !this.#budget.take(nowMs)) return 'rate'
    const handler = this.#handlers.get(name)
    if (handler === undefined) return 'unknown'
    if (this.#open >= REQUESTS_IN_MAX || requester.open >= REQUESTS_IN_PER_MEMBER_MAX) return 'busy'
    this.#open++
    requester.open++
    const done = (): void => {
      this.#open--
      requester.open--
    }
    return { pieces: handler(payload, from), done }
  }

  #requesterOf(id: MemberId, nowMs: number): Requester {
    const known = this.#requesters.get(id)
    const requester = known ?? { budget: new TokenBucket(MEMBER_REQUESTS_PER_SECOND, nowMs), open: 0 }
    setNewest(this.#requesters, id, requester, REQUESTERS_MAX)
    return requester
  }
}
