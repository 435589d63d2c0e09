// Finds the values that look like the output of a failed generator. No Schema has to ask for that.

import type { CborValue } from '../../../../../actors/domain/canonical/cbor-value.ts'
import type { Evaluate } from '../../../manifest/evaluation.ts'
import { PARSED_LENGTH_MAX, syntaxOf } from '../../../manifest/syntax-errors.ts'
import { SIZE_MIN, sizeChangeText, sizeOf, type ValueSize } from './value-size.ts'

const EMPTY_JSON = /^\s*(?:\[\s*\]|\{\s*\})\s*$/

/** Such as `shrinks from 400 lines to 0`. Undefined unless a large value becomes empty. */
export function emptiedText(before: CborValue, after: CborValue): string | undefined {
  const isEmpty = sizeOf(after)?.count === 0 || (typeof after === 'string' && EMPTY_JSON.test(after))
  const size = isEmpty ? (jsonSizeOf(before) ?? sizeOf(before)) : undefined
  return size !== undefined && size.count >= SIZE_MIN ? sizeChangeText(size, { count: 0 }) : undefined
}

/** Minified JSON has one line, whatever it contains. Formatted JSON counts by its lines if it has fewer members. */
function jsonSizeOf(value: CborValue): ValueSize | undefined {
  if (typeof value !== 'string' || value.length > PARSED_LENGTH_MAX || !/^\s*[[{]/.test(value))
    return undefined
  try {
    const size = sizeOf(JSON.parse(value) as CborValue)
    return size !== undefined && size.count >= SIZE_MIN ? size : undefined
  } catch {
    // Other text can start with a bracket, such as an INI file.
    return undefined
  }
}

/** Such as `no longer parses as JSON, …`. A text that exceeds the limits of a parse passes, and gets a warning. */
export function unparsedText(
  evaluate: Evaluate,
  key: string,
  before: CborValue,
  after: CborValue,
): string | undefined {
  const syntax = syntaxOf(key)
  if (syntax === undefined || typeof before !== 'string' || typeof after !== 'string') return undefined
  if (before === after || Math.max(before.length, after.length) > PARSED_LENGTH_MAX) return undefined
  const found = evaluate({ kind: 'syntax', input: { key, before, after } })
  return 'exceeded' in found || found.line === undefined
    ? undefined
    : `no longer parses as ${syntax.name}, because of an error in line ${found.line}`
}
