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
