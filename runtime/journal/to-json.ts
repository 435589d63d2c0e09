import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json }

/**
 * Converts a journal value to JSON. Bytes become `{ "$bytes": BASE64 }`, and a map of that shape is escaped as `{
 * "$map": { … } }`.
 */
export function toJson(value: CborValue): Json {
  if (value === null || typeof value !== 'object') return value
  if (value instanceof Uint8Array) return { $bytes: Buffer.from(value).toString('base64') }
  if (Array.isArray(value)) return (value as readonly CborValue[]).map(toJson)
  const entries = Object.entries(value).map(([key, inner]) => [key, toJson(inner)] as const)
  const map = Object.fromEntries(entries)
  const looksTagged = entries.length === 1 && (entries[0]?.[0] === '$bytes' || entries[0]?.[0] === '$map')
  return looksTagged ? { $map: map } : map
}
