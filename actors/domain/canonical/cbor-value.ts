/**
 * The values that canonical CBOR can encode: JSON plus byte strings. Integers beyond 2^53, NaN, infinities, -0 and
 * `undefined` are rejected, so that each value has one encoding and one digest.
 */
export type CborValue =
  | null
  | boolean
  | number
  | string
  | Uint8Array
  | readonly CborValue[]
  | { readonly [key: string]: CborValue }

export function isCborMap(value: CborValue | undefined): value is { readonly [key: string]: CborValue } {
  return (
    typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array)
  )
}
