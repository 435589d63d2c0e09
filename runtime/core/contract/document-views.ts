import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digest, type Infer, object, text } from '../manifest/json-schema.ts'

/** The field `namespace` in the view of a document that has an owner. It comes from `metadata.namespace`. */
export const owningNamespace = text('the Namespace that owns the resource')

export const fromSourceSchema = object(
  { name: text(), file: text() },
  {
    /** A plain folder has none. */
    commit: text('the commit that last changed the resource'),
  },
)
/** The `source` field in the view of a document or policy that a source owns. */
export interface FromSource extends Infer<typeof fromSourceSchema> {}

/** A plain document: the fields of its `spec` plus central's metadata. */
export interface DocumentView {
  readonly name?: string
  /** Replaces `name` for kinds that are identified by path. */
  readonly path?: string
  readonly labels: Readonly<Record<string, string>>
  readonly version: number
  readonly updatedAt: string
  readonly by: string
  readonly [field: string]: CborValue | undefined
}

export const specDigest = { ...digest, description: 'identifies the declared fields, for use as `ifSpec`' }
export const ifSpec = {
  ...digest,
  description: 'for one Group or Policy: fail with 412 unless it still has this `specDigest`',
}
