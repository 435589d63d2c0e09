import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { PlanNote, ResourceChange } from '../../../actors/domain/engine-plan.ts'
import type { Step } from './json-pointer.ts'
import type { Schema } from './json-schema.ts'
import type { DocumentOrigin, Labels, ManifestDocument } from './manifest-document.ts'
import type { Problem } from './problems.ts'

/** Describes a kind to the manifest parser. */
export interface DocumentKind {
  /** The name in manifests, such as `ConfigSet`. */
  readonly kind: string
  /** The `metadata` field that identifies a document. */
  readonly namedBy: 'name' | 'path'
  /** Whether documents accept `metadata.namespace`. */
  readonly isOwnable?: boolean
  /** JSON Schema (2020-12) of `spec`. */
  readonly spec: Schema
  read(text: DocumentText): ManifestDocument
  /** Checks what the schema cannot express. `text` is the document's source. */
  check?(document: ManifestDocument, checks: Checks, text: DocumentText): readonly Problem[]
}

/** A document as written. `spec` has passed schema validation, so a kind may assert its type. */
export interface DocumentText<Spec = Readonly<Record<string, CborValue>>> {
  /** The name or path. */
  readonly name: string
  /** `metadata.namespace`. */
  readonly namespace?: string
  readonly labels: Labels
  readonly spec: Spec
  readonly origin: DocumentOrigin
}

/**
 * Validators that the manifest parser injects. Every `konor` command loads the kinds, so they must not import code
 * that only central needs.
 */
export interface Checks {
  /** Validates a value against a schema. Pointers start at `at`. */
  fits(schema: Schema, value: unknown, at: string): readonly Problem[]
  /** Validates a user's schema for entries. */
  schema(schema: Schema, at: readonly Step[]): readonly Problem[]
  /** See `checkEntries`. */
  entries(entries: Readonly<Record<string, unknown>>, at: readonly Step[]): readonly Problem[]
  /** See `checkRule`. */
  rule(spec: RuleSpec): readonly Problem[]
  /** See `checkJson`. */
  json(value: unknown, at: readonly Step[]): readonly Problem[]
}

/** The `spec` of a Rule. */
export interface RuleSpec {
  /** A CEL expression. True means allowed. */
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
