import { hash } from 'node:crypto'
import type { CborValue } from './cbor-value.ts'
import { withCanonical } from './encode-canonical.ts'

/** SHA-256 as 64 lower-case hexadecimal digits. */
export type Digest = string & { readonly __digest: never }

export function digestOfBytes(bytes: Uint8Array): Digest {
  return hash('sha256', bytes, 'hex') as Digest
}

/** Returns the digest of a value's canonical form. Equal values have equal digests on every machine. */
export function digestOf(value: CborValue): Digest {
  return withCanonical(value, digestOfBytes)
}

export function isDigest(text: string): text is Digest {
  return /^[0-9a-f]{64}$/.test(text)
}
