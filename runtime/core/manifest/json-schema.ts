import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'

/** A JSON Schema whose valid values have the TypeScript type `Type`. */
export interface Schema<Type = unknown> {
  readonly [keyword: string]: unknown
  /** A phantom member, as in TypeBox. It never exists at run time, and its type survives a spread. */
  '~type'?(value: Type): Type
}

/** The type of the values that a schema describes. */
export type Infer<Of> = Of extends { '~type'?(value: never): infer Type } ? Type : never

type Members = Readonly<Record<string, Schema>>

/** Omits the new names of renamed fields, whose type is `never`. */
type ObjectOf<Always, Optional> = Merged<
  { readonly [Name in keyof Always]: Infer<Always[Name]> } & {
    readonly [Name in keyof Optional as [Infer<Optional[Name]>] extends [never] ? never : Name]?: Infer<
      Optional[Name]
    >
  }
>
type Merged<Type> = { [Name in keyof Type]: Type[Name] } & {}

/** Gives a schema a narrower type, such as a branded string. The compiler rejects a type that does not fit. */
export function narrow<Type>(schema: Schema & { readonly '~type'?: (value: Type) => unknown }): Schema<Type> {
  return schema as Schema<Type>
}

/** Refers to a named component. `Type` is that component's view. */
export function ref<Type = unknown>(name: string): Schema<Type> {
  return { $ref: `${name}#` }
}

/** An object schema with `required` and `optional` members. Other members are allowed. */
export function object<Always extends Members, Optional extends Members = {}>(
  required: Always,
  optional?: Optional,
): Schema<ObjectOf<Always, Optional>> {
  return { type: 'object', required: Object.keys(required), properties: { ...required, ...optional } }
}

/** An object schema for requests. It rejects unknown members, so that a misspelled one is never ignored. */
export function closed<Always extends Members, Optional extends Members = {}>(
  required: Always,
  optional?: Optional,
): Schema<ObjectOf<Always, Optional>> {
  return { ...object(required, optional), additionalProperties: false }
}

export function array<Item>(items: Schema<Item>): Schema<readonly Item[]> {
  return { type: 'array', items }
}

export function mapOf<Value>(values: Schema<Value>): Schema<Readonly<Record<string, Value>>> {
  return { type: 'object', additionalProperties: values }
}

/** An object schema with one required count per key. */
export function countsBy<Key extends string>(keys: readonly Key[]): Schema<Readonly<Record<Key, number>>> {
  return object(Object.fromEntries(keys.map(key => [key, integer]))) as Schema<never>
}

/** A boolean that is omitted instead of false. */
export function flag(description?: string): Schema<true> {
  return description === undefined ? { type: 'boolean' } : { type: 'boolean', description }
}

/** Any JSON value, for a member whose type the API does not document. */
export function opaque<Type>(): Schema<Type> {
  return { description: 'any JSON value' }
}

export function text(description?: string): Schema<string> {
  return description === undefined ? { type: 'string' } : { type: 'string', description }
}

export function oneOf<Value extends string>(...values: readonly Value[]): Schema<Value> {
  return { type: 'string', enum: values }
}

export function anyOf<Choices extends readonly Schema[]>(
  ...choices: Choices
): Schema<Infer<Choices[number]>> {
  return { anyOf: choices }
}

export function nullable<Type>(schema: Schema<Type>): Schema<Type | null> {
  return typeof schema['type'] === 'string'
    ? { ...(schema as Schema<never>), type: [schema['type'], 'null'] }
    : { anyOf: [schema, { type: 'null' }] }
}

export const integer: Schema<number> = { type: 'integer', minimum: 0 }
export const number: Schema<number> = { type: 'number' }
export const boolean: Schema<boolean> = { type: 'boolean' }
export const time: Schema<string> = { type: 'string', format: 'date-time', description: 'ISO 8601, UTC' }
export const digest: Schema<Digest> = { type: 'string', pattern: '^[0-9a-f]{64}$', description: 'SHA-256' }
export const anyValue = opaque<CborValue>()
export const liveness = oneOf('alive', 'suspect', 'offline', 'left')
