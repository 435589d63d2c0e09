// Size limit after decryption and decompression. Central and runners exchange a deployment's engine state, kept files
// and unmasked plan as sealed parts.

import { gunzipSync, gzipSync } from 'node:zlib'
import { SEALED_KEY } from './sealed-value.ts'
import { openValue, sealValue, type ValueKey } from './value-key.ts'

const OPENED_BYTES_MAX = 256 * 1024 * 1024

/** The name is authenticated, so one part cannot be passed off as another. */
export type SealedPart = 'state' | 'kept' | 'plan'

/** Compresses and encrypts with the last of `keys`. */
export function sealPart(keys: readonly ValueKey[], part: SealedPart, bytes: Uint8Array): string {
  const key = keys.at(-1)
  if (key === undefined) throw new TypeError('a deployment must have at least one state key')
  return sealValue(key, part, gzipSync(bytes))[SEALED_KEY]
}

/** Returns undefined if none of the keys decrypts the text. */
export function openPart(keys: readonly ValueKey[], part: SealedPart, text: string): Buffer | undefined {
  const opened = keys.map(key => openValue(key, part, { [SEALED_KEY]: text })).find(Boolean)
  return opened instanceof Uint8Array ? gunzipSync(opened, { maxOutputLength: OPENED_BYTES_MAX }) : undefined
}
