import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'

/** The one key of a sealed value. Nobody can write it any other way, so nothing else is taken for one. */
export const SEALED_KEY = '$sealed'

/**
 * A value that only a holder of the key can read: `{ $sealed: "1.KEY.BYTES" }`, where KEY tells which value key opens
 * it. People see it in place of the value, and may give it back: it stands for the value then.
 */
export type SealedValue = Readonly<Record<typeof SEALED_KEY, string>>

/** The form that there is: its version, the id of the value key, and the sealed bytes. */
const TEXT = /^1\.([\w-]{11})\.([\w-]{22,})$/

const ANYWHERE = /\$sealed.{1,8}1\.([\w-]{11})\.[\w-]{22}/gs

export interface SealedParts {
  readonly keyId: string
  readonly bytes: Uint8Array
}

/** Whether a value is sealed, in a form that is known here. */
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

export function partsOf(sealed: SealedValue): SealedParts {
  const [, keyId = '', bytes = ''] = TEXT.exec(sealed.$sealed) ?? []
  return { keyId, bytes: Buffer.from(bytes, 'base64url') }
}

/** The ids of the keys of all sealed values in an encoded map, also where manifests in it hold them as text. */
export function keyIdsIn(bytes: Uint8Array): readonly string[] {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (!text.includes(SEALED_KEY)) return []
  return [...text.toString('latin1').matchAll(ANYWHERE)].map(([, id = '']) => id)
}

/** Whether an encoded bundle may hold sealed values: quick, and sometimes wrong where there are none. */
export function maySeal(bytes: Uint8Array): boolean {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(SEALED_KEY)
}
