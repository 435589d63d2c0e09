import type { Step } from './json-pointer.ts'
import { type Schema, text } from './json-schema.ts'
import { NAMES } from './schema-annotations.ts'

/** Keywords that hold one subschema, a list of subschemas, or a map of them. */
const ONE = new Set([
  'additionalProperties',
  'contains',
  'contentSchema',
  'else',
  'if',
  'items',
  'not',
  'propertyNames',
  'then',
  'unevaluatedItems',
  'unevaluatedProperties',
])
const LISTS = new Set(['allOf', 'anyOf', 'oneOf', 'prefixItems'])
/** Maps the direct subschemas of a schema. Leaves data and unknown keywords unchanged. */
export function mapParts(schema: Schema, change: (part: unknown, at: readonly Step[]) => unknown): Schema {
  const members = Object.entries(schema).map(([name, value]): [string, unknown] => {
    if (ONE.has(name)) return [name, change(value, [name])]
    if (LISTS.has(name) && Array.isArray(value))
      return [name, value.map((part, index) => change(part, [name, index]))]
    if (!NAMES.has(name) || !isSchema(value)) return [name, value]
    return [
      name,
      Object.fromEntries(Object.entries(value).map(([key, part]) => [key, change(part, [name, key])])),
    ]
  })
  return Object.fromEntries(members)
}

/** Visits a schema and all of its subschemas in pre-order. */
export function eachSchema(
  schema: unknown,
  at: readonly Step[],
  visit: (schema: Schema, at: readonly Step[]) => void,
): void {
  if (!isSchema(schema)) return
  visit(schema, at)
  mapParts(schema, (part, more) => eachSchema(part, [...at, ...more], visit))
}

/** Returns true if no subschema has its own `$id`, which would change the base of its references. */
export function isOneResource(schema: Schema): boolean {
  let isOne = true
  eachSchema(schema, [], (part, { length }) => {
    if (length > 0 && part['$id'] !== undefined) isOne = false
  })
  return isOne
}

/** Returns false for the boolean schemas `true` and `false`, which have no keywords. */
export function isSchema(value: unknown): value is Schema {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export const fileModeSchema = {
  ...text('an octal mode in quotes, such as "755"'),
  pattern: '^0?[4-7][0-7]{2}$',
  maxLength: 512,
}
