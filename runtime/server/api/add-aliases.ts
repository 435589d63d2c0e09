import { aliasOf, type Schema } from '../../core/manifest/json-schema.ts'

type Fields = Readonly<Record<string, unknown>>

/**
 * Returns a function that copies each renamed field of a response to its new name (see `renamed`). It runs during
 * serialization, after redaction, so an alias never shows more than the old field. It follows the response schema, so
 * it never touches users' values, and skips every part that has no renamed field.
 */
export function aliasAdder(
  components: Readonly<Record<string, Schema>>,
): (schema: Schema, value: unknown) => unknown {
  const known = new WeakMap<Schema, boolean>()

  /** The schemas that describe the same value. */
  const alternativesOf = (schema: Schema): readonly Schema[] => {
    const referenced = components[String(schema['$ref']).replace('#', '')]
    return referenced === undefined ? ((schema['anyOf'] ?? []) as Schema[]) : [referenced]
  }

  const hasAlias = (schema: Schema | undefined): schema is Schema => {
    if (schema === undefined) return false
    if (!known.has(schema)) {
      // Ends the recursion in a schema that refers to itself.
      known.set(schema, false)
      const parts = [...alternativesOf(schema), ...Object.values(propertiesOf(schema)), itemsOf(schema)]
      known.set(schema, aliasOf(schema) !== undefined || parts.some(hasAlias))
    }
    return known.get(schema) === true
  }

  const add = (schema: Schema | undefined, value: unknown): unknown => {
    if (typeof value !== 'object' || value === null || !hasAlias(schema)) return value
    const alternatives = alternativesOf(schema)
    if (alternatives.length > 0) return alternatives.reduce<unknown>((sofar, one) => add(one, sofar), value)
    if (Array.isArray(value)) return value.map(item => add(itemsOf(schema), item))
    const copy = { ...(value as Fields) }
    for (const [name, property] of Object.entries(propertiesOf(schema))) {
      if (copy[name] === undefined) continue
      copy[name] = add(property, copy[name])
      const alias = aliasOf(property)
      if (alias !== undefined) copy[alias] = copy[name]
    }
    return copy
  }

  return add
}

function propertiesOf(schema: Schema): Readonly<Record<string, Schema>> {
  return (schema['properties'] ?? {}) as Record<string, Schema>
}

function itemsOf(schema: Schema): Schema | undefined {
  return schema['items'] as Schema | undefined
}
