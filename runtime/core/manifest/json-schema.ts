export type Schema = Readonly<Record<string, unknown>>

export function ref(name: string): Schema {
  return { $ref: `${name}#` }
}

/** An object schema with `required` and `optional` members. Other members are allowed. */
export function object(
  required: Readonly<Record<string, Schema>>,
  optional: Readonly<Record<string, Schema>> = {},
): Schema {
  return { type: 'object', required: Object.keys(required), properties: { ...required, ...optional } }
}

/** An object schema for requests. It rejects unknown members, so that a misspelled one is never ignored. */
export function closed(
  required: Readonly<Record<string, Schema>>,
  optional: Readonly<Record<string, Schema>> = {},
): Schema {
  return { ...object(required, optional), additionalProperties: false }
}

/** A symbol, so that validators and the OpenAPI document never see it. */
const RENAMED_TO = Symbol('renamed to')

/** Returns the new name of a field whose schema came from `renamed`. */
export function aliasOf(schema: Schema): string | undefined {
  return (schema as { readonly [RENAMED_TO]?: string })[RENAMED_TO]
}

/** Returns the members for a renamed field. The API returns the value under both names. */
export function renamed<Old extends string, New extends string>(
  oldName: Old,
  newName: New,
  schema: Schema,
): Readonly<Record<Old | New, Schema>> {
  const deprecated = {
    ...schema,
    description: `Use \`${newName}\`.`,
    deprecated: true,
    [RENAMED_TO]: newName,
  }
  return { [newName]: schema, [oldName]: deprecated } as Record<Old | New, Schema>
}

export function array(items: Schema): Schema {
  return { type: 'array', items }
}

export function mapOf(values: Schema): Schema {
  return { type: 'object', additionalProperties: values }
}

export function text(description?: string): Schema {
  return description === undefined ? { type: 'string' } : { type: 'string', description }
}

export function oneOf(...values: readonly string[]): Schema {
  return { type: 'string', enum: values }
}

export function nullable(schema: Schema): Schema {
  return typeof schema['type'] === 'string'
    ? { ...schema, type: [schema['type'], 'null'] }
    : { anyOf: [schema, { type: 'null' }] }
}

export const integer: Schema = { type: 'integer', minimum: 0 }
export const boolean: Schema = { type: 'boolean' }
export const time: Schema = { type: 'string', format: 'date-time', description: 'ISO 8601, UTC' }
export const digest: Schema = { type: 'string', pattern: '^[0-9a-f]{64}$', description: 'SHA-256' }
export const anyValue: Schema = { description: 'any JSON value' }
export const liveness = oneOf('alive', 'suspect', 'offline', 'left')
