import type { OfferView } from '../core/contract/deployment-views.ts'
import type { Column } from '../core/kinds/column.ts'
import { applicableSchemas, fieldSchemas, listedFields } from '../core/manifest/form-fields.ts'
import type { Schema } from '../core/manifest/json-schema.ts'
import { VALUE_DEPTH_MAX } from '../core/manifest/manifest-bounds.ts'
import { OUTPUT_KEY, referencesIn } from '../core/manifest/output-references.ts'
import { isSchema } from '../core/manifest/schema-parts.ts'
import { lostNumber, typedEntries, typedValue } from './typed-entries.ts'
import { usageError } from './arguments.ts'

/** Maximum number of nested fields that `fieldsOf` lists. A recursive form is unbounded. */
const NESTED_FIELDS_MAX = 1_000
/** A dot that separates two names. `\.` is a dot within a name. */
const SEPARATOR = /(?<!\\)\./

type Form = OfferView['form']

/** The JSON Schema keywords that describe a field's input. Central validates all other keywords. */
interface Shape extends Schema {
  readonly type?: string | readonly string[]
  readonly enum?: readonly unknown[]
  readonly const?: unknown
  readonly default?: unknown
  readonly title?: string
  readonly description?: string
  readonly minimum?: number
  readonly maximum?: number
  readonly pattern?: string
}

/** One field of an offer's form. */
export interface Field {
  readonly name: string
  readonly types: readonly string[]
  readonly choices: readonly unknown[]
  readonly isRequired: boolean
  readonly shape: Shape
}

type Values = Readonly<Record<string, unknown>>

/** One name in a dotted key, with the schemas of its value. */
interface Segment {
  readonly name: string
  readonly schemas: readonly Schema[]
}

/** The fields of a form. Nested fields follow their object, under dotted names. */
export function fieldsOf(form: Form): readonly Field[] {
  let nested = 0
  const list = (schemas: readonly Schema[], prefix: string, above: readonly Schema[]): readonly Field[] =>
    listedFields(schemas).flatMap(name => {
      if (prefix !== '' && ++nested > NESTED_FIELDS_MAX) return []
      const own = fieldSchemas(form, schemas, name)
      // A nested field is required only if its object is present.
      const isRequired = prefix === '' && [form['required']].flat().includes(name)
      const isRecursive = own.some(one => above.includes(one))
      const inner = isRecursive ? [] : list(own, `${prefix}${name}.`, [...above, ...own])
      return [fieldOf(prefix + name, own, isRequired), ...inner]
    })
  const top = applicableSchemas(form, [form])
  return list(top, '', top)
}

function fieldOf(name: string, shapes: readonly Shape[], isRequired = false): Field {
  return {
    name,
    types: [...new Set(shapes.flatMap(({ type = [] }) => type))],
    choices: shapes.flatMap(one => one.enum ?? (one.const === undefined ? [] : [one.const])),
    isRequired,
    shape: Object.assign({}, ...shapes.toReversed()) as Shape,
  }
}

/**
 * Parses `KEY=VALUE` entries and `KEY=PATH#OUTPUT` references. The form determines each type: `version=16` is a string
 * if the field accepts strings. `server.retention=30d` sets a nested field. The result has every other
 * value of `before`, except those in `unset`.
 */
export function parseFormValues(
  form: Form,
  entries: readonly string[],
  from: readonly string[] = [],
  { before = {}, unset = [] }: { readonly before?: Values; readonly unset?: readonly string[] } = {},
): Values {
  const settings = [
    ...Object.entries(typedEntries(entries, true)).map(([key, text]) => {
      const path = pathOf(form, key)
      return { key, path, value: valueFor(fieldOf(key, path.at(-1)?.schemas ?? []), String(text)) }
    }),
    ...Object.entries(typedEntries(from, true)).map(([key, text]) => ({
      key,
      path: pathOf(form, key),
      value: referenceOf(key, String(text)),
    })),
    ...unset.map(key => ({ key, path: pathOf(form, key), value: undefined })),
  ].toSorted((a, b) => a.path.length - b.path.length)
  const places = new Set<string>()
  let chosen = before
  for (const { key, path, value } of settings) {
    const place = JSON.stringify(path.map(({ name }) => name))
    if (places.has(place)) throw usageError(`${key} is specified twice`)
    places.add(place)
    if (value === undefined) rejectUnknownKey(form, chosen, path, key)
    chosen = value === undefined ? withoutValue(chosen, path, key) : withValue(chosen, path, key, value)
  }
  return chosen
}

/** Central checks whether the output exists. */
function referenceOf(key: string, text: string): unknown {
  const reference = { [OUTPUT_KEY]: text }
  const [problem] = referencesIn({ [key]: reference }).problems
  if (problem === undefined) return reference
  throw usageError(`--from ${key}: ${problem.message}`)
}

/**
 * Splits a key at its dots, as deep as the form has objects. The longest listed name wins, so a field with dots in its
 * name needs no escaping. A top-level key that starts with no listed field is not split.
 */
