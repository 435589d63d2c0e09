import { toValue } from 'liquidjs'
import { isMap } from '../../../actors/domain/is-map.ts'
import { TemplateValueError } from './quoting-filters.ts'

/** A type that a filter, a tag or an operator accepts. `read` converts a value, or returns undefined to refuse it. */
export interface ValueType<Value = unknown> {
  readonly name: string
  readonly read: (value: unknown) => Value | undefined
}

const DECIMAL = /^[+-]?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i

export const ANY: ValueType = { name: 'a value', read: value => value }

export const TEXT: ValueType<string> = {
  name: 'a string, a number or a boolean',
  read: value => (['string', 'number', 'boolean'].includes(typeof value) ? String(value) : undefined),
}

/** Accepts a string of digits, because labels and secrets are always strings. */
export const NUMBER: ValueType<number> = {
  name: 'a number without a unit, smaller than 2^53',
  read(value) {
    const number = typeof value === 'string' && DECIMAL.test(value.trim()) ? Number(value) : value
    return isExact(number) ? number : undefined
  },
}

export const INTEGER = narrowed(NUMBER, 'a whole number', Number.isInteger)
export const COUNT = narrowed(INTEGER, 'a whole number that is not negative', number => number >= 0)

export const BOOLEAN: ValueType<boolean> = {
  name: 'a boolean',
  read: value => (typeof value === 'boolean' ? value : undefined),
}

/** Liquid has no literal for an empty list, so null and an empty string count as one. */
export const LIST: ValueType<readonly unknown[]> = {
  name: 'a list',
  read: value => (Array.isArray(value) ? value : value === null || value === '' ? [] : undefined),
}

export const MAP: ValueType<object> = { name: 'a map', read: value => (isMap(value) ? value : undefined) }

export const TEXTS = narrowed(LIST, 'a list of strings, numbers or booleans', list =>
  list.every(item => TEXT.read(item) !== undefined),
)

export const STRING: ValueType<string> = {
  name: 'a string',
  read: value => (typeof value === 'string' ? value : undefined),
}

export function either(...types: readonly ValueType[]): ValueType {
  return {
    name: types.map(type => type.name).join(' or '),
    read: value => types.map(type => type.read(value)).find(read => read !== undefined),
  }
}

export function oneOf(...words: readonly string[]): ValueType<string> {
  return narrowed(STRING, `one of "${words.join('", "')}"`, word => words.includes(word))
}

/** Converts a value for `subject`, such as `the filter plus`. The error names the value's type, never the value. */
export function readAs<Value>(type: ValueType<Value>, given: unknown, subject: string): Value {
  const value: unknown = toValue(given)
  const read = type.read(value)
  if (read !== undefined) return read
  throw new TemplateValueError(`${subject} needs ${type.name}, but got ${describeType(value)}`)
}

export function describeType(value: unknown): string {
  if (value === undefined) return 'no value. Use default for an item that may be missing'
  if (value === null) return 'null'
  if (!Array.isArray(value)) return isMap(value) ? 'a map' : `a ${typeof value}`
  const nonScalar: unknown = value.find(item => typeof item === 'object')
  return nonScalar === undefined
    ? 'a list'
    : `a list that contains ${Array.isArray(nonScalar) ? 'a list' : describeType(nonScalar)}`
}

/** Whether a value is a finite number whose whole digits are all exact. */
export function isExact(value: unknown): value is number {
  return typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER
}

function narrowed<Value>(
  type: ValueType<Value>,
  name: string,
  accepts: (value: Value) => boolean,
): ValueType<Value> {
  return {
    name,
    read(value) {
      const read = type.read(value)
      return read !== undefined && accepts(read) ? read : undefined
    },
  }
}
