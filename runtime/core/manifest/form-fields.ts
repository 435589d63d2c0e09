import type { Step } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import { isReference } from './output-references.ts'
import { referredBy } from './schema-annotations.ts'
import { isSchema } from './schema-parts.ts'

/** A field that its object's schema does not list. */
export interface UnknownField {
  readonly at: readonly Step[]
  readonly value: unknown
  /** The fields that the schema lists. */
  readonly known: readonly string[]
}

const OPEN: Schema = { additionalProperties: true }

/** Returns the given schemas and every schema that they apply to the same value through references and branches. */
export function applicableSchemas(form: Schema, schemas: readonly unknown[]): readonly Schema[] {
  const found = new Set<Schema>()
  const visit = (schema: unknown): void => {
    if (!isSchema(schema) || found.has(schema)) return
    found.add(schema)
    // `referredBy` follows only JSON pointers and returns the root for anchors. Such a target may allow any field.
    for (const target of referredBy(form, schema))
      visit(target === form && schema['$ref'] !== '#' ? OPEN : target)
    const branches = ['allOf', 'anyOf', 'oneOf', 'then', 'else'].flatMap(keyword => schema[keyword])
    for (const branch of [...branches, ...Object.values(mapAt(schema, 'dependentSchemas'))]) visit(branch)
  }
  for (const schema of schemas) visit(schema)
  return [...found]
}

/** The names under `properties` in these schemas. */
export function listedFields(schemas: readonly Schema[]): readonly string[] {
  return [...new Set(schemas.flatMap(schema => Object.keys(mapAt(schema, 'properties'))))]
}

/** Returns the schemas for the field `name` of an object. Runs regular expressions from the form's author. */
export function fieldSchemas(form: Schema, schemas: readonly Schema[], name: string): readonly Schema[] {
  const direct = schemas.flatMap(schema => {
    const own = ownSchemas(schema, name)
    return own.length > 0 ? own : [schema['additionalProperties']]
  })
  const isEvaluated = direct.some(one => one !== undefined)
  return applicableSchemas(form, isEvaluated ? direct : schemas.map(one => one['unevaluatedProperties']))
}

/**
 * Finds the fields of nested objects that the form does not list. An object is closed when its schemas list
 * `properties` and none of them sets `additionalProperties` or `unevaluatedProperties`. The lists of all branches
 * count together, so a schema may describe one object in several `allOf` parts.
 */
export function unknownNestedFields(form: Schema, values: unknown): readonly UnknownField[] {
  const visit = (
    schemas: readonly Schema[],
    value: unknown,
    at: readonly Step[],
  ): readonly UnknownField[] => {
    if (schemas.length === 0 || isReference(value)) return []
    if (Array.isArray(value))
      return value.flatMap((item, index) => visit(itemSchemas(form, schemas, index), item, [...at, index]))
    if (!isSchema(value)) return []
    const known = listedFields(schemas)
    const isClosed = at.length > 0 && known.length > 0 && !schemas.some(constrainsOtherFields)
    return Object.entries(value).flatMap(([name, inner]) =>
      isClosed && !schemas.some(schema => mentions(schema, name))
        ? [{ at: [...at, name], value: inner, known }]
        : visit(fieldSchemas(form, schemas, name), inner, [...at, name]),
    )
  }
  return visit(applicableSchemas(form, [form]), values, [])
}

export function constrainsOtherFields(schema: Schema): boolean {
  return 'additionalProperties' in schema || 'unevaluatedProperties' in schema
}

/** Otherwise a form that requires a field, or has it in a default, would reject that same field. */
function mentions(schema: Schema, name: string): boolean {
  return (
    ownSchemas(schema, name).length > 0 ||
    [schema['required']].flat().includes(name) ||
    Object.hasOwn(mapAt(schema, 'default'), name) ||
    Object.hasOwn(mapAt(mapAt(schema, 'if'), 'properties'), name)
  )
}

function ownSchemas(schema: Schema, name: string): readonly unknown[] {
  const properties = mapAt(schema, 'properties')
  const matching = Object.entries(mapAt(schema, 'patternProperties'))
    .filter(([pattern]) => new RegExp(pattern, 'u').test(name))
    .map(([, one]) => one)
  return Object.hasOwn(properties, name) ? [properties[name], ...matching] : matching
}

function itemSchemas(form: Schema, schemas: readonly Schema[], index: number): readonly Schema[] {
  const direct = schemas.map(
    ({ prefixItems, items, unevaluatedItems }): unknown =>
      (Array.isArray(prefixItems) ? prefixItems[index] : undefined) ?? items ?? unevaluatedItems,
  )
  return applicableSchemas(form, direct)
}

function mapAt(schema: Schema, keyword: string): Schema {
  const value = schema[keyword]
  return isSchema(value) ? value : {}
}
