import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { checkEntries, checkJson } from './check-entries.ts'
import type { Checks, DocumentKind } from './document-kind.ts'
import { problemsOf } from './schema-messages.ts'
import type { Schema } from './json-schema.ts'
import type { DocumentOrigin, Labels, ManifestDocument } from './manifest-document.ts'
import { didYouMean } from './nearest-name.ts'
import type { Problem } from './problems.ts'
import { checkRule } from './rule-examples.ts'
import { documentSchema } from './schemas.ts'
import { checkValueSchema } from './value-schema.ts'

/** The result of validating one document. */
export type Validated =
  | { readonly document: ManifestDocument; readonly kind: DocumentKind; readonly name: string }
  | { readonly problems: readonly Problem[] }
  | { readonly unavailable: Problem }

/** Kinds that the product defines but some versions do not support. */
const FUTURE_KINDS = ['Source', 'Deployment']

// Meta-schema validation costs more than all of these schemas together. They are built in, so a test validates them
// instead.
const ajv = new Ajv2020({ allErrors: true, verbose: true, strict: true, validateSchema: false }).addFormat(
  'date-time',
  text => /^\d{4}-\d\d-\d\dT.+(Z|[+-]\d\d:\d\d)$/.test(text) && !Number.isNaN(Date.parse(text)),
)
/** The schemas of kinds and policy options are few and static, so each is compiled once. */
const validators = new WeakMap<object, ValidateFunction>()

/** A document that has passed schema validation. */
interface RawDocument {
  readonly metadata: {
    readonly name?: string
    readonly path?: string
    readonly namespace?: string
    readonly labels?: Labels
  }
  readonly spec: Readonly<Record<string, CborValue>>
}

/** Validates one document: its kind, shape, names and values, and then the kind's own checks. */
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
  const problems = validateCached(kind, () => documentSchema(kind), value)
  if (problems.length > 0) return { problems }
  const { metadata, spec } = value as RawDocument
  const name = metadata[kind.namedBy] ?? ''
  const { namespace } = metadata
  const owner = namespace === undefined ? {} : { namespace }
  const text = { name, ...owner, labels: metadata.labels ?? {}, spec, origin }
  const document = { ...kind.read(text), ...owner }
  const kindProblems = kind.check?.(document, { ...CHECKS, ...replaced }, text) ?? []
  return kindProblems.length > 0 ? { problems: kindProblems } : { document, kind, name }
}

const CHECKS: Checks = {
  fits,
  schema: checkValueSchema,
  entries: checkEntries,
  json: checkJson,
  rule: checkRule,
}

function unknownKind(named: string, served: readonly string[]): Validated {
  if (FUTURE_KINDS.includes(named)) {
    const message = `the kind ${named} is not supported yet; expected one of ${served.join(', ')}`
    return { unavailable: { pointer: '/kind', message } }
  }
  const hint = didYouMean(named, [...served, ...FUTURE_KINDS])
  return refused('/kind', `unknown kind; expected one of ${served.join(', ')}${hint}`)
}

function fits(schema: Schema, value: unknown, at: string): readonly Problem[] {
  return validateCached(schema, () => schema, value).map(problem => ({
    ...problem,
    pointer: `${at}${problem.pointer}`,
  }))
}

/** Validates a value against a schema that is cached under `owner`. */
function validateCached(owner: object, schemaOf: () => Schema, value: unknown): readonly Problem[] {
  const validate = validators.get(owner) ?? ajv.compile(schemaOf())
  validators.set(owner, validate)
  return validate(value) ? [] : problemsOf(validate.errors ?? [])
}

function refused(pointer: string, message: string): Validated {
  return { problems: [{ pointer, message }] }
}
