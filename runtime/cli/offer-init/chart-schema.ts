import { unescape } from 'node:querystring'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { isSchema } from '../../core/manifest/schema-parts.ts'
import { checkValueSchema } from '../../core/manifest/value-schema.ts'
import { descriptionField, matchesSchema, isPortable, isSecretInput, withDefault } from './derived-form.ts'

/** Maximum number of schemas that one conversion visits. Expanding references can multiply them. */
const SCHEMAS_MAX = 20_000

const PLAIN_KEYWORDS =
  `title type enum const format pattern minLength maxLength minimum maximum exclusiveMinimum
  exclusiveMaximum multipleOf minItems maxItems uniqueItems maxProperties deprecated`.split(/\s+/)

/** A location in the chart's values. */
interface ValueLocation {
  /** Dotted path, with `*` for any key or index. */
  readonly path: string
  /** The value that `values.yaml` has at this path. */
  readonly value: unknown
  /** The schemas that enclose this one. */
  readonly above: readonly Schema[]
  /** How many more levels of JSON the form may have. */
  readonly room: number
}

/**
 * Converts a chart's values schema to a form. Helm validates a deployment's inputs merged over `values.yaml`, but a
 * form validates only the inputs. The conversion therefore relaxes each constraint that `values.yaml` may satisfy.
 * Helm still checks the full schema during the plan.
 */
export class ChartSchema {
  /** Paths of the omitted password fields. */
  readonly secrets = new Set<string>()
  /** Paths that accept any value, because of a remote or recursive `$ref`. */
  readonly unresolved = new Set<string>()
  /** Whether the deepest fields were truncated. */
  isCut = false
  readonly #root: Schema
  readonly #usable = new Map<string, boolean>()
  #visited = 0
  /** Counts relaxed constraints. `not`, `if` and `oneOf` change their meaning if they contain one. */
  #relaxed = 0

  constructor(root: Schema) {
    this.#root = root
  }

  /** Returns the form with at most `room` levels of JSON, or undefined if it has too many schemas. */
  form(values: Schema, room: number): Schema | undefined {
    this.#visited = 0
    this.isCut = false
    const form = this.#convert(this.#root, { path: '', value: values, above: [], room })
    return this.#visited > SCHEMAS_MAX ? undefined : (form as Schema)
  }

