/*
 * Declares the shape of a message once. The declaration is the decoder, and gives the type:
 *
 *     export const claimShape = wire.struct({ seq: wire.count, note: wire.optional(wire.shortText) })
 *     export type Claim = wire.Of<typeof claimShape>
 *
 * A decoder checks types and bounds, and ignores unknown fields. The web UI loads this file, so it imports no code
 * of Node.js.
 */
import { type CborValue, isCborMap } from './canonical/cbor-value.ts'
import type { Digest } from './canonical/digest.ts'
import { LINK_REASON_LENGTH_MAX, LINK_TEXT_LENGTH_MAX } from './message-bounds.ts'
import { isName } from './names.ts'

/** Decodes a value, which is undefined for a missing field. Throws `Mismatch`. */
export type Shape<T> = (value: CborValue | undefined) => T

/** A field that may be missing or null. The decoded value then omits it, and also if `optional` returns undefined. */
export interface Optional<T> {
  readonly optional: Shape<T | undefined>
}

export type Fields = Readonly<Record<string, Shape<unknown> | Optional<unknown>>>

export type Of<S> = S extends Shape<infer T> ? T : S extends Optional<infer T> ? T : never

type Flat<T> = { [Key in keyof T]: T[Key] }
export type Decoded<F> = Flat<
  { readonly [Key in keyof F as F[Key] extends Optional<unknown> ? never : Key]: Of<F[Key]> } & {
    readonly [Key in keyof F as F[Key] extends Optional<unknown> ? Key : never]?: Of<F[Key]>
  }
>

export type Struct<F> = Shape<Decoded<F>> & { readonly fields: F }

/** Its message is what was expected, such as `a number`. Each protocol turns it into its own error. */
export class Mismatch extends Error {
  /** The keys and indexes that lead to the value. */
  readonly path: (string | number)[] = []
}

export function mismatch(expected: string): never {
  throw new Mismatch(expected)
}

function below(step: string | number, thrown: unknown): unknown {
  if (thrown instanceof Mismatch) thrown.path.unshift(step)
  return thrown
}

export function integer(min: number, max = Number.MAX_SAFE_INTEGER): Shape<number> {
  return value =>
    Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max
      ? (value as number)
      : mismatch(`an integer from ${min} to ${max}`)
}

export function text(lengthMax: number): Shape<string> {
  const expected = lengthMax === Infinity ? 'text' : `text of at most ${lengthMax} characters`
  return value => (typeof value === 'string' && value.length <= lengthMax ? value : mismatch(expected))
}

export function textThat(isValid: (text: string) => boolean, expected: string): Shape<string> {
  return value => (typeof value === 'string' && isValid(value) ? value : mismatch(expected))
}

export function bytes(sizeMax: number, sizeMin = 0): Shape<Uint8Array> {
  return value =>
    value instanceof Uint8Array && value.length <= sizeMax && value.length >= sizeMin
      ? value
      : mismatch(`${sizeMin} to ${sizeMax} bytes`)
}

export function oneOf<const T extends string>(
  ...allowed: readonly T[]
): Shape<T> & { readonly allowed: readonly T[] } {
  const decode: Shape<T> = value =>
    allowed.includes(value as T) ? (value as T) : mismatch(`one of ${allowed.join(', ')}`)
  return Object.assign(decode, { allowed })
}

/** Returns undefined for any other value, which a newer peer may know. */
export function known<const T extends string>(...allowed: readonly T[]): Shape<T | undefined> {
  return value => allowed.find(one => one === value)
}

/** Omits the items for which `item` returns undefined. */
export function list<T>(countMax: number, item: Shape<T | undefined>): Shape<readonly T[]> {
  return value => {
    if (!Array.isArray(value) || value.length > countMax)
      return mismatch(countMax === Infinity ? 'a list' : `a list of at most ${countMax}`)
    const items: T[] = []
    let index = 0
    try {
      for (; index < value.length; index++) {
        const decoded = item(value[index] as CborValue)
        if (decoded !== undefined) items.push(decoded)
      }
    } catch (thrown) {
      throw below(index, thrown)
    }
    return items
  }
}

