import { addressNamed } from '../../actors/vocabulary/address.ts'
import { contextOf, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { ManifestDocument, PlainDocument } from '../manifest/manifest-document.ts'
import { type Namespace, namespacesOf, schemaPathFor } from './namespaces.ts'
import type { NamespaceSpec, SchemaSpec } from './vocabulary.ts'

/** A schema, and the path that it is declared at. */
export interface SchemaAt {
  readonly at: string
  readonly schema: SchemaSpec['schema']
}

/** The schema that the entries of a path have to fit. What is declared in the same job counts already. */
export function schemaFor(
  view: StateView,
  path: string,
  together: readonly ManifestDocument[] = [],
): SchemaAt | undefined {
  const plain = together.filter(document => document.kind === 'Plain')
  const at = schemaPathFor(namespacesWith(view, path, plain), path)
  const schema = at === undefined ? undefined : schemaAt(view, at, plain)
  return at === undefined || schema === undefined ? undefined : { at, schema }
}

/** As `namespacesOf`, with what the job declares in the place of what is there. */
function namespacesWith(
  view: StateView,
  path: string,
  plain: readonly PlainDocument[],
): readonly Namespace[] {
  const declared = new Map(
    plain.flatMap(({ of, name, spec }) => (of === 'namespace' ? [[name, spec as NamespaceSpec]] : [])),
  )
  return declared.size === 0 ? namespacesOf(view, path) : namespacesOf(view, path, declared)
}

function schemaAt(
  view: StateView,
  path: string,
  plain: readonly PlainDocument[],
): SchemaSpec['schema'] | undefined {
  const declared = plain.find(({ of, name }) => of === 'schema' && name === path)
  if (declared !== undefined) return (declared.spec as unknown as SchemaSpec).schema
  const record = view.get(addressNamed('schema', path))
  if (record === undefined || isIn(record, 'deleted')) return undefined
  return (contextOf(record).spec as unknown as SchemaSpec).schema
}
