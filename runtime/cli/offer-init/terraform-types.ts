import type { Schema } from '../../core/manifest/json-schema.ts'
import { isSchema } from '../../core/manifest/schema-parts.ts'
import { withDefault } from './derived-form.ts'
import { type Expression, getExpressionAst, parse, type Range } from './hcl-parser.ts'

/** Bare `list` and `map` date from Terraform 0.11. */
const KEYWORDS: ReadonlyMap<string, Schema> = new Map([
  ['string', { type: 'string' }],
  ['number', { type: 'number' }],
  ['bool', { type: 'boolean' }],
  ['any', {}],
  ['list', { type: 'array' }],
  ['map', { type: 'object' }],
])

/**
 * Converts a type constraint such as `list(object({ port = optional(number, 80) }))` to JSON Schema. Throws on an
 * unknown type.
 */
export async function schemaOfType(constraint: string): Promise<Schema> {
  const source = Buffer.from(constraint)
  const textOf = ({ range }: { readonly range: Range }): string =>
    source.toString('utf8', range.start.byte, range.end.byte)
  const convert = async (node: Expression): Promise<Schema> => {
    const keyword = node.type === 'function' ? undefined : KEYWORDS.get(textOf(node))
    if (keyword !== undefined) return keyword
    const [argument] = node.children
    const name = node.type === 'function' ? node.meta?.name : undefined
    if (argument === undefined) throw new Error(`unknown type ${textOf(node).slice(0, 80)}`)
    if (name === 'list') return { type: 'array', items: await convert(argument) }
    if (name === 'set') return { type: 'array', items: await convert(argument), uniqueItems: true }
    if (name === 'map') return { type: 'object', additionalProperties: await convert(argument) }
    if (name === 'object') return objectOf(argument.children)
    if (name !== 'tuple') throw new Error(`unknown type ${name ?? textOf(node).slice(0, 80)}`)
    const prefixItems = await Promise.all(argument.children.map(convert))
    const { length } = prefixItems
    return { type: 'array', ...(length > 0 && { prefixItems }), minItems: length, maxItems: length }
  }
  /** The parser lists the keys and the values of an object alternately. */
  const objectOf = async (parts: readonly Expression[]): Promise<Schema> => {
    const properties = new Map<string, Schema>()
    const required: string[] = []
    for (const [index, node] of parts.entries()) {
      const key = parts[index - 1]
      if (index % 2 === 0 || key === undefined) continue
      const name = textOf(key).replace(/^"(.*)"$/, '$1')
      const isOptional = node.type === 'function' && node.meta?.name === 'optional'
      const [type = node] = isOptional ? node.children : []
      const range = isOptional ? node.meta?.argsRanges?.[1] : undefined
      const schema = await convert(type)
      properties.set(name, range ? withConverted(schema, await constantOf(textOf({ range }))) : schema)
      if (!isOptional) required.push(name)
    }
    return {
      type: 'object',
      properties: Object.fromEntries(properties),
      ...(required.length > 0 && { required }),
      additionalProperties: false,
    }
  }
  const root = await getExpressionAst('type', constraint)
  if (root === null) throw new Error('its type is empty')
  return convert(root)
}

/** Evaluates an HCL expression. Returns undefined unless it consists of literals. */
export async function constantOf(expression: string): Promise<unknown> {
  return literalOf((await parse('value', `value = ${expression}\n`))['value'])
}

/** The parser returns strings as templates: `${…}` is an expression, and `$${` is an escape. */
export function literalOf(parsed: unknown): unknown {
  if (typeof parsed === 'string')
    return /(?<!\$)\$\{|(?<!%)%\{/.test(parsed) ? undefined : parsed.replaceAll(/([$%])\1\{/g, '$1{')
  if (typeof parsed !== 'object' || parsed === null) return parsed
  const entries = Object.entries(parsed).map(([key, inner]) => [literalOf(key), literalOf(inner)] as const)
  if (entries.some(entry => entry.includes(undefined))) return undefined
  return Array.isArray(parsed) ? entries.map(([, inner]) => inner) : Object.fromEntries(entries)
}

/** Adds a default, converted to the schema's type as Terraform converts it. A null default makes the type nullable. */
export function withConverted(schema: Schema, value: unknown): Schema {
  const { type } = schema
  const nullable = value === null && type !== undefined ? { ...schema, type: [type, 'null'] } : schema
  return withDefault(nullable, converted(schema, value))
}

function converted(schema: Schema, value: unknown): unknown {
  const { type, items, properties, additionalProperties, required } = schema
  if (type === 'string' && (typeof value === 'number' || typeof value === 'boolean'))
    return typeof value === 'boolean' || Number.isSafeInteger(value) ? String(value) : value
  if (type === 'number' && typeof value === 'string' && String(Number(value)) === value) return Number(value)
  if (type === 'boolean' && (value === 'true' || value === 'false')) return value === 'true'
  if (Array.isArray(value)) return isSchema(items) ? value.map(item => converted(items, item)) : value
  if (!isSchema(value)) return value
  // Terraform treats a null optional attribute as absent.
  const entries = Object.entries(value)
    .filter(([name, inner]) => inner !== null || !isSchema(properties) || [required].flat().includes(name))
    .map(([name, inner]) => {
      const own = isSchema(properties) ? properties[name] : additionalProperties
      return [name, isSchema(own) ? converted(own, inner) : inner]
    })
  return Object.fromEntries(entries)
}
