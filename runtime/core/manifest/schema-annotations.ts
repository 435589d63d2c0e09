import { stepsOf } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import { isMap } from '../../../actors/domain/is-map.ts'

export const PREFIX = 'x-confman-'
export const ALLOWED = `${PREFIX}allowed-values`
export const DEPRECATED = `${PREFIX}deprecated`
export const ENCRYPTED = `${PREFIX}encrypted`
export const MAX_CHANGE = `${PREFIX}max-change`
export const ROTATION_DAYS = `${PREFIX}rotation-days`

/** Keywords whose members are user-defined names. `DATA` lists those that hold plain data. */
export const NAMES: ReadonlySet<string> = new Set([
  'properties',
  'patternProperties',
  '$defs',
  'definitions',
  'dependentSchemas',
])
export const DATA: ReadonlySet<string> = new Set(['const', 'default', 'enum', 'examples', ALLOWED])

/** In-place applicators, whose subschemas apply to the same value. */
const IN_PLACE = ['allOf', 'anyOf', 'oneOf', 'if', 'then', 'else', 'not', 'dependentSchemas'] as const

/** A schema's annotations for one entry. */
export interface EntryAnnotations {
  /** Whether the value is sealed at rest. Marking any part seals the whole value. */
  readonly isEncrypted: boolean
  /** The maximum age in days. */
  readonly rotationDays: number | undefined
}

const NO_ANNOTATIONS: EntryAnnotations = { isEncrypted: false, rotationDays: undefined }
const hasAnnotationsCache = new WeakMap<Schema, boolean>()

export function sealsAnything(schema: Schema): boolean {
  return hasAnnotations(schema) && keywordValues(schema, schema, ENCRYPTED).includes(true)
}

const sealedNamesCache = new WeakMap<Schema, readonly string[] | undefined>()

/** Returns the entries that the schema seals, or undefined if that takes more than its own `properties`. */
export function sealedNames(schema: Schema): readonly string[] | undefined {
  if (!hasAnnotations(schema)) return []
  if (!sealedNamesCache.has(schema)) {
    const seals = (node: unknown): boolean => keywordValues(schema, node, ENCRYPTED).includes(true)
    const { properties, $defs: _, definitions: __, ...rest } = schema
    const named = Object.entries(isMap(properties) ? properties : {}).filter(([, one]) => seals(one))
    sealedNamesCache.set(schema, seals(rest) ? undefined : named.map(([name]) => name))
  }
  return sealedNamesCache.get(schema)
}

/** Returns true if the schema has any encryption or rotation annotation. Most have none. */
export function hasAnnotations(schema: Schema): boolean {
  const known = hasAnnotationsCache.get(schema)
  if (known !== undefined) return known
  const found =
    keywordValues(schema, schema, ENCRYPTED).length + keywordValues(schema, schema, ROTATION_DAYS).length > 0
  hasAnnotationsCache.set(schema, found)
  return found
}

/**
 * Returns the annotations for an entry, regardless of its value. An annotation in any branch or condition always seals
 * the entry, so that a value that matches no branch is not stored in plaintext.
 */
export function annotationsOf(schema: Schema, entry: string): EntryAnnotations {
  if (!hasAnnotations(schema)) return NO_ANNOTATIONS
  const schemas = inPlaceSchemas(schema, [schema]).flatMap(node => [
    ...membersOf(node, entry),
    node['unevaluatedProperties'],
  ])
  const days = schemas.flatMap(one => keywordValues(schema, one, ROTATION_DAYS))
  return {
    isEncrypted: schemas.some(one => keywordValues(schema, one, ENCRYPTED).includes(true)),
    rotationDays: days.length === 0 ? undefined : Math.min(...days.map(Number)),
  }
}

/** Returns these schemas with their branches, conditions and references, which all describe the same value. */
export function inPlaceSchemas(
  root: Schema,
  nodes: readonly unknown[],
  seen: Set<unknown> = new Set(),
): Readonly<Record<string, unknown>>[] {
  return nodes.flatMap(node => {
    if (!isMap(node) || seen.has(node)) return []
    seen.add(node)
    const more = [...IN_PLACE.flatMap(name => subschemasOf(node[name], name)), ...referredBy(root, node)]
    return [node, ...inPlaceSchemas(root, more, seen)]
  })
}

/** Returns the schemas that a node's own keywords give to one member. */
export function membersOf(
  { properties, patternProperties, additionalProperties }: Readonly<Record<string, unknown>>,
  entry: string,
): unknown[] {
  const named = isMap(properties) && Object.hasOwn(properties, entry) ? [properties[entry]] : []
  const alike = Object.entries(isMap(patternProperties) ? patternProperties : {})
    .filter(([pattern]) => new RegExp(pattern, 'u').test(entry))
    .map(([, one]) => one)
  return named.length + alike.length > 0 ? [...named, ...alike] : [additionalProperties]
}

function subschemasOf(member: unknown, name: string): readonly unknown[] {
  if (Array.isArray(member)) return member
  return name === 'dependentSchemas' && isMap(member) ? Object.values(member) : [member]
}

/** Collects the values of a keyword in a schema and all of its subschemas. */
export function keywordValues(
  root: Schema,
  node: unknown,
  name: string,
  seen: Set<unknown> = new Set(),
): unknown[] {
  if (typeof node !== 'object' || node === null || seen.has(node)) return []
  seen.add(node)
  const inside = Object.entries(node).flatMap(([key, value]) => {
    if (key === name) return [value]
    if (DATA.has(key)) return []
    const parts = NAMES.has(key) && isMap(value) ? Object.values(value) : [value]
    return parts.flatMap(one => keywordValues(root, one, name, seen))
  })
  const referred = isMap(node) ? referredBy(root, node) : []
  return [...inside, ...referred.flatMap(one => keywordValues(root, one, name, seen))]
}

/** A reference by anchor or URI could target anything in the schema, so it resolves to the root. */
export function referredBy(
  root: Schema,
  { $ref, $dynamicRef }: Readonly<Record<string, unknown>>,
): unknown[] {
  return [$ref, $dynamicRef]
    .filter(reference => typeof reference === 'string')
    .map(reference => (reference.startsWith('#/') ? at(root, reference.slice(1)) : undefined) ?? root)
}

function at(root: Schema, pointer: string): unknown {
  return stepsOf(decodeURIComponent(pointer)).reduce<unknown>(
    (node, step) =>
      typeof node === 'object' && node !== null && Object.hasOwn(node, step)
        ? (node as Readonly<Record<string, unknown>>)[step]
        : undefined,
    root,
  )
}
