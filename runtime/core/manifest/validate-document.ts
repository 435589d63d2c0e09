import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { checkEntries, checkJson } from './check-entries.ts'
import type { Checks, DocumentKind } from './document-kind.ts'
import { problemsOf } from './expected.ts'
import type { Schema } from './json-schema.ts'
import type { DocumentOrigin, Labels, ManifestDocument } from './manifest-document.ts'
import { hintFor } from './nearest-name.ts'
import type { Problem } from './problems.ts'
import { checkRule } from './rule-examples.ts'
import { documentSchema } from './schemas.ts'
import { checkValueSchema } from './value-schema.ts'

/** What became of one document: exactly one of the three. */
export type Validated =
  | { readonly document: ManifestDocument; readonly kind: DocumentKind; readonly name: string }
  | { readonly problems: readonly Problem[] }
  | { readonly unavailable: Problem }

/** Kinds that are part of the product and that some versions do not serve. */
const KINDS_TO_COME = ['Source', 'Deployment']

// Checking the schemas themselves costs more than all of them together. They are ours, and a test does it.
const ajv = new Ajv2020({ allErrors: true, verbose: true, strict: true, validateSchema: false })
/** Schemas of kinds and of policies' options are few and live as long as the program: each is compiled once. */
const validators = new WeakMap<object, ValidateFunction>()

/** A document whose shape its schema already proved. */
interface RawDocument {
  readonly metadata: {
    readonly name?: string
    readonly path?: string
    readonly namespace?: string
    readonly labels?: Labels
  }
  readonly spec: Readonly<Record<string, CborValue>>
}

/** Checks one document wholly: its kind, its shape, its names and values, and what its kind asks for besides. */
export function validateDocument(
  value: unknown,
  origin: DocumentOrigin,
  kinds: readonly DocumentKind[],
  replaced: Partial<Checks> = {},
): Validated {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    return refused('', 'expected an object with apiVersion, kind, metadata and spec')
  }
  const served = kinds.map(({ kind }) => kind)
  const named: unknown = Object.hasOwn(value, 'kind') ? (value as { kind: unknown }).kind : undefined
  if (typeof named !== 'string') return refused('', `expected the field "kind": one of ${served.join(', ')}`)
  const kind = kinds.find(one => one.kind === named)
  if (kind === undefined) return unknownKind(named, served)
  const problems = misfits(kind, () => documentSchema(kind), value)
  if (problems.length > 0) return { problems }
  const { metadata, spec } = value as RawDocument
  const name = metadata[kind.namedBy] ?? ''
  const text = { name, labels: metadata.labels ?? {}, spec, origin }
  const { namespace } = metadata
  const document = { ...kind.read(text), ...(namespace !== undefined && { namespace }) }
  const objections = kind.check?.(document, { ...CHECKS, ...replaced }, text) ?? []
  return objections.length > 0 ? { problems: objections } : { document, kind, name }
}

const CHECKS: Checks = {
  fits,
  schema: checkValueSchema,
  entries: checkEntries,
  json: checkJson,
  rule: checkRule,
}

function unknownKind(named: string, served: readonly string[]): Validated {
  if (KINDS_TO_COME.includes(named)) {
    const message = `the kind ${named} is not supported yet; expected one of ${served.join(', ')}`
    return { unavailable: { pointer: '/kind', message } }
  }
  const hint = hintFor(named, [...served, ...KINDS_TO_COME])
  return refused('/kind', `unknown kind; expected one of ${served.join(', ')}${hint}`)
}

function fits(schema: Schema, value: unknown, at: string): readonly Problem[] {
  return misfits(schema, () => schema, value).map(problem => ({
    ...problem,
    pointer: `${at}${problem.pointer}`,
  }))
}

/** What of a value does not fit the schema that belongs to `owner`. */
function misfits(owner: object, schemaOf: () => Schema, value: unknown): readonly Problem[] {
  const validate = validators.get(owner) ?? ajv.compile(schemaOf())
  validators.set(owner, validate)
  return validate(value) ? [] : problemsOf(validate.errors ?? [])
}

function refused(pointer: string, message: string): Validated {
  return { problems: [{ pointer, message }] }
}
