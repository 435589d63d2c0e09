import { isDeepStrictEqual } from 'node:util'
import { variableName } from '../../lib/text/variable-name.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { type FileFormat, readValues, type Values } from './read-values.ts'
import { isMap } from '../../../actors/domain/is-map.ts'
import { usageError } from '../arguments.ts'

/**
 * Returns the keys whose values would change if `config import` read the exported text. A text-only format has no
 * lists, and 8080 always reads back as a number.
 */
export async function keysLostInRoundTrip(
  values: Values,
  text: string,
  format: FileFormat,
): Promise<readonly string[]> {
  if (Object.keys(values).length === 0) return []
  const nameOf = (key: string): string => (format === 'env' ? variableName(key) : key)
  // Two leaves can share a dotted name. An `.ini` file keeps the key `a.b` apart from `b` in the section `a`.
  const found = Map.groupBy([...leavesOf(await readValues(text, format, format), '')], ([key]) => nameOf(key))
  return [...leavesOf(values, '')].flatMap(([key, value]) =>
    found.get(nameOf(key))?.some(([, back]) => isDeepStrictEqual(back, value)) === true ? [] : [key],
  )
}

/** Flattens a tree: `{ a: { b: 1 } }` becomes `a.b` = 1. Lists stay values. */
export function flattenToDottedKeys<Value>(values: Readonly<Record<string, Value>>): Record<string, Value> {
  const flat = new Map<string, Value>()
  for (const [key, value] of leavesOf(values, '')) {
    if (flat.has(key)) throw usageError(`--nested dots produces the key ${key} twice; use --nested json`)
    flat.set(key, value)
  }
  return Object.fromEntries(flat)
}

function* leavesOf<Value>(
  values: Readonly<Record<string, Value>>,
  above: string,
): Generator<readonly [string, Value]> {
  for (const [key, value] of Object.entries(values))
    if (
      !isMap(value) ||
      Object.keys(value).length === 0 ||
      '$secret' in value ||
      '$flag' in value ||
      isSealed(value)
    )
      yield [above + key, value]
    else yield* leavesOf(value as Readonly<Record<string, Value>>, `${above}${key}.`)
}

/** Encodes each nested object as JSON, for formats that would flatten it. */
export function treesAsText<Value>(values: Readonly<Record<string, Value>>): Record<string, Value | string> {
  const texts = Object.entries(values).map(
    ([key, value]) => [key, isMap(value) ? JSON.stringify(value) : value] as const,
  )
  return Object.fromEntries(texts)
}
