import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { LINK_CHUNK_BYTES } from './link.ts'
import type { PieceMessage, PieceTaken } from './protocol.ts'

export const LONG_MESSAGE_BYTES_MAX = 24 * 1024 * 1024

/**
 * Messages of any size over one link, in order, a piece at a time. The next piece goes when the last one was taken, so
 * a long message never fills the link's queue, and desires and pings pass between its pieces. What is under way is
 * lost with the link.
 */
export class LongMessages {
  readonly #say: (message: PieceMessage | PieceTaken) => void
  /** By their subject: a newer message takes the place of one that still waits. */
  readonly #waiting = new Map<string, () => Uint8Array>()
  #going: Uint8Array | undefined
  #isAwaited = false
  #coming: Uint8Array[] = []
  #comingBytes = 0

  constructor(say: (message: PieceMessage | PieceTaken) => void) {
    this.#say = say
  }

  /** `make` is called when its turn has come. */
  send(subject: string, make: () => Uint8Array): void {
    this.#waiting.set(subject, make)
    this.#next()
  }

  /** Whether a message answers one of ours, or carries a whole chunk: those need no bound on their rate. */
  isPaced(message: PieceMessage | PieceTaken): boolean {
    return message.t === 'piece-taken' ? this.#isAwaited : message.bytes.length === LINK_CHUNK_BYTES
  }

  /** Answers a whole message when this was its last piece. Throws `KONOR_LINK_OVERSIZED`. */
  take(message: PieceMessage | PieceTaken): Uint8Array | undefined {
    if (message.t === 'piece-taken') {
      this.#isAwaited = false
      this.#next()
      return undefined
    }
    this.#comingBytes += message.bytes.length
    if (this.#comingBytes > LONG_MESSAGE_BYTES_MAX)
      throw new KonorError('KONOR_LINK_OVERSIZED', `a long message exceeds ${LONG_MESSAGE_BYTES_MAX} bytes`)
    if (message.bytes.length > 0) this.#coming.push(message.bytes)
    this.#say({ t: 'piece-taken' })
    if (!message.isLast) return undefined
    const whole = Buffer.concat(this.#coming)
    this.#coming = []
    this.#comingBytes = 0
    return whole
  }

  #next(): void {
    if (this.#isAwaited) return
    const rest = this.#going ?? this.#nextWaiting()
    if (rest === undefined) return
    const isLast = rest.length <= LINK_CHUNK_BYTES
    this.#going = isLast ? undefined : rest.subarray(LINK_CHUNK_BYTES)
    this.#isAwaited = true
    this.#say({ t: 'piece', bytes: rest.subarray(0, LINK_CHUNK_BYTES), isLast })
  }

  #nextWaiting(): Uint8Array | undefined {
    const [first] = this.#waiting
    if (first === undefined) return undefined
    this.#waiting.delete(first[0])
    return first[1]()
  }
}