export const anyMap: Shape<Readonly<Record<string, CborValue>>> = value =>
  isCborMap(value) ? value : mismatch('a map')

/** Both the keys and the values match `item`. */
export function texts(countMax: number, item: Shape<string>): Shape<Readonly<Record<string, string>>> {
  return value => {
    const entries = Object.entries(anyMap(value))
    if (entries.length > countMax) mismatch(`a map of at most ${countMax} texts`)
    return Object.fromEntries(entries.map(([key, one]) => [item(key), item(one)]))
  }
}

export function struct<const F extends Fields>(fields: F): Struct<F> {
  const all = Object.entries(fields).map(([key, field]) =>
    typeof field === 'function'
      ? { key, shape: field, isOptional: false }
      : { key, shape: field.optional, isOptional: true },
  )
  const decode: Shape<Decoded<F>> = value => {
    const [map, decoded] = [anyMap(value), {} as Record<string, unknown>]
    for (const { key, shape, isOptional } of all) {
      const given = map[key]
      if (isOptional && (given === undefined || given === null)) continue
      try {
        const one = shape(given)
        if (one !== undefined) decoded[key] = one
      } catch (thrown) {
        throw below(key, thrown)
      }
    }
    return decoded as Decoded<F>
  }
  return Object.assign(decode, { fields })
}

type Tagged<Tag extends string> = Shape<unknown> & {
  readonly fields: Readonly<Record<Tag, { readonly allowed: readonly string[] }>>
}

/** Selects a struct by the `oneOf` in its field `tag`. `other` decodes a map with any other tag. */
export function union<Tag extends string, Member extends Tagged<Tag>, Other = never>(
  tag: Tag,
  members: readonly Member[],
  other?: Shape<Other>,
): Shape<Of<Member> | Other> {
  const byTag = new Map<unknown, Shape<unknown>>(
    members.flatMap(member => member.fields[tag].allowed.map(kind => [kind, member] as const)),
  )
  const otherwise = other ?? struct({ [tag]: oneOf(...(byTag.keys() as Iterable<string>)) })
  return value => (byTag.get(anyMap(value)[tag]) ?? otherwise)(value) as Of<Member> | Other
}

/** Converts a decoded value. `convert` may call `mismatch`. */
export function mapped<T, Result>(shape: Shape<T>, convert: (decoded: T) => Result): Shape<Result> {
  return value => convert(shape(value))
}

export function optional<T>(shape: Shape<T | undefined>): Optional<T> {
  return { optional: shape }
}

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return value => (value === null ? null : shape(value))
}

/** The default replaces a missing field, and null. */
export function withDefault<T>(shape: Shape<T>, fallback: NoInfer<T>): Shape<T> {
  return value => (value === undefined || value === null ? fallback : shape(value))
}

export const boolean: Shape<boolean> = value =>
  typeof value === 'boolean' ? value : mismatch('true or false')
export const number: Shape<number> = value => (typeof value === 'number' ? value : mismatch('a number'))
/** A field that is true or absent. */
export const flag: Optional<true> = optional(value => boolean(value) || undefined)
export const count: Shape<number> = integer(0)
export const revision: Shape<number> = integer(1)
export const shortText: Shape<string> = text(LINK_TEXT_LENGTH_MAX)
export const reason: Shape<string> = text(LINK_REASON_LENGTH_MAX)
export const name: Shape<string> = textThat(isName, 'a name')
export const digest = textThat(hex => /^[0-9a-f]{64}$/.test(hex), 'a digest') as Shape<Digest>

/** The lowest and the highest version of a protocol that a peer speaks. */
export function versionRange(versionMin: number): Shape<readonly [number, number]> {
  return mapped(list(2, integer(versionMin)), ([min, max]) =>
    min !== undefined && max !== undefined && min <= max ? [min, max] : mismatch('[lowest, highest]'),
  )
}
