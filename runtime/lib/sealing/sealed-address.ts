import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { RingSecret } from './key-ring.ts'
import { isSealed, SEALED_KEY } from './sealed-value.ts'
import type { Seals } from './seals.ts'
import { sealValue } from './value-key.ts'

/** Whose value keys seal addresses: no ConfigSet has such a path, so no agent ever gets them. */
const ADDRESSES = 'webhooks'

const MARK = `/#${SEALED_KEY}=`

/**
 * The address of a webhook as it is written down, by each key of the ring, the newest last. For many receivers path and
 * query are the secret, and people have to see who is told: so the host stays, as in
 * `https://hooks.example/#$sealed=1.KEY.BYTES`. It may be given back, and opens with this host alone: else somebody who
 * changes the host would be sent the rest. Empty where there is nothing but a host.
 */
export function sealings(seals: Seals, address: string): readonly string[] {
  const { origin, href } = new URL(address)
  if (href === `${origin}/`) return []
  return seals.keysOf(ADDRESSES).map(key => `${origin}${MARK}${sealValue(key, origin, address)[SEALED_KEY]}`)
}

/** The address itself, sealed or not. Throws `KONOR_SEAL_KEY_UNKNOWN`. */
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

/** Which key of the ring sealed an address; undefined when the ring does not have it. */
export function secretOfAddress(seals: Seals, address: string): RingSecret | undefined {
  return seals.secretOf(ADDRESSES, { [SEALED_KEY]: sealedPart(address) })
}

export function isSealedAddress(address: string): boolean {
  const part = sealedPart(address)
  return isSealed({ [SEALED_KEY]: part }) && address === `${originOf(address)}${MARK}${part}`
}

/** An address as people may see it: sealed ones as they are, and of others the host. */
export function shownAddress(address: string): string {
  return isSealedAddress(address) ? address : hostOf(address)
}

/** What is told of an address to people who are not to use it either. */
export function hostOf(address: string): string {
  const origin = originOf(address)
  return address === origin || address === `${origin}/` ? address : `${origin}/…`
}

/** Whether it is what `hostOf` shows of an address that has more than a host. */
export function isHostOnly(address: string): boolean {
  return address.endsWith('/…') && hostOf(address) === address
}

/** Whether a text only stands for an address, or for a part of one: what was sealed and cut, or `https://HOST/…`. */
export function isStandIn(address: string): boolean {
  return address.includes(MARK) || address.endsWith('/…')
}

function originOf(address: string): string {
  return URL.canParse(address) ? new URL(address).origin : ''
}

function sealedPart(address: string): string {
  const at = address.indexOf(MARK)
  return at === -1 ? '' : address.slice(at + MARK.length)
}
