import { statSync } from 'node:fs'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { OFFER_BYTES_MAX } from '../../platform/offers/kind.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { OUTPUT_KEY } from '../../core/manifest/output-references.ts'
import { isTooDeep } from '../../core/manifest/read-json.ts'
import { schemaViolationsOf } from '../../core/manifest/value-schema.ts'
import { readText } from '../text-file.ts'
import { isSecretName } from '../../core/manifest/detect-secrets.ts'

/**
 * Maximum JSON length of a default. Central copies defaults into each deployment, and the engine has its own anyway.
 */
const DEFAULT_LENGTH_MAX = 1_024

/** In charts and modules, `tlsSecret` names a Secret, and `existingSecretKey` a key in one. */
const SECRET_REFERENCE = /^existing|(?<!client_?)secrets?$/i

/** The result of scanning a folder with `konor offer init`. */
export interface DerivedForm {
  readonly form: Schema
  readonly about?: string
  readonly sensitiveOutputs?: readonly string[]
  /** Comment lines for the offer's author. */
  readonly notes: readonly string[]
}

export function isSecretInput(name: string): boolean {
  return isSecretName(name) && !SECRET_REFERENCE.test(name)
}

export function readModuleFile(file: string): string {
  const found = statSync(file, { throwIfNoEntry: false })
  if (found !== undefined && (!found.isFile() || found.size > OFFER_BYTES_MAX))
    throw invalidFile(file, `expected a regular file of at most ${OFFER_BYTES_MAX / 2 ** 20} MiB`)
  return readText(file, 'the module')
}

export function readJsonFile(file: string): unknown {
  const text = readModuleFile(file)
  if (isTooDeep(text)) throw invalidFile(file, 'its lists and objects are nested too deeply')
  try {
    return JSON.parse(text)
  } catch (thrown) {
    // The parser's message quotes the file, which may hold a password.
    const [, offset] = /position (\d+)/.exec((thrown as Error).message) ?? []
    const line = offset === undefined ? '' : `:${text.slice(0, Number(offset)).split('\n').length}`
    throw invalidFile(file + line, 'expected valid JSON')
  }
}

export function invalidFile(place: string, why: string): KonorError {
  return new KonorError('KONOR_CLI_FILE_UNREADABLE', `${place}: ${why}`, {
    help: 'Fix the file and run the command again.',
  })
}

/** Adds a default where it fits the schema and a manifest can carry it unchanged. */
export function withDefault(schema: Schema, value: unknown): Schema {
  const isUsable =
    value !== undefined &&
    isPortable(value) &&
    JSON.stringify(value).length <= DEFAULT_LENGTH_MAX &&
    matchesSchema(schema, value)
  return isUsable ? { ...schema, default: value } : schema
}

export function matchesSchema(
  { description: _description, title: _title, ...schema }: Schema,
  value: unknown,
): boolean {
  return schemaViolationsOf({ properties: { value: schema } }, { value: value as null }, {}).length === 0
}

/**
 * Returns false for numbers that lost digits, and for objects that central reads as a reference or a password field.
 */
export function isPortable(value: unknown): boolean {
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (typeof value === 'string') return value.isWellFormed()
  if (typeof value !== 'object' || value === null) return true
  const { format, writeOnly } = value as Schema
  if (format === 'password' || writeOnly === true) return false
  return !Object.hasOwn(value, OUTPUT_KEY) && Object.values(value).every(isPortable)
}

/** Collapses a description to one line, for the catalog's table. */
export function descriptionField(text: unknown): { readonly description?: string } {
  const description = typeof text === 'string' ? text.replaceAll(/\s+/g, ' ').trim().toWellFormed() : ''
  return description === '' ? {} : { description }
}
