import { addressNamed } from '../../../actors/vocabulary/address.ts'
import { contextOf, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type {
  ConfigSetDocument,
  Entries,
  ManifestDocument,
  PlainDocument,
} from '../manifest/manifest-document.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Problem } from '../manifest/problems.ts'
import { entryOf, isUnchecked } from '../manifest/value-schema.ts'
import { sameValue } from '../planner/resolve-bundle.ts'
import { type Namespace, namespacesOf, schemaPathFor } from './namespaces.ts'
import type { NamespaceSpec, SchemaSpec } from './vocabulary.ts'
import type { Evaluate } from '../manifest/evaluation.ts'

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

/** Problems that one refusal names. */
const PROBLEMS_MAX = 100

type MisfitsOf = (entries: Entries, before: Entries) => readonly Problem[]

/** What a path had before a change. */
export interface EntriesBefore {
  /** As declared; null where nothing is. */
  readonly head: Entries | null
  /** Of each version that runs, or is on its way: a change may start from any of them. */
  live(): readonly Entries[]
}

/**
 * Refuses (`KONOR_ENGINE_INVALID`, with pointers) entries that the schema of their namespace does not allow. What is
 * declared in the same job counts already. A value that was there before the schema became stricter, and that stays,
 * refuses nobody: the person who changes another key did not set it.
 */
export function refuseMisfits(
  { view, evaluate }: { readonly view: StateView; readonly evaluate: Evaluate },
  { path, entries }: Pick<ConfigSetDocument, 'path' | 'entries'>,
  before: EntriesBefore,
  together: readonly ManifestDocument[],
): void {
  const found = schemaFor(view, path, together)
  if (found === undefined) return
  const misfitsOf: MisfitsOf = (version, earlier) =>
    evaluate({
      kind: 'misfits',
      subject: path,
      input: { schema: found.schema, entries: version, before: earlier },
    })
  const misfits = misfitsOf(entries, before.head ?? {})
  if (misfits.length === 0) return
  // A job that changes the schema, too, has to mend the old values.
  const isKept = isSchemaUnchanged(view, path, found) ? keptMisfits(misfitsOf, entries, before) : () => false
  const problems = misfits.filter(one => !isKept(one))
  const [first] = problems
  if (first === undefined) return
  const more = problems.length > 1 ? ` (and ${problems.length - 1} more)` : ''
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `${path} does not match schema ${found.at}: ${first.pointer} ${first.message}${more}`,
    { errors: problems.slice(0, PROBLEMS_MAX), details: { path, schema: found.at } },
  )
}

/** Whether a path has had this very schema already. */
function isSchemaUnchanged(view: StateView, path: string, { at, schema }: SchemaAt): boolean {
  const current = schemaFor(view, path)
  return current?.at === at && (current.schema === schema || sameSchema(current.schema, schema))
}

function sameSchema(one: SchemaAt['schema'], other: SchemaAt['schema']): boolean {
  return digestOf(one as CborValue) === digestOf(other as CborValue)
}

/** Tells the problems that there were before, with values that stay as they are. */
function keptMisfits(
  misfitsOf: MisfitsOf,
  entries: Entries,
  { head, live }: EntriesBefore,
): (problem: Problem) => boolean {
  const versions = head === null ? [] : [head, ...live()]
  const known = versions.map(version => ({ version, problems: misfitsOf(version, version) }))
  return problem => {
    const { pointer, message } = problem
    const key = entryOf(pointer)
    const isSame = (version: Entries): boolean =>
      pointer === '' || sameValue(version[key] ?? null, entries[key] ?? null)
    const isThere = ({ version, problems }: (typeof known)[number]): boolean =>
      isSame(version) && problems.some(one => one.pointer === pointer && one.message === message)
    return !isUnchecked(problem) && known.some(isThere)
  }
}
