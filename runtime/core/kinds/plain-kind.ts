import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { StateReads } from '../contract/reads.ts'
import type { DocumentView, FromSource } from '../contract/views.ts'
import { atLeastBytes } from '../manifest/canonical-entries.ts'
import type { Checks } from '../manifest/document-kind.ts'
import { integer, mapOf, object, type Schema, text, time } from '../manifest/json-schema.ts'
import { DOCUMENT_BYTES_MAX } from '../manifest/manifest-bounds.ts'
import type { PlainDocument } from '../manifest/manifest-document.ts'
import type { Problem } from '../manifest/problems.ts'
import type { ReferenceRule } from '../manifest/references.ts'
import type { Column } from './column.ts'
import { defineKind, type Kind, type KindAction } from './kind.ts'
import { dataOf } from './part.ts'

/** What a kind without behaviour has to say of itself; `Spec` is the type of what its schema describes. */
export interface PlainKind<Spec> {
  /** As manifests write it: `Team`. Verbs and addresses have it in lower case. */
  readonly kind: string
  readonly plural: string
  readonly namedBy: 'name' | 'path'
  /** The schema of `spec`: an object whose members are known. */
  readonly spec: Schema
  /** A member of `spec` that is moved into a blob and has its own limits. It does not count as state. */
  readonly blobMember?: keyof Spec & string
  /** Its answers are no plain documents, so a field of `spec` may be called as one of theirs. */
  readonly hasOwnView?: boolean
  /** What its routes tell of one beside its document, as the field `status`. */
  readonly status?: { readonly schema: Schema; of(reads: StateReads, name: string): object }
  /** Columns between its name and its version. */
  readonly columns: readonly Column<Spec>[]
  /** Converts a spec that passed its schema to the form that is checked and stored. */
  normalize?(spec: Spec): Spec
  /** What is wrong with a spec that its schema cannot say; pointers begin at the document. */
  check?(spec: Spec, checks: Checks, name: string): readonly Problem[]
  /** Where it names other things. Each has to be declared, cannot be deleted before it, and is authorized. */
  readonly references?: readonly ReferenceRule[]
  /** Its documents take `metadata.namespace`. */
  readonly isOwnable?: true
  readonly actions?: readonly KindAction[]
}

/** The field `namespace` in the view of a document that has an owner. */
export const owningNamespace = text('the Namespace that owns the resource')

export const namespaceColumn: Column<object> = {
  title: 'NAMESPACE',
  sparse: true,
  cell: ({ namespace }: { readonly namespace?: string }) => namespace,
}

/** What central says of every document itself, beside the members of its `spec`. */
const OWN = { kind: text(), labels: mapOf(text()), version: integer, updatedAt: time, by: text() }

/** The field `source` of a document that a source owns. */
export const fromSource = object(
  { name: text(), file: text() },
  { commit: text('the commit that last changed the resource') },
)

export const sourceColumn: Column<object> = {
  title: 'SOURCE',
  sparse: true,
  cell({ source }: { readonly source?: FromSource }) {
    return source && [`${source.name}:${source.file}`, shortCommit(source.commit)].filter(Boolean).join('@')
  },
}

export function shortCommit(commit: string | undefined): string | undefined {
  return commit?.slice(0, 12)
}

/**
 * A kind that central only keeps: versioned, audited, listed, and refused for deletion while something refers to it. A
 * kind with behaviour has an actor of its own and is a `defineKind`.
 */
export function plainKind<Spec>(shape: PlainKind<Spec>): Kind {
  const { kind, plural, namedBy, spec, status, references = [], isOwnable = false } = shape
  const { properties = {}, required = [] } = spec as MemberSchemas
  const singular = kind.toLowerCase()
  refuseReservedFields(shape, Object.keys(properties))
  const nameOf = (view: DocumentView): string => String(view[namedBy])
  const [always, optional] = splitByRequired(properties, required)
  // A view can be applied again.
  const named = (reads: StateReads, view: DocumentView): DocumentView => ({
    kind,
    ...view,
    ...(status && { status: status.of(reads, nameOf(view)) as CborValue }),
  })
  return defineKind<DocumentView>({
    kind,
    singular,
    plural,
    namedBy,
    spec,
    read(written) {
      const normalized = shape.normalize?.(written.spec as Spec) as PlainDocument['spec'] | undefined
      return { kind: 'Plain', of: singular, ...written, spec: normalized ?? written.spec, references }
    },
    check(document: PlainDocument, checks) {
      const problems = checkSpec(document.spec, checks, shape.blobMember)
      return problems.length > 0
        ? problems
        : (shape.check?.(document.spec as Spec, checks, document.name) ?? [])
    },
    components: {
      [kind]: object(
        { [namedBy]: text(), ...Object.fromEntries(always), ...OWN },
        {
          ...Object.fromEntries(optional),
          source: fromSource,
          ...(isOwnable && { namespace: owningNamespace }),
          ...(status && { status: status.schema }),
        },
      ),
    },
    routes: {
      list(control, page) {
        const { items, next } = control.documents(singular, page)
        return { items: items.map(one => named(control, one)), next }
      },
      one: (control, name) => named(control, control.document(singular, name)),
      summaries: { list: `List ${plural}`, one: `Get one ${kind}`, remove: `Delete one ${kind}` },
    },
    references,
    isOwnable,
    ...(shape.actions && { actions: shape.actions }),
    nameOf,
    columns: [
      { title: namedBy.toUpperCase(), cell: nameOf },
      // A view has every member of the spec.
      ...(shape.columns as unknown as readonly Column<DocumentView>[]),
      { title: 'VERSION', cell: view => view.version },
      { title: 'BY', cell: view => view.by, wide: true },
      { title: 'UPDATED', age: 'UPDATED', cell: view => view.updatedAt },
      sourceColumn,
      namespaceColumn,
    ],
    parts: [
      dataOf('Spec', (view: DocumentView) =>
        Object.fromEntries(
          Object.entries(view).filter(([name]) => name in properties && !properties[name]?.['deprecated']),
        ),
      ),
    ],
  })
}

function refuseReservedFields<Spec>(
  { kind, namedBy, hasOwnView }: PlainKind<Spec>,
  fields: readonly string[],
): void {
  const reserved = [namedBy, ...(hasOwnView ? [] : [...Object.keys(OWN), 'source', 'namespace'])]
  const taken = fields.find(name => reserved.includes(name))
  if (taken !== undefined)
    throw new TypeError(`${kind}: spec.${taken} conflicts with a field that central sets`)
}

type Fields = readonly (readonly [string, Schema])[]

function splitByRequired(
  properties: Readonly<Record<string, Schema>>,
  required: readonly string[],
): readonly [Fields, Fields] {
  const fields = Object.entries(properties)
  return [
    fields.filter(([name]) => required.includes(name)),
    fields.filter(([name]) => !required.includes(name)),
  ]
}

interface MemberSchemas {
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
}

/** A spec is kept in the state, so its limit is lower than that of a ConfigSet's entries. */
function checkSpec(spec: PlainDocument['spec'], checks: Checks, blobMember?: string): readonly Problem[] {
  const problems = checks.json(spec, ['spec'])
  const inState = Object.fromEntries(Object.entries(spec).filter(([name]) => name !== blobMember))
  if (problems.length > 0 || atLeastBytes(inState) <= DOCUMENT_BYTES_MAX) return problems
  return [{ pointer: '/spec', message: `expected at most ${DOCUMENT_BYTES_MAX} bytes` }]
}
