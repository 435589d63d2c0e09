import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RingSecret } from './key-ring.ts'
import { isSealed, SEALED_KEY } from './sealed-value.ts'
import type { Seals } from './seals.ts'
import { sealValue } from './value-key.ts'

/** The key scope for webhook URLs. No ConfigSet has this path, so agents never receive these keys. */
const ADDRESSES = 'webhooks'

const MARK = `/#${SEALED_KEY}=`

/**
 * Returns the stored form of a webhook URL under each key of the ring, newest last. Returns an empty list if the URL
 * is only an origin.
 *
 * For many receivers, the path and query are the secret, but users need to see the destination. The host therefore
 * stays readable: `https://hooks.example/#$sealed=1.KEY.BYTES`. Users may submit this form again. It only decrypts
 * with the same host, so changing the host cannot leak the secret part.
 */
export function sealedForms(seals: Seals, address: string): readonly string[] {
  const { origin, href } = new URL(address)
  if (href === `${origin}/`) return []
  return seals.keysOf(ADDRESSES).map(key => `${origin}${MARK}${sealValue(key, origin, address)[SEALED_KEY]}`)
}

/** Returns the plain URL, decrypting it if it is sealed. Throws `KONOR_SEAL_KEY_UNKNOWN`. */
export function openAddress(seals: Seals, address: string): string {
  if (!isSealedAddress(address)) return address
  const { origin } = new URL(address)
  try {
    return String(seals.open(ADDRESSES, origin, { [SEALED_KEY]: sealedPart(address) }))
  } catch (cause) {
    if (!isKonorError(cause, 'KONOR_SEAL_KEY_UNKNOWN')) throw cause
    const why = 'it was sealed for another host, or with a key that central does not have'
    const message = `cannot decrypt the sealed URL of a webhook at ${origin}: ${why}. Specify the plain URL`
    throw new KonorError(cause.code, message, { cause })
  }
}

/** Returns the key that sealed a URL, or `undefined` if it is not in the ring. */
export function secretOfAddress(seals: Seals, address: string): RingSecret | undefined {
  return seals.secretOf(ADDRESSES, { [SEALED_KEY]: sealedPart(address) })
}

export function isSealedAddress(address: string): boolean {
  const part = sealedPart(address)
  return isSealed({ [SEALED_KEY]: part }) && address === `${originOf(address)}${MARK}${part}`
}

/** Returns a URL for display: unchanged if it is sealed, and otherwise only its host. */
export function shownAddress(address: string): string {
  return isSealedAddress(address) ? address : hostOf(address)
}

/** Redacts a URL to its host, for readers that must not be able to reuse it. */
export function hostOf(address: string): string {
  const origin = originOf(address)
  return address === origin || address === `${origin}/` ? address : `${origin}/…`
}

/** Returns whether the text is a URL that `hostOf` has redacted. */
export function isHostOnly(address: string): boolean {
  return address.endsWith('/…') && hostOf(address) === address
}

/** Returns whether the text is a placeholder for a URL: a sealed form, even if truncated, or `https://HOST/…`. */
export function isPlaceholderAddress(address: string): boolean {
  return address.includes(MARK) || address.endsWith('/…')
}

function originOf(address: string): string {
  return URL.canParse(address) ? new URL(address).origin : ''
}

function sealedPart(address: string): string {
  const at = address.indexOf(MARK)
  return at === -1 ? '' : address.slice(at + MARK.length)
}
