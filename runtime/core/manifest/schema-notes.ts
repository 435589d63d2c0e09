import type { Schema } from './json-schema.ts'

export const PREFIX = 'x-confman-'
export const ALLOWED = `${PREFIX}allowed-values`
export const DEPRECATED = `${PREFIX}deprecated`
export const ENCRYPTED = `${PREFIX}encrypted`
export const ROTATION_DAYS = `${PREFIX}rotation-days`

/** Members whose own members are names of the author's, or plain data. */
export const NAMES: ReadonlySet<string> = new Set([
  'properties',
  'patternProperties',
  '$defs',
  'definitions',
  'dependentSchemas',
])
export const DATA: ReadonlySet<string> = new Set(['const', 'default', 'enum', 'examples', ALLOWED])

/** Members that say more about the very value that a schema is of. */
const IN_PLACE = ['allOf', 'anyOf', 'oneOf', 'if', 'then', 'else', 'not', 'dependentSchemas'] as const

/** What a schema wants of the value of one entry, besides its form. */
export interface EntryNotes {
  /** It is sealed at rest. A part of it that is to be sealed seals all of it. */
  readonly isEncrypted: boolean
  /** How old it may become, in days. */
  readonly rotationDays: number | undefined
}

const NO_NOTES: EntryNotes = { isEncrypted: false, rotationDays: undefined }
const noted = new WeakMap<Schema, boolean>()

/** Whether a schema seals anything. */
export function sealsAnything(schema: Schema): boolean {
  return hasNotes(schema) && says(schema, schema, ENCRYPTED).includes(true)
}

/** Whether anything in the schema is to be sealed, or changed from time to time: most schemas say nothing of it. */
export function hasNotes(schema: Schema): boolean {
  const known = noted.get(schema)
  if (known !== undefined) return known
  const found = says(schema, schema, ENCRYPTED).length + says(schema, schema, ROTATION_DAYS).length > 0
  noted.set(schema, found)
  return found
}

/**
 * The notes for an entry. Its value has no say: a schema that seals it in one branch of a choice, or under a condition,
 * always seals it, so that a value which fits nothing is not written down in plain.
 */
export function notesOf(schema: Schema, entry: string): EntryNotes {
  if (!hasNotes(schema)) return NO_NOTES
  const schemas = schemasOf(schema, schema, entry, new Set())
  const days = schemas.flatMap(one => says(schema, one, ROTATION_DAYS))
  return {
    isEncrypted: schemas.some(one => says(schema, one, ENCRYPTED).includes(true)),
    rotationDays: days.length === 0 ? undefined : Math.min(...days.map(Number)),
  }
}

/** The schemas of one member of an object that `node` describes. */
function schemasOf(root: Schema, node: unknown, entry: string, seen: Set<unknown>): unknown[] {
  if (!isObject(node) || seen.has(node)) return []
  seen.add(node)
  const { properties, patternProperties, additionalProperties, unevaluatedProperties } = node
  const named = isObject(properties) && Object.hasOwn(properties, entry) ? [properties[entry]] : []
  const alike = Object.entries(isObject(patternProperties) ? patternProperties : {})
    .filter(([pattern]) => new RegExp(pattern, 'u').test(entry))
    .map(([, one]) => one)
  const rest = named.length + alike.length > 0 ? [] : [additionalProperties]
  const more = [...IN_PLACE.flatMap(name => partsOf(node[name], name)), ...referredBy(root, node)]
  return [
    ...named,
    ...alike,
    ...rest,
    unevaluatedProperties,
    ...more.flatMap(one => schemasOf(root, one, entry, seen)),
  ]
}

function partsOf(member: unknown, name: string): readonly unknown[] {
  if (Array.isArray(member)) return member
  return name === 'dependentSchemas' && isObject(member) ? Object.values(member) : [member]
}

/** What a schema, or anything in it, says under a name. */
function says(root: Schema, node: unknown, name: string, seen: Set<unknown> = new Set()): unknown[] {
  if (typeof node !== 'object' || node === null || seen.has(node)) return []
  seen.add(node)
  const inside = Object.entries(node).flatMap(([key, value]) => {
    if (key === name) return [value]
    if (DATA.has(key)) return []
    const parts = NAMES.has(key) && isObject(value) ? Object.values(value) : [value]
    return parts.flatMap(one => says(root, one, name, seen))
  })
  const referred = isObject(node) ? referredBy(root, node) : []
  return [...inside, ...referred.flatMap(one => says(root, one, name, seen))]
}

/** A reference by an anchor, or by an address, may mean anything in the schema: then all of it counts. */
export function referredBy(
  root: Schema,
  { $ref, $dynamicRef }: Readonly<Record<string, unknown>>,
): unknown[] {
  return [$ref, $dynamicRef]
    .filter(reference => typeof reference === 'string')
    .map(reference => (reference.startsWith('#/') ? at(root, reference.slice(2)) : undefined) ?? root)
}

function at(root: Schema, pointer: string): unknown {
  const steps = decodeURIComponent(pointer)
    .split('/')
    .map(step => step.replaceAll('~1', '/').replaceAll('~0', '~'))
  return steps.reduce<unknown>(
    (node, step) =>
      typeof node === 'object' && node !== null && Object.hasOwn(node, step)
        ? (node as Readonly<Record<string, unknown>>)[step]
        : undefined,
    root,
  )
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
