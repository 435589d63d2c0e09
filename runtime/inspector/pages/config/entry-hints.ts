import { isMap } from '../../../../actors/domain/is-map.ts'
import type { Schema } from '../../../core/manifest/json-schema.ts'
import { ALLOWED, membersOf, referredBy } from '../../../core/manifest/schema-annotations.ts'

export interface ValueChoice {
  readonly value: unknown
  readonly description?: unknown
}

/** What a schema documents about one entry. Central still validates the value. */
export interface EntryHints {
  readonly description?: string | undefined
  readonly choices?: readonly ValueChoice[] | undefined
}

type Node = Readonly<Record<string, unknown>>

/** Ignores conditions and alternatives, whose choices may not apply. */
export function hintsOf(schema: Schema | undefined, key: string): EntryHints {
  if (schema === undefined) return {}
  try {
    const members = expanded(schema, schema, new Set()).flatMap(node => membersOf(node, key))
    const nodes = members.flatMap(node => expanded(schema, node, new Set([schema])))
    const texts = ['description', 'title'].flatMap(keyword => nodes.map(node => node[keyword]))
    const [first, ...others] = nodes.map(choicesOf).filter(choices => choices !== undefined)
    const choices = first?.filter(({ value }) =>
      others.every(other => other.some(one => JSON.stringify(one.value) === JSON.stringify(value))),
    )
    return { description: texts.find(text => typeof text === 'string'), choices }
  } catch {
    // This browser cannot compile one of the schema's patterns.
    return {}
  }
}

/** Returns the keys that a schema names. */
export function namedKeys(schema: Schema | undefined): readonly string[] {
  const nodes = schema === undefined ? [] : expanded(schema, schema, new Set())
  return [...new Set(nodes.flatMap(({ properties }) => (isMap(properties) ? Object.keys(properties) : [])))]
}

/** Returns a schema and those that always apply with it. */
function expanded(root: Schema, node: unknown, seen: Set<unknown>): readonly Node[] {
  if (!isMap(node) || seen.has(node)) return []
  seen.add(node)
  const all: readonly unknown[] = Array.isArray(node['allOf']) ? node['allOf'] : []
  return [node, ...[...referredBy(root, node), ...all].flatMap(one => expanded(root, one, seen))]
}

function choicesOf(node: Node): readonly ValueChoice[] | undefined {
  const { [ALLOWED]: allowed, enum: values } = node
  if (Array.isArray(allowed))
    return allowed.map((one: unknown) =>
      isMap(one) && 'value' in one
        ? { value: one['value'], description: one['description'] }
        : { value: one },
    )
  if (isMap(allowed)) return Object.entries(allowed).map(([value, description]) => ({ value, description }))
  if (Array.isArray(values)) return values.map((value: unknown) => ({ value }))
  const alternatives = node['oneOf'] ?? node['anyOf']
  if (Array.isArray(alternatives) && alternatives.every(one => isMap(one) && 'const' in one))
    return alternatives.map((one: Node) => ({
      value: one['const'],
      description: one['title'] ?? one['description'],
    }))
  return node['type'] === 'boolean' ? [{ value: true }, { value: false }] : undefined
}
