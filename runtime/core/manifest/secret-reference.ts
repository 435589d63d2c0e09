import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'

/** The only key of a secret reference, which the reader resolves: `{ $secret: "vault://kv/stripe#webhook" }`. */
export const SECRET_KEY = '$secret'

export interface SecretReference {
  readonly [SECRET_KEY]: string
}

/** Returns true for an object with only that key and a string value. */
export function isSecretReference(value: unknown): value is SecretReference {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  const keys = Object.keys(value)
  return keys.length === 1 && keys[0] === SECRET_KEY && typeof (value as SecretReference).$secret === 'string'
}

/** Returns true if the value is or contains a secret reference. */
export function holdsSecretReference(value: CborValue): boolean {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return false
  if (isSecretReference(value)) return true
  return Object.values(value).some(holdsSecretReference)
}
