// The type conversions of flagd's rule engine. A missing attribute is null.

/** A rule has no result for this context. The message contains no value. */
export class RuleError extends Error {}

export type Fields = Readonly<Record<string, unknown>>

const DECIMAL = /^[+-]?(\d+(_\d+)*(\.(\d+(_\d+)*)?)?|\.\d+(_\d+)*)(e[+-]?\d+(_\d+)*)?$/i
const OUTER_SPACE = /^\p{White_Space}+|(?<!\p{White_Space})\p{White_Space}+$/gu

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function isTextList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every(item => typeof item === 'string')
}

/** Returns an attribute as flagd receives it in JSON. */
export function toJsonValue(value: unknown): unknown {
  if (typeof value === 'string') return value
  if (value instanceof Date) return value.toISOString().replace(/\.?0*Z$/, 'Z')
  if (typeof value === 'bigint') return Number(value)
  return Array.isArray(value) ? value.map(toJsonValue) : (value ?? null)
}

export function isTruthy(value: unknown): boolean {
  if (typeof value === 'object' && value !== null) return Object.keys(value).length > 0
  return typeof value === 'number' ? value !== 0 : Boolean(value)
}

export function trimmed(text: string): string {
  return text.replace(OUTER_SPACE, '')
}

export function parseNumber(text: string): number | undefined {
  if (DECIMAL.test(text)) return Number(text.replaceAll('_', ''))
  if (/^[+-]?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity
  return /^nan$/i.test(text) ? NaN : undefined
}

/** Converts an operand of arithmetic. Text that is not numeric is 0. */
export function coerceToNumber(value: unknown): number {
  if (typeof value === 'string') return parseNumber(value) ?? 0
  return typeof value === 'number' ? value : mismatch('a number', value)
}

export function coerceToText(value: unknown): string {
  if (value === null || typeof value === 'string') return value ?? ''
  if (typeof value !== 'number') return mismatch('text', value)
  if (Math.abs(value) === Infinity) return value > 0 ? '+Inf' : '-Inf'
  if (value !== 0 && !String(value).includes('e')) return String(value)
  return value.toLocaleString('en-US', { useGrouping: false, maximumSignificantDigits: 21 })
}

export function requireList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : mismatch('a list', value)
}

export function mismatch(expected: string, value: unknown): never {
  const found = value === null || value === undefined ? 'a missing attribute' : 'another type'
  throw new RuleError(`expected ${expected}, found ${found}`)
}

export function isEqual(a: unknown, b: unknown): boolean {
  if (a === null || b === null || (typeof a === 'string' && typeof b === 'string')) return a === b
  return comparable(a) === comparable(b)
}

export function isLess(a: unknown, b: unknown): boolean {
  if (typeof a === 'string' && typeof b === 'string') return Buffer.from(a).compare(Buffer.from(b)) < 0
  return comparable(a) < comparable(b)
}

/** Converts an operand of a comparison. NaN makes the comparison false. */
function comparable(value: unknown): number {
  if (typeof value !== 'string') return typeof value === 'object' && value !== null ? NaN : Number(value)
  const number = trimmed(value) === '' ? 0 : (parseNumber(value) ?? NaN)
  return Number.isFinite(number) || !/\d/.test(value) ? number : NaN
}
