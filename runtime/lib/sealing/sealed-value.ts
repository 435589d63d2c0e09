import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'

/** The only key of a sealed value. It is reserved, so no other value can be mistaken for one. */
export const SEALED_KEY = '$sealed'

/**
 * An encrypted value: `{ $sealed: "1.KEY.BYTES" }`, where KEY identifies the value key. Users see it instead of the
 * value, and may submit it again to mean the same value.
 */
export type SealedValue = Readonly<Record<typeof SEALED_KEY, string>>

/** The only format: version, value key ID and ciphertext. */
const TEXT = /^1\.([\w-]{11})\.([\w-]{22,})$/

const ANYWHERE = /\$sealed.{1,8}1\.([\w-]{11})\.[\w-]{22}/gs

export interface SealedParts {
  readonly keyId: string
  readonly bytes: Uint8Array
}

/** Returns whether a value is sealed in a known format. */
export function isSealed(value: unknown): value is SealedValue {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  const keys = Object.keys(value)
  if (keys.length !== 1 || keys[0] !== SEALED_KEY) return false
  const text = (value as SealedValue).$sealed
  return typeof text === 'string' && TEXT.test(text)
}

/** Whether any of these entries is sealed. */
export function holdsSealed(entries: Readonly<Record<string, CborValue>>): boolean {
  return Object.values(entries).some(isSealed)
}

export function sealedOf({ keyId, bytes }: SealedParts): SealedValue {
  return { [SEALED_KEY]: `1.${keyId}.${Buffer.from(bytes).toString('base64url')}` }
}

export function parseSealed(sealed: SealedValue): SealedParts {
  const [, keyId = '', bytes = ''] = TEXT.exec(sealed.$sealed) ?? []
  return { keyId, bytes: Buffer.from(bytes, 'base64url') }
}

/** Returns the key IDs of all sealed values in an encoded map, including those in embedded manifest text. */
export function keyIdsIn(bytes: Uint8Array): readonly string[] {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (!text.includes(SEALED_KEY)) return []
  return [...text.toString('latin1').matchAll(ANYWHERE)].map(([, id = '']) => id)
}

/** A fast test for sealed values in an encoded bundle. It can return false positives. */
export function maySeal(bytes: Uint8Array): boolean {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(SEALED_KEY)
}