  #convert(given: unknown, place: ValueLocation): Schema | boolean {
    if (!isSchema(given)) return given !== false
    if (++this.#visited > SCHEMAS_MAX) return {}
    const resolved = this.#resolve(given, place)
    if (resolved === undefined) {
      this.unresolved.add(place.path || '(top level)')
      this.#relaxed++
      return { ...descriptionField(given['description']), additionalProperties: true }
    }
    const { schema } = resolved
    const plain = { ...descriptionField(schema['description']), ...this.#plainKeywords(schema) }
    if (
      place.room <= 0 &&
      Object.keys(schema).some(name => /^(properties|items|\w{3}Of)$|Properties$/.test(name))
    ) {
      this.isCut = true
      this.#relaxed++
      return { ...plain, additionalProperties: true }
    }
    const here = { ...place, above: resolved.above, room: place.room - 2 }
    const result = { ...plain, ...this.#object(schema, here), ...this.#array(schema, here) }
    return this.#withChartDefault({ ...result, ...this.#branches(schema, here) }, place)
  }

  /** Follows `$ref`. Returns undefined for a remote or recursive reference. */
  #resolve(
    given: Schema,
    { above }: Pick<ValueLocation, 'above'>,
  ): { schema: Schema; above: ValueLocation['above'] } | undefined {
    if (above.includes(given)) return undefined
    const { $ref, ...own } = asDraft2020(given)
    const here = { above: [...above, given] }
    if (typeof $ref !== 'string') return { schema: own, ...here }
    const target = localTarget(this.#root, $ref)
    const found = isSchema(target) ? this.#resolve(target, here) : undefined
    if (found === undefined) return undefined
    const both = [found.schema['properties'], own['properties']].filter(isSchema)
    const properties = both.length === 2 && { properties: { ...both[0], ...both[1] } }
    return { schema: { ...found.schema, ...own, ...properties }, above: found.above }
  }

  /** Drops keywords that central would reject, such as an unknown format or a pattern in Go's syntax. */
  #plainKeywords(schema: Schema): Schema {
    const present = PLAIN_KEYWORDS.filter(name => name in schema).map(name => [name, schema[name]] as const)
    const kept = present.filter(([name, value]) => value !== 'password' || name !== 'format')
    return Object.fromEntries(kept.filter(([name, value]) => this.#isUsable({ [name]: value })))
  }

  #isUsable(keyword: Schema): boolean {
    const text = JSON.stringify(keyword)
    const isUsable =
      this.#usable.get(text) ??
      (isPortable(keyword) &&
        (typeof keyword['title'] === 'string' || checkValueSchema(keyword, []).length === 0))
    this.#usable.set(text, isUsable)
    if (!isUsable) this.#relaxed++
    return isUsable
  }

  #object(schema: Schema, place: ValueLocation): Schema {
    const values = isSchema(place.value) ? place.value : {}
    const listed = entriesOf(schema['properties']).map(([name, field]) => {
      const value = Object.hasOwn(values, name) ? values[name] : undefined
      return { name, field, at: { ...place, path: pathOf(place, name), value } }
    })
    const kept = listed.filter(({ name, field, at }) => !this.#isSecret(name, field, at))
    const properties = new Map(
      kept.map(({ name, field, at }) => [name, this.#convert(field === true ? {} : field, at)]),
    )
    const isNeeded = (name: string): boolean => {
      const [field, value] = [properties.get(name), Object.hasOwn(values, name) ? values[name] : undefined]
      const isSupplied =
        value !== undefined && (isSchema(value) || !isSchema(field) || matchesSchema(field, value))
      const isDropped = isSupplied || this.secrets.has(pathOf(place, name))
      if (isDropped) this.#relaxed++
      return !isDropped
    }
    const required = namesIn(schema['required']).filter(isNeeded)
    const dependent = entriesOf(schema['dependentRequired']).map(([name, all]) => [
      name,
      namesIn(all).filter(isNeeded),
    ])
    // An object that lists only passwords must not turn into an object that accepts any field.
    const isEmptied = listed.length > 0 && kept.length === 0
    return {
      ...(properties.size > 0 && { properties: Object.fromEntries(properties) }),
      ...(required.length > 0 && { required }),
      ...(dependent.length > 0 && { dependentRequired: Object.fromEntries(dependent) }),
      ...(isEmptied && { additionalProperties: false }),
      ...this.#otherFields(schema, place),
    }
  }

  #otherFields(schema: Schema, place: ValueLocation): Schema {
    const any = { ...place, path: pathOf(place, '*'), value: undefined }
    const patterns = entriesOf(schema['patternProperties'])
    if (!patterns.every(([pattern]) => this.#isUsable({ pattern }))) return { additionalProperties: true }
    const others = ['additionalProperties', 'unevaluatedProperties', 'propertyNames'].filter(
      name => name in schema,
    )
    // If `values.yaml` has entries in this map, the inputs may supply only part of an entry.
    const isSupplied = isSchema(place.value) && Object.keys(place.value).length > 0
    const convert = (part: unknown): unknown => {
      const result = this.#convert(part, any)
      if (!isSupplied || !isSchema(result) || !('required' in result)) return result
      this.#relaxed++
      return Object.fromEntries(Object.entries(result).filter(([name]) => name !== 'required'))
    }
    return {
      ...(patterns.length > 0 && {
        patternProperties: Object.fromEntries(patterns.map(([pattern, part]) => [pattern, convert(part)])),
      }),
      ...Object.fromEntries(others.map(name => [name, convert(schema[name])])),
    }
  }

  /** Helm replaces a list as a whole, so `values.yaml` supplies nothing within it. */
  #array({ items, prefixItems }: Schema, place: ValueLocation): Schema {
    const item = { ...place, path: pathOf(place, '*'), value: undefined }
    const isTuple = Array.isArray(prefixItems) && prefixItems.length > 0
    return {
      ...(isTuple && { prefixItems: prefixItems.map(one => this.#convert(one, item)) }),
      ...(items !== undefined && { items: this.#convert(items, item) }),
    }
  }

  #branches(schema: Schema, place: ValueLocation): Schema {
    const convert = (part: unknown): unknown => this.#convert(part, place)
    const isMerged = isSchema(place.value) && Object.keys(place.value).length > 0
    /** Returns the converted parts, and whether they accept exactly the inputs that Helm accepts. */
    const exactly = (parts: readonly unknown[]): readonly [readonly unknown[], boolean] => {
      const before = this.#relaxed
      const converted = parts.map(convert)
      if (parts.length > 0 && isMerged) this.#relaxed++
      return [converted, this.#relaxed === before]
    }
    const [oneOf, isOneExact] = exactly(listOf(schema['oneOf']))
    const [[not], isNotExact] = exactly('not' in schema ? [schema['not']] : [])
    const [[condition], isIfExact] = exactly('if' in schema ? [schema['if']] : [])
    const outcomes = condition === undefined ? [] : [convert(schema['then']), convert(schema['else'])]
    const [anyOf = [], ...choices] = [
      listOf(schema['anyOf']).map(convert),
      isOneExact ? [] : oneOf,
      isIfExact ? [] : outcomes,
    ].filter(list => list.length > 0)
    const allOf = [...listOf(schema['allOf']).map(convert), ...choices.map(list => ({ anyOf: list }))]
    const dependent = entriesOf(schema['dependentSchemas']).map(([name, part]) => [name, convert(part)])
    const conditional = outcomes.map((part, index) => [index === 0 ? 'then' : 'else', part])
    return {
      ...(allOf.length > 0 && { allOf }),
      ...(anyOf.length > 0 && { anyOf }),
      ...(isOneExact && oneOf.length > 0 && { oneOf }),
      ...(isNotExact && not !== undefined && { not }),
      ...(isIfExact && condition !== undefined && { if: condition, ...Object.fromEntries(conditional) }),
      ...(dependent.length > 0 && { dependentSchemas: Object.fromEntries(dependent) }),
    }
  }

  /**
   * Defaults come only from `values.yaml`. Helm ignores the schema's defaults, but central would add them to each
   * deployment. A list of objects may contain passwords.
   */
  #withChartDefault(schema: Schema, { value }: ValueLocation): Schema {
    const isPlain = value !== null && [value].flat().every(one => typeof one !== 'object')
    return isPlain ? withDefault(schema, value) : schema
  }

  #isSecret(name: string, field: unknown, place: ValueLocation): boolean {
    const schema = (isSchema(field) ? this.#resolve(field, place)?.schema : undefined) ?? {}
    const variants = [
      schema,
      ...['allOf', 'anyOf', 'oneOf'].flatMap(list => listOf(schema[list])),
      schema['items'],
    ]
      .concat(schema['additionalProperties'])
      .filter(isSchema)
      .map(one => this.#resolve(one, place)?.schema ?? {})
    const isMarked = variants.some(one => one['format'] === 'password' || one['writeOnly'] === true)
    const types = variants.flatMap(one => one['type'] ?? [])
    const isText = types.includes('string')
      ? !types.includes('object')
      : types.length === 0 && !('properties' in schema)
    const isNamed = isSecretInput(name) && typeof place.value !== 'boolean'
    if (!isMarked && !(isNamed && isText)) return false
    this.secrets.add(place.path)
    this.#relaxed++
    return true
  }
}

function pathOf({ path }: ValueLocation, name: string): string {
  return path === '' ? name : `${path}.${name}`
}

function entriesOf(value: unknown): readonly (readonly [string, unknown])[] {
  return isSchema(value) ? Object.entries(value) : []
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

function namesIn(value: unknown): readonly string[] {
  return [...new Set(listOf(value).filter(name => typeof name === 'string'))]
}

/** Converts one schema's keywords from drafts 4 to 2019-09, and OpenAPI's `nullable`, to draft 2020-12. */
function asDraft2020(schema: Schema): Schema {
  const { items, additionalItems, dependencies, nullable, type } = schema
  const result: Record<string, unknown> = { ...schema }
  if (Array.isArray(items)) Object.assign(result, { prefixItems: items, items: additionalItems })
  if (nullable === true && type !== undefined) result['type'] = [...new Set([type, 'null'].flat())]
  for (const [flag, bound] of [
    ['exclusiveMinimum', 'minimum'],
    ['exclusiveMaximum', 'maximum'],
  ] as const) {
    if (schema[flag] === true) Object.assign(result, { [flag]: schema[bound], [bound]: undefined })
    if (schema[flag] === false) result[flag] = undefined
  }
  for (const [name, dependency] of Object.entries(isSchema(dependencies) ? dependencies : {})) {
    const keyword = Array.isArray(dependency) ? 'dependentRequired' : 'dependentSchemas'
    result[keyword] = { ...(result[keyword] as Schema | undefined), [name]: dependency }
  }
  return Object.fromEntries(Object.entries(result).filter(([, value]) => value !== undefined))
}

/** Resolves a `$ref` within the same file: by JSON pointer, anchor or `$id`. */
function localTarget(root: Schema, reference: string): unknown {
  const [base = '', fragment = ''] = reference.split('#')
  const start = base === '' ? root : findSchema(root, one => [base, `${base}#`].includes(idOf(one)))
  if (!fragment.startsWith('/') && fragment !== '')
    return findSchema(start, one => one['$anchor'] === fragment || idOf(one) === `#${fragment}`)
  return fragment
    .split('/')
    .slice(1)
    .map(step => unescape(step).replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce<unknown>(
      (node, step) =>
        typeof node === 'object' && node !== null && Object.hasOwn(node, step)
          ? (node as Schema)[step]
          : undefined,
      start,
    )
}

function idOf({ $id, id }: Schema): string {
  return [$id, id].find(one => typeof one === 'string') ?? ''
}

function findSchema(node: unknown, matches: (schema: Schema) => boolean): unknown {
  if (typeof node !== 'object' || node === null) return undefined
  if (isSchema(node) && matches(node)) return node
  for (const inner of Object.values(node)) {
    const found = findSchema(inner, matches)
    if (found !== undefined) return found
  }
  return undefined
}
