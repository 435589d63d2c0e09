import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { LINK_CHUNK_BYTES } from './link.ts'
import type { PieceMessage, PieceAck } from './protocol.ts'

export const LONG_MESSAGE_BYTES_MAX = 24 * 1024 * 1024

/**
 * Sends large messages in order over one link, in pieces with stop-and-wait flow control. A long message therefore
 * never fills the link's queue, and desired states and pings can pass between its pieces. A message in flight is lost
 * with the link.
 */
export class LongMessages {
  readonly #transmit: (message: PieceMessage | PieceAck) => void
  /** Keyed by subject. A newer message replaces one that is still waiting. */
  readonly #waiting = new Map<string, () => Uint8Array>()
  #outgoing: Uint8Array | undefined
  #isAwaited = false
  #incoming: Uint8Array[] = []
  #incomingBytes = 0

  constructor(transmit: (message: PieceMessage | PieceAck) => void) {
    this.#transmit = transmit
  }

  /** Calls `make` when the message reaches the front of the queue. */
  send(subject: string, make: () => Uint8Array): void {
    this.#waiting.set(subject, make)
    this.#next()
  }

  /** Whether a message is an expected acknowledgement or a full chunk. These are exempt from rate limiting. */
  isFlowControlled(message: PieceMessage | PieceAck): boolean {
    return message.t === 'piece-taken' ? this.#isAwaited : message.bytes.length === LINK_CHUNK_BYTES
  }

  /** Returns the complete message after its last piece. Throws `KONOR_LINK_OVERSIZED`. */
  take(message: PieceMessage | PieceAck): Uint8Array | undefined {
    if (message.t === 'piece-taken') {
      this.#isAwaited = false
      this.#next()
      return undefined
    }
    this.#incomingBytes += message.bytes.length
    if (this.#incomingBytes > LONG_MESSAGE_BYTES_MAX)
      throw new KonorError('KONOR_LINK_OVERSIZED', `a long message exceeds ${LONG_MESSAGE_BYTES_MAX} bytes`)
    if (message.bytes.length > 0) this.#incoming.push(message.bytes)
    this.#transmit({ t: 'piece-taken' })
    if (!message.isLast) return undefined
    const whole = Buffer.concat(this.#incoming)
    this.#incoming = []
    this.#incomingBytes = 0
    return whole
  }

  #next(): void {
    if (this.#isAwaited) return
    const rest = this.#outgoing ?? this.#nextWaiting()
    if (rest === undefined) return
    const isLast = rest.length <= LINK_CHUNK_BYTES
    this.#outgoing = isLast ? undefined : rest.subarray(LINK_CHUNK_BYTES)
    this.#isAwaited = true
    this.#transmit({ t: 'piece', bytes: rest.subarray(0, LINK_CHUNK_BYTES), isLast })
  }

  #nextWaiting(): Uint8Array | undefined {
    const [first] = this.#waiting
    if (first === undefined) return undefined
    this.#waiting.delete(first[0])
    return first[1]()
  }
}
