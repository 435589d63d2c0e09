import { createHmac, timingSafeEqual } from 'node:crypto'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'

/**
 * Signs and verifies messages between centrals on their log service with an HMAC of the cluster secret. Messages are
 * not encrypted.
 */
export class SignedMessages {
  readonly #format: string
  readonly #key: Uint8Array

  /** @param format The message type and version. Messages in other formats are ignored. */
  constructor(format: string, secret: Uint8Array) {
    this.#format = format
    this.#key = createHmac('sha256', secret).update(`konorkestra/words/${format}`).digest()
  }

  encode(value: CborValue): Uint8Array {
    const body = encodeCanonical(value)
    return encodeCanonical([this.#format, body, this.#sign(body)])
  }

  /** Returns undefined for heartbeats, other formats and forged messages. */
  decode(message: Uint8Array): CborValue | undefined {
    try {
      const value = decodeCanonical(message)
      const [format, body, mac] = Array.isArray(value) ? (value as readonly unknown[]) : []
      if (format !== this.#format || !(body instanceof Uint8Array) || !(mac instanceof Uint8Array))
        return undefined
      const wanted = this.#sign(body)
      return mac.length === wanted.length && timingSafeEqual(mac, wanted) ? decodeCanonical(body) : undefined
    } catch (thrown) {
      if (isKonorError(thrown)) return undefined
      throw thrown
    }
  }

  #sign(body: Uint8Array): Uint8Array {
    return Uint8Array.from(createHmac('sha256', this.#key).update(body).digest())
  }
}
