import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { StateReads } from '../contract/reads.ts'
import type { DocumentView, FromSource } from '../contract/views.ts'
import { fromSourceSchema, owningNamespace } from '../contract/document-views.ts'
import { minEncodedBytes } from '../manifest/canonical-entries.ts'
import type { Checks } from '../manifest/document-kind.ts'
import { integer, mapOf, object, type Schema, text, time } from '../manifest/json-schema.ts'
import { DOCUMENT_BYTES_MAX } from '../manifest/manifest-bounds.ts'
import type { PlainDocument } from '../manifest/manifest-document.ts'
import type { Problem } from '../manifest/problems.ts'
import type { ReferenceRule } from '../manifest/references.ts'
import type { Column } from './column.ts'
import { defineKind, type Kind, type KindAction } from './kind.ts'
import { yamlSection } from './describe-section.ts'

/** Defines a kind that has no behavior. `Spec` is the type that its schema describes. */
export interface PlainKind<Spec> {
  /** The name in manifests, such as `Team`. Commands and addresses use lower case. */
  readonly kind: string
  readonly plural: string
  readonly namedBy: 'name' | 'path'
  /** The schema of `spec`, an object with known members. */
  readonly spec: Schema
  /** A member of `spec` that is moved into a blob and has its own limits. It does not count as state. */
  readonly blobMember?: keyof Spec & string
  /** The kind has its own view, so `spec` may use field names that plain views reserve. */
  readonly hasOwnView?: boolean
  /** The `status` field that its routes return with the document. */
  readonly status?: { readonly schema: Schema; of(reads: StateReads, name: string): object }
  /** The columns between the name and the version. */
  readonly columns: readonly Column<Spec>[]
  /** The stored name of each member whose name in manifests and views differs. `Spec` has the stored names. */
  readonly storedAs?: Readonly<Record<string, keyof Spec & string>>
  /** Checks what the schema cannot express. Pointers start at the document root. */
  check?(spec: Spec, checks: Checks, name: string): readonly Problem[]
  /** References to other resources. Each is authorized, must exist, and blocks the deletion of its target. */
  readonly references?: readonly ReferenceRule[]
  /** Whether documents accept `metadata.namespace`. */
  readonly isOwnable?: true
  readonly actions?: readonly KindAction[]
}

export const namespaceColumn: Column<object> = {
  title: 'NAMESPACE',
  sparse: true,
  cell: ({ namespace }: { readonly namespace?: string }) => namespace,
}

/** The fields that central adds to every document's view, next to those of `spec`. */
const OWN = { kind: text(), labels: mapOf(text()), version: integer, updatedAt: time, by: text() }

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
 * Defines a kind that central only stores. It is versioned, audited and listed, and cannot be deleted while
 * referenced. A kind with behavior has its own actor and uses `defineKind`.
 */
export function plainKind<Spec>(shape: PlainKind<Spec>): Kind {
  const { kind, plural, namedBy, spec, status, references = [], isOwnable = false, storedAs = {} } = shape
  const shownAs = Object.fromEntries(Object.entries(storedAs).map(([shown, stored]) => [stored, shown]))
  const { properties = {}, required = [] } = spec as MemberSchemas
  const singular = kind.toLowerCase()
  refuseReservedFields(shape, Object.keys(properties))
  const nameOf = (view: DocumentView): string => String(view[namedBy])
  const [always, optional] = splitByRequired(properties, required)
  // Includes `kind` so that a view can be reapplied.
  const withKind = (reads: StateReads, view: DocumentView): DocumentView => ({
    kind,
    ...withNames(view, shownAs),
    ...(status && { status: status.of(reads, nameOf(view)) as CborValue }),
  })
  return defineKind<DocumentView>({
    kind,
    singular,
    plural,
    namedBy,
    spec,
    read(written) {
      return { kind: 'Plain', of: singular, ...written, spec: withNames(written.spec, storedAs), references }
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
          source: fromSourceSchema,
          ...(isOwnable && { namespace: owningNamespace }),
          ...(status && { status: status.schema }),
        },
      ),
    },
    routes: {
      list(control, page) {
        const { items, next } = control.documents(singular, page)
        return { items: items.map(one => withKind(control, one)), next }
      },
      one: (control, name) => withKind(control, control.document(singular, name)),
      summaries: { list: `List ${plural}`, one: `Get one ${kind}`, remove: `Delete one ${kind}` },
    },
    references,
    isOwnable,
    ...(shape.actions && { actions: shape.actions }),
    withShownNames: stored => withNames(stored, shownAs),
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
      yamlSection('Spec', (view: DocumentView) =>
        Object.fromEntries(Object.entries(view).filter(([name]) => name in properties)),
      ),
    ],
  })
}

function withNames<Members extends object>(
  members: Members,
  names: Readonly<Record<string, string>>,
): Members {
  return Object.fromEntries(
    Object.entries(members).map(([name, value]) => [names[name] ?? name, value]),
  ) as Members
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

/** The state holds every spec, so the limit is lower than for a ConfigSet's entries. */
function checkSpec(spec: PlainDocument['spec'], checks: Checks, blobMember?: string): readonly Problem[] {
  const problems = checks.json(spec, ['spec'])
  const inState = Object.fromEntries(Object.entries(spec).filter(([name]) => name !== blobMember))
  if (problems.length > 0 || minEncodedBytes(inState) <= DOCUMENT_BYTES_MAX) return problems
  return [{ pointer: '/spec', message: `expected at most ${DOCUMENT_BYTES_MAX} bytes` }]
}
