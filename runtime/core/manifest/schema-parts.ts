import type { Step } from './json-pointer.ts'
import { type Schema, text } from './json-schema.ts'

/** Members of a schema that hold another schema, a list of some, or some by names of the author's. */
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
const NAMED = new Set(['$defs', 'definitions', 'dependentSchemas', 'patternProperties', 'properties'])

/** The schema with each one that stands directly in it changed. What is no schema stays: data, and unknown names. */
export function mapParts(schema: Schema, change: (part: unknown, at: readonly Step[]) => unknown): Schema {
  const members = Object.entries(schema).map(([name, value]): [string, unknown] => {
    if (ONE.has(name)) return [name, change(value, [name])]
    if (LISTS.has(name) && Array.isArray(value))
      return [name, value.map((part, index) => change(part, [name, index]))]
    if (!NAMED.has(name) || !isSchema(value)) return [name, value]
    return [
      name,
      Object.fromEntries(Object.entries(value).map(([key, part]) => [key, change(part, [name, key])])),
    ]
  })
  return Object.fromEntries(members)
}

/** Looks at a schema and at each one in it, the outermost first. */
export function eachSchema(
  schema: unknown,
  at: readonly Step[],
  see: (schema: Schema, at: readonly Step[]) => void,
): void {
  if (!isSchema(schema)) return
  see(schema, at)
  mapParts(schema, (part, more) => eachSchema(part, [...at, ...more], see))
}

/** Whether no part has an `$id` of its own, from which its references would start. */
export function isOneResource(schema: Schema): boolean {
  let isOne = true
  eachSchema(schema, [], (part, { length }) => {
    if (length > 0 && part['$id'] !== undefined) isOne = false
  })
  return isOne
}

/** `true` and `false` are schemas, too: ones that say nothing more. */
export function isSchema(value: unknown): value is Schema {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export const fileModeSchema = {
  ...text('an octal mode in quotes, such as "755"'),
  pattern: '^0?[4-7][0-7]{2}$',
  maxLength: 512,
}
