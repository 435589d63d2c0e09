import type { OfferView } from '../control/deployment-views.ts'
import type { Column } from '../kinds/column.ts'
import { lostNumber, typedEntries, typedValue } from './typed-entries.ts'

type Form = OfferView['form']

/** The words of JSON Schema that say what a field takes. Central checks all the others. */
interface Shape {
  readonly type?: string | readonly string[]
  readonly enum?: readonly unknown[]
  readonly const?: unknown
  readonly default?: unknown
  readonly title?: string
  readonly description?: string
  readonly minimum?: number
  readonly maximum?: number
  readonly pattern?: string
  readonly properties?: Readonly<Record<string, Shape>>
  readonly required?: readonly string[]
  readonly $ref?: string
  readonly $defs?: Readonly<Record<string, Shape>>
  readonly allOf?: readonly Shape[]
  readonly anyOf?: readonly Shape[]
  readonly oneOf?: readonly Shape[]
}

/** One field of an offer's form. */
export interface Field {
  readonly name: string
  readonly types: readonly string[]
  readonly choices: readonly unknown[]
  readonly isRequired: boolean
  readonly shape: Shape
}

export function fieldsOf(form: Form): readonly Field[] {
  const parts = partsOf(form, form)
  const names = new Set(parts.flatMap(({ properties = {} }) => Object.keys(properties)))
  return [...names].map(name => {
    const shapes = parts.flatMap(({ properties }) => partsOf(properties?.[name] ?? {}, form))
    return {
      name,
      types: [...new Set(shapes.flatMap(({ type = [] }) => type))],
      choices: shapes.flatMap(one => one.enum ?? (one.const === undefined ? [] : [one.const])),
      isRequired: (form as Shape).required?.includes(name) === true,
      shape: Object.assign({}, ...shapes.toReversed()) as Shape,
    }
  })
}

/** A shape with those that it is made of. `seen` ends a `$ref` that leads back to itself. */
function partsOf(shape: Shape, form: Shape, seen = new Set<Shape>()): readonly Shape[] {
  if (seen.has(shape)) return []
  seen.add(shape)
  const { $ref, allOf = [], anyOf = [], oneOf = [] } = shape
  const named = $ref === undefined ? [] : [form.$defs?.[$ref.replace('#/$defs/', '')] ?? {}]
  return [shape, ...[...named, ...allOf, ...anyOf, ...oneOf].flatMap(part => partsOf(part, form, seen))]
}

/** `KEY=VALUE…` as the form wants them: `version=16` is a text where the form has texts there. */
export function chosenIn(form: Form, entries: readonly string[]): Record<string, unknown> {
  const fields = fieldsOf(form)
  const chosen = Object.entries(typedEntries(entries, true)).map(([key, text]) => {
    const field = fields.find(({ name }) => name === key)
    return [key, field === undefined ? typedValue(String(text)) : valueFor(field, String(text))]
  })
  return Object.fromEntries(chosen)
}

function valueFor({ types, choices, shape }: Field, text: string): unknown {
  if (choices.includes(text)) return text
  const samples = types.length > 0 ? [] : [...choices, shape.default].filter(one => one !== undefined)
  const taken = new Set([...types.map(type => type.replace('integer', 'number')), ...samples.map(typeOf)])
  if (taken.size === 1 && taken.has('string')) return text
  const value = typedValue(text)
  if (taken.has('string')) return taken.has(typeOf(value)) ? value : text
  const number = taken.has('number') ? lostNumber(value) : undefined
  // `1.50` is that number; one that has lost digits stays a text, and is refused.
  return number !== undefined && Math.abs(number) <= Number.MAX_SAFE_INTEGER ? number : value
}

function typeOf(value: unknown): string {
  return value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value
}

export const fieldColumns: readonly Column<Field>[] = [
  { title: 'FIELD', cell: ({ name }) => name },
  { title: 'TAKES', cell: takesText },
  {
    title: 'DEFAULT',
    cell: ({ shape, isRequired }) => wordOf(shape.default) ?? (isRequired ? '(required)' : undefined),
  },
  { title: 'ABOUT', cell: ({ shape }) => shape.description ?? shape.title },
]

function takesText({ types, choices, shape: { minimum, maximum, pattern } }: Field): string {
  if (choices.length > 0) return choices.map(wordOf).join(' | ')
  return [
    types.join(' | ') || 'anything',
    ...(minimum === undefined ? [] : [`from ${minimum}`]),
    ...(maximum === undefined ? [] : [`up to ${maximum}`]),
    ...(pattern === undefined ? [] : [`like ${pattern}`]),
  ].join(' ')
}

/** As it is typed after `KEY=`. */
function wordOf(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : JSON.stringify(value)
}
