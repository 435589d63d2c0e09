import { KonorError } from '../../actors/domain/errors/konor-error.ts'

/** The 4-byte big-endian length before each CBOR map. */
export const FRAME_HEADER_BYTES = 4
/** Maximum size of a frame's CBOR map, excluding the header. */
export const FRAME_BODY_MAX_BYTES = 2 * 1024 * 1024

/** Prefixes a body with its length in one buffer, so that a frame is one write. */
export function frameOf(body: Uint8Array): Uint8Array {
  if (body.length > FRAME_BODY_MAX_BYTES) throw tooLarge(body.length)
  const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + body.length)
  frame.writeUInt32BE(body.length, 0)
  frame.set(body, FRAME_HEADER_BYTES)
  return frame
}

/**
 * Splits a byte stream into frame bodies. It buffers at most about twice the received bytes of an incomplete frame,
 * whatever length the header claims. An oversized length is rejected as soon as the header arrives.
 */
export class FrameReader {
  #bytes: Buffer = EMPTY
  #start = 0
  #end = 0

  /** Bytes received and not yet returned. */
  get bufferedBytes(): number {
    return this.#end - this.#start
  }

  /** Adds received bytes. This invalidates previously returned bodies. */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return
    if (this.#start === this.#end) {
      // Fast path: read the chunk in place, since it usually holds whole frames.
      this.#bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
      this.#start = 0
      this.#end = chunk.length
      return
    }
    this.#reserve(chunk.length)
    this.#bytes.set(chunk, this.#end)
    this.#end += chunk.length
  }

  /**
   * Returns the next complete body, or undefined until more bytes arrive. Throws `KONOR_SOCKET_FRAME_TOO_LARGE`, or
   * `KONOR_SOCKET_MALFORMED` for an empty frame. The stream is unusable after an error.
   */
  next(): Uint8Array | undefined {
    if (this.bufferedBytes < FRAME_HEADER_BYTES) return undefined
    const length = this.#bytes.readUInt32BE(this.#start)
    if (length > FRAME_BODY_MAX_BYTES) throw tooLarge(length)
    if (length === 0)
      throw new KonorError('KONOR_SOCKET_MALFORMED', 'empty frame: send one CBOR map in each frame')
    if (this.bufferedBytes < FRAME_HEADER_BYTES + length) return undefined
    const bodyStart = this.#start + FRAME_HEADER_BYTES
    this.#start = bodyStart + length
    return this.#bytes.subarray(bodyStart, this.#start)
  }

  #reserve(sizeBytes: number): void {
    const held = this.bufferedBytes
    const needed = held + sizeBytes
    // An adopted chunk may be a view into a shared slab, so never append to it in place.
    const owned = this.#bytes.byteOffset === 0 && this.#bytes.length === this.#bytes.buffer.byteLength
    if (owned && this.#end + sizeBytes <= this.#bytes.length) return
    const grown = Buffer.allocUnsafeSlow(needed * 2)
    this.#bytes.copy(grown, 0, this.#start, this.#end)
    this.#bytes = grown
    this.#start = 0
    this.#end = held
  }
}

const EMPTY = Buffer.alloc(0)

function tooLarge(lengthBytes: number): KonorError {
  return new KonorError(
    'KONOR_SOCKET_FRAME_TOO_LARGE',
    `a frame of ${lengthBytes} bytes exceeds the limit of ${FRAME_BODY_MAX_BYTES}: fetch large bundles with snapshot`,
    { details: { lengthBytes, maxBytes: FRAME_BODY_MAX_BYTES } },
  )
}
