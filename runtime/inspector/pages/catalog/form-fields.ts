import { isReference, OUTPUT_KEY } from '../../../core/manifest/output-references.ts'
import { parseTypedText } from '../config/typed-value.ts'

type Json = Readonly<Record<string, unknown>>

/** One field of an offer's form. Central validates its value. */
export interface Field {
  readonly name: string
  readonly title: string
  readonly about: string | undefined
  readonly kind: 'choice' | 'text' | 'number' | 'JSON' | 'reference'
  readonly choices: readonly unknown[]
  readonly isRequired: boolean
  /** The default that central uses if the field is empty. */
  readonly fallback: unknown
}

/** Schema keywords that allow no fields other than those in `properties`. */
const CLOSED_SCHEMA_KEYWORDS = new Set([
  '$schema',
  '$defs',
  'type',
  'title',
  'description',
  'properties',
  'required',
])

/** `chosen` holds a deployment's current values. A value that the field cannot display is edited as JSON. */
export function fieldsOf(form: Json, chosen: Json): readonly Field[] {
  const required = Array.isArray(form['required']) ? form['required'] : []
  return Object.entries(mapOf(form['properties'])).map(([name, given]) => {
    const schema = mapOf(given)
    const listed = schema['type'] === 'boolean' ? [true, false] : []
    const choices: readonly unknown[] = Array.isArray(schema['enum']) ? schema['enum'] : listed
    return {
      name,
      title: asString(schema['title']) ?? name,
      about: asString(schema['description']),
      kind: kindOf(schema['type'], choices, Object.hasOwn(chosen, name) ? chosen[name] : undefined),
      choices,
      isRequired: required.includes(name) && schema['default'] === undefined,
      fallback: schema['default'],
    }
  })
}

function kindOf(type: unknown, choices: readonly unknown[], value: unknown): Field['kind'] {
  if (referenceTargetOf(value) !== undefined) return 'reference'
  const isNew = value === undefined
  if (choices.length > 0)
    return isNew || choices.some(one => JSON.stringify(one) === JSON.stringify(value)) ? 'choice' : 'JSON'
  if (type === 'number' || type === 'integer') return isNew || typeof value === 'number' ? 'number' : 'JSON'
  return type === 'string' && (isNew || (typeof value === 'string' && /^.+$/.test(value))) ? 'text' : 'JSON'
}

/** Returns `PATH#OUTPUT` if the whole value is a reference. */
export function referenceTargetOf(value: unknown): string | undefined {
  return isReference(value) ? asString(value[OUTPUT_KEY]) : undefined
}

export function referenceTo(text: string): Json {
  return { [OUTPUT_KEY]: text }
}

/** Returns the values that have no field. Undefined if there are none and the form allows none. */
export function extraValuesOf(form: Json, chosen: Json): Json | undefined {
  const known = mapOf(form['properties'])
  const extraValues = Object.entries(chosen).filter(([name]) => !Object.hasOwn(known, name))
  const isOpen = Object.entries(form).some(
    ([word, value]) => !CLOSED_SCHEMA_KEYWORDS.has(word) && value !== false,
  )
  return isOpen || extraValues.length > 0 ? Object.fromEntries(extraValues) : undefined
}

/** Returns a field's text for a value, or an empty string for no value. */
export function formatFieldValue({ kind }: Field, value: unknown): string {
  if (value === undefined) return ''
  if (kind === 'reference') return referenceTargetOf(value) ?? ''
  return kind === 'text' && typeof value === 'string' ? value : JSON.stringify(value)
}

/** Parses a field's text into a value or an error. An empty field has no value. */
export function readField({ kind }: Field, text: string): ReturnType<typeof parseTypedText> {
  if (kind === 'text' ? text === '' : text.trim() === '') return { value: undefined }
  if (kind === 'reference') return { value: referenceTo(text.trim()) }
  return parseTypedText({ type: kind === 'choice' ? 'JSON' : kind, text })
}

export function isMap(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function mapOf(value: unknown): Json {
  return isMap(value) ? value : {}
}

function asString(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined
}