function pathOf(form: Form, key: string): readonly Segment[] {
  const path: Segment[] = []
  let rest = key.split(SEPARATOR).map(name => name.replaceAll('\\.', '.'))
  if (rest.length > VALUE_DEPTH_MAX)
    throw usageError(`${key.slice(0, 80)}: expected at most ${VALUE_DEPTH_MAX} dotted names`)
  while (rest.length > 0) {
    const parent = path.at(-1)?.schemas ?? applicableSchemas(form, [form])
    const listed = listedFields(parent)
    const prefixes = rest.map((_, index) => rest.slice(0, index + 1).join('.'))
    const fits = (name: string): boolean =>
      name === prefixes.at(-1) || acceptsObject(fieldSchemas(form, parent, name))
    const longest = prefixes.findLastIndex(name => listed.includes(name) && fits(name))
    const isMapKey = path.length > 0 && fits(prefixes[0] ?? '')
    const end = longest >= 0 ? longest : isMapKey ? 0 : rest.length - 1
    const name = prefixes[end] ?? ''
    if (name === '') throw usageError(`${key}: expected a name on each side of a dot`)
    path.push({ name, schemas: fieldSchemas(form, parent, name) })
    rest = rest.slice(end + 1)
  }
  return path
}

function acceptsObject(schemas: readonly Schema[]): boolean {
  const { types, choices } = fieldOf('', schemas)
  return types.includes('object') || (types.length === 0 && choices.length === 0)
}

/** A missing object starts from its default, so that setting one field preserves the others. */
function withValue(
  values: Values,
  [first, ...rest]: readonly Segment[],
  key: string,
  value: unknown,
): Values {
  if (first === undefined) return values
  const { name, schemas } = first
  if (rest.length === 0) return { ...values, [name]: value }
  const { default: preset } = fieldOf(name, schemas).shape
  const inner = Object.hasOwn(values, name) ? (values[name] ?? {}) : isObject(preset) ? preset : {}
  if (!isObject(inner))
    throw usageError(
      `cannot set ${key}: ${name} already has a value that is not an object. Set or unset ${name} as a whole`,
    )
  return { ...values, [name]: withValue(inner, rest, key, value) }
}

/**
 * Central applies an object's default only if the whole object is missing. A nested field therefore gets its value in
 * `preset`, and an object that becomes empty is removed.
 */
function withoutValue(
  values: Values,
  [first, ...rest]: readonly Segment[],
  key: string,
  preset?: unknown,
): Values {
  if (first === undefined || !Object.hasOwn(values, first.name)) return values
  const { name, schemas } = first
  const { [name]: inner, ...others } = values
  const initial = fieldIn(preset, name)
  const reset = initial === undefined ? others : { ...values, [name]: initial }
  if (rest.length === 0) return reset
  if (!isObject(inner)) throw usageError(`cannot unset ${key}: the value of ${name} is not an object`)
  const left = withoutValue(inner, rest, key, initial ?? fieldOf(name, schemas).shape.default)
  return left !== inner && Object.keys(left).length === 0 ? reset : { ...values, [name]: left }
}

/** A misspelled key would leave the intended input in place. */
function rejectUnknownKey(form: Form, values: Values, path: readonly Segment[], key: string): void {
  const names = path.map(({ name }) => name)
  const listed = listedFields(path.at(-2)?.schemas ?? applicableSchemas(form, [form]))
  const isSet = names.reduce(fieldIn, values) !== undefined
  if (!isSet && listed.length > 0 && !listed.includes(names.at(-1) ?? ''))
    throw usageError(`--unset ${key}: the deployment has no such input, and the form has no such field`)
}

export function fieldIn(value: unknown, name: string): unknown {
  return isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined
}

function isObject(value: unknown): value is Values {
  return isSchema(value) && !Object.hasOwn(value, OUTPUT_KEY)
}

function valueFor({ types, choices, shape }: Field, text: string): unknown {
  if (choices.includes(text)) return text
  const samples = types.length > 0 ? [] : [...choices, shape.default].filter(one => one !== undefined)
  const taken = new Set([...types.map(type => type.replace('integer', 'number')), ...samples.map(typeOf)])
  if (taken.size === 1 && taken.has('string')) return text
  const value = typedValue(text)
  if (taken.has('string')) return taken.has(typeOf(value)) ? value : text
  const number = taken.has('number') ? lostNumber(value) : undefined
  // `1.50` becomes a number. A value that would lose digits stays a string and is rejected.
  return number !== undefined && Math.abs(number) <= Number.MAX_SAFE_INTEGER ? number : value
}

function typeOf(value: unknown): string {
  return value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value
}

export const fieldColumns: readonly Column<Field>[] = [
  { title: 'FIELD', cell: ({ name }) => name },
  { title: 'TYPE', cell: typeText },
  {
    title: 'DEFAULT',
    cell: ({ shape, isRequired }) => formatValue(shape.default) ?? (isRequired ? '(required)' : undefined),
  },
  { title: 'DESCRIPTION', cell: ({ shape }) => shape.description ?? shape.title },
]

function typeText({ types, choices, shape: { minimum, maximum, pattern } }: Field): string {
  if (choices.length > 0) return choices.map(formatValue).join(' | ')
  return [
    types.join(' | ') || 'any',
    ...(minimum === undefined ? [] : [`from ${minimum}`]),
    ...(maximum === undefined ? [] : [`up to ${maximum}`]),
    ...(pattern === undefined ? [] : [`matching ${pattern}`]),
  ].join(' ')
}

/** Formats a value as the user would type it after `KEY=`. */
function formatValue(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : JSON.stringify(value)
}
