import { createCipheriv, createDecipheriv } from 'node:crypto'
import type { Random } from '../../../lib/ports/random.ts'

const NONCE_BYTES = 12
const TAG_BYTES = 16

/** Encrypts and authenticates cookie values with AES-256-GCM. */
export class CookieSeal {
  readonly #key: Uint8Array
  readonly #random: Random

  constructor(key: Uint8Array, random: Random) {
    this.#key = key
    this.#random = random
  }

  seal(plain: Uint8Array): string {
    const nonce = this.#random.bytes(NONCE_BYTES)
    const cipher = createCipheriv('aes-256-gcm', this.#key, nonce)
    return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]).toString(
      'base64url',
    )
  }

  /** Returns undefined for a forged value or one from another cluster. */
  open(text: string): Buffer | undefined {
    const sealed = Buffer.from(text, 'base64url')
    if (sealed.length < NONCE_BYTES + TAG_BYTES) return undefined
    const decipher = createDecipheriv('aes-256-gcm', this.#key, sealed.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    })
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
    try {
      return Buffer.concat([decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()])
    } catch {
      return undefined
    }
  }
}

/** Returns a cookie's value from a `Cookie` header. */
export function cookieIn(cookies: string | undefined, name: string): string | undefined {
  const prefix = `${name}=`
  return cookies
    ?.split(/;\s*/)
    .find(one => one.startsWith(prefix))
    ?.slice(prefix.length)
}
