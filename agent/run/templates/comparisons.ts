import { type Context, defaultOperators, Drop, toValue, toValueSync } from 'liquidjs'
import { isMap } from '../../../actors/domain/is-map.ts'
import { TemplateValueError } from './quoting-filters.ts'
import { describeType, NUMBER, readAs, TEXT } from './value-types.ts'

/** An operand that is computed on demand, so that `limit and limit > 0` does not compare a null. */
export type Operand = () => unknown

type Operator = (left: Operand, right: Operand) => boolean

/** The binary operators. Liquid's own ones convert their operands as JavaScript does. */
export const OPERATORS: Readonly<Record<string, Operator>> = {
  '==': (left, right) => isEqual(left(), right()),
  '!=': (left, right) => !isEqual(left(), right()),
  '<': (left, right) => compare(left(), right()) < 0,
  '<=': (left, right) => compare(left(), right()) <= 0,
  '>': (left, right) => compare(left(), right()) > 0,
  '>=': (left, right) => compare(left(), right()) >= 0,
  contains: (left, right) => contains(toValue(left()), right()),
  and: (left, right) => isTrue(left()) && isTrue(right()),
  or: (left, right) => isTrue(left()) || isTrue(right()),
}

/** Only false and null are false in Liquid. The string `false` would be true, which no author intends. */
export function isTrue(given: unknown): boolean {
  const value: unknown = toValue(given)
  if (typeof value === 'string' && /^false$/i.test(value.trim()))
    throw new TemplateValueError('a condition got a boolean in a string. Convert it with parse_boolean')
  return value !== false && value !== null && value !== undefined
}

/** Compares lists and maps by content, and a number with a string of digits by value. */
export function isEqual(left: unknown, right: unknown): boolean {
  // The literals nil, empty and blank have their own rules.
  if (left instanceof Drop || right instanceof Drop) {
    const equals = defaultOperators['=='] as (left: unknown, right: unknown, context?: Context) => unknown
    return toValueSync(equals(left, right)) === true
  }
  if (Array.isArray(left) && Array.isArray(right))
    return left.length === right.length && left.every((item, at) => isEqual(item, right[at]))
  if (isMap(left) && isMap(right))
    return (
      Object.keys(left).length === Object.keys(right).length &&
      Object.keys(left).every(key => Object.hasOwn(right, key) && isEqual(left[key], right[key]))
    )
  if (typeof left === typeof right) return left === right
  const [text, other] = typeof left === 'string' ? [left, right] : [right, left]
  if (typeof text !== 'string') return false
  if (typeof other === 'boolean' && /^(?:true|false)$/i.test(text.trim()))
    throw new TemplateValueError('cannot compare a boolean with a string. Convert it with parse_boolean')
  return typeof other === 'number' && NUMBER.read(text) === other
}

/** Orders numbers by value and words by character. Sizes and versions, such as `1GB` and `1.10`, have neither order. */
function compare(givenLeft: unknown, givenRight: unknown): number {
  const [left, right]: unknown[] = [toValue(givenLeft), toValue(givenRight)]
  if (typeof left === 'string' && typeof right === 'string') {
    if (![left, right].some(text => /^\s*[+-]?\d/.test(text))) return order(left, right)
    if (![left, right].every(text => /^\s*[+-]?\d+\s*$/.test(text)))
      throw new TemplateValueError('cannot order strings such as sizes or versions. Compare numbers instead')
  }
  return order(readAs(NUMBER, left, 'a comparison'), readAs(NUMBER, right, 'a comparison'))
}

export function order<Value extends string | number>(left: Value, right: Value): number {
  return left < right ? -1 : left > right ? 1 : 0
}

function contains(whole: unknown, part: unknown): boolean {
  if (whole === null) return false
  if (Array.isArray(whole)) return whole.some(item => isEqual(item, part))
  if (isMap(whole)) return Object.hasOwn(whole, readAs(TEXT, part, 'contains'))
  if (typeof whole === 'string') return whole.includes(readAs(TEXT, part, 'contains'))
  throw new TemplateValueError(`contains needs a string, a list or a map, but got ${describeType(whole)}`)
}
