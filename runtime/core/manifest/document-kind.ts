import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { PlanNote, ResourceChange } from '../../../actors/vocabulary/engine-plan.ts'
import type { Step } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import type { DocumentOrigin, Labels, ManifestDocument } from './manifest-document.ts'
import type { Problem } from './problems.ts'

/** What the reader of manifests has to know of a kind. */
export interface DocumentKind {
  /** As manifests write it: `ConfigSet`. */
  readonly kind: string
  /** The field of `metadata` that tells one from another. */
  readonly namedBy: 'name' | 'path'
  /** Its documents take `metadata.namespace`. */
  readonly isOwnable?: boolean
  /** JSON Schema (2020-12) of `spec`. */
  readonly spec: Schema
  read(text: DocumentText): ManifestDocument
  /** What is wrong with a document that its schema cannot say; `text` is what it was read from. */
  check?(document: ManifestDocument, checks: Checks, text: DocumentText): readonly Problem[]
}

/** A document as it was written. Its schema has proved the shape of `spec`, so a kind may say its type. */
export interface DocumentText<Spec = Readonly<Record<string, CborValue>>> {
  /** Its name, or its path. */
  readonly name: string
  readonly labels: Labels
  readonly spec: Spec
  readonly origin: DocumentOrigin
}

/**
 * What a kind may ask about values. The reader of manifests brings them, so that a kind, which every start of `konor`
 * loads, does not load what only a central needs.
 */
export interface Checks {
  /** What of a value does not fit a schema; pointers begin at `at`. */
  fits(schema: Schema, value: unknown, at: string): readonly Problem[]
  /** Why a schema that somebody wrote is none for entries. */
  schema(schema: Schema, at: readonly Step[]): readonly Problem[]
  /** As `checkEntries`. */
  entries(entries: Readonly<Record<string, unknown>>, at: readonly Step[]): readonly Problem[]
  /** As `checkRule`. */
  rule(spec: RuleSpec): readonly Problem[]
  /** As `checkJson`. */
  json(value: unknown, at: readonly Step[]): readonly Problem[]
}

/** The `spec` of a Rule. */
export interface RuleSpec {
  /** In CEL; true allows. */
  readonly expression: string
  readonly message: string
  readonly examples?: readonly RuleExample[]
}

export interface RuleExample {
  readonly name: string
  readonly expect: 'allow' | 'deny'
  readonly deployment?: Readonly<Record<string, CborValue>>
  readonly offer?: Readonly<Record<string, CborValue>>
  readonly plan?: {
    readonly changes?: readonly ResourceChange[]
    readonly notes?: readonly (Pick<PlanNote, 'kind'> & Partial<PlanNote>)[]
    readonly deletion?: boolean
  }
  readonly by?: Readonly<Record<string, CborValue>>
}
