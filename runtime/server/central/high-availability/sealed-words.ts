import { createHmac, timingSafeEqual } from 'node:crypto'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../../actors/vocabulary/canonical/encode-canonical.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'

/** Messages among centrals on their log service. One that was made without the secret of the cluster is ignored. */
export class SealedWords {
  readonly #format: string
  readonly #key: Uint8Array

  /** @param format Names what they are about, and their version; words of another one are not for us. */
  constructor(format: string, secret: Uint8Array) {
    this.#format = format
    this.#key = createHmac('sha256', secret).update(`konorkestra/words/${format}`).digest()
  }

  encode(value: CborValue): Uint8Array {
    const body = encodeCanonical(value)
    return encodeCanonical([this.#format, body, this.#seal(body)])
  }

  /** Undefined for beats, for words about something else, and for whatever somebody made up. */
  decode(word: Uint8Array): CborValue | undefined {
    try {
      const value = decodeCanonical(word)
      const [format, body, seal] = Array.isArray(value) ? (value as readonly unknown[]) : []
      if (format !== this.#format || !(body instanceof Uint8Array) || !(seal instanceof Uint8Array))
        return undefined
      const wanted = this.#seal(body)
      return seal.length === wanted.length && timingSafeEqual(seal, wanted)
        ? decodeCanonical(body)
        : undefined
    } catch (thrown) {
      if (isKonorError(thrown)) return undefined
      throw thrown
    }
  }

  #seal(body: Uint8Array): Uint8Array {
    return Uint8Array.from(createHmac('sha256', this.#key).update(body).digest())
  }
}
