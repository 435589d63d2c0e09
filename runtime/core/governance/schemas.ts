import { addressNamed } from '../../../actors/vocabulary/address.ts'
import { contextOf, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import {
  type ConfigSetDocument,
  type Entries,
  type ManifestDocument,
  plainOf,
} from '../manifest/manifest-document.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Problem } from '../manifest/problems.ts'
import { entryOf, isUnchecked } from '../manifest/value-schema.ts'
import { sameValue } from '../planner/resolve-bundle.ts'
import { namespacesOf, schemaPathFor } from './namespaces.ts'
import type { NamespaceSpec, SchemaSpec } from './vocabulary.ts'
import type { Evaluate } from '../manifest/evaluation.ts'

export interface SchemaAt {
  readonly at: string
  readonly schema: SchemaSpec['schema']
}

/** Returns the schema for a path's entries, including declarations in the same job. */
export function schemaFor(
  view: StateView,
  path: string,
  together: readonly ManifestDocument[] = [],
): SchemaAt | undefined {
  const declared = plainOf(together, 'namespace').map(
    ({ name, spec }) => [name, spec as NamespaceSpec] as const,
  )
  const at = schemaPathFor(namespacesOf(view, path, new Map(declared)), path)
  const schema = at === undefined ? undefined : schemaAt(view, at, together)
  return at === undefined || schema === undefined ? undefined : { at, schema }
}

function schemaAt(
  view: StateView,
  path: string,
  together: readonly ManifestDocument[],
): SchemaSpec['schema'] | undefined {
  const declared = plainOf(together, 'schema').find(({ name }) => name === path)
  if (declared !== undefined) return (declared.spec as unknown as SchemaSpec).schema
  const record = view.get(addressNamed('schema', path))
  if (record === undefined || isIn(record, 'deleted')) return undefined
  return (contextOf(record).spec as unknown as SchemaSpec).schema
}

/** Maximum number of problems in one error. */
const PROBLEMS_MAX = 100

type SchemaProblemsOf = (entries: Entries, before: Entries) => readonly Problem[]

/** The entries of a path before a change. */
export interface EntriesBefore {
  /** The head version, or null if the path is not declared. */
  readonly head: Entries | null
  /** The entries of each version that is running or rolling out. A change may start from any of them. */
  live(): readonly Entries[]
}

/**
 * Throws `KONOR_ENGINE_INVALID`, with JSON pointers, if entries violate their Namespace's schema. Declarations in the
 * same job count. An unchanged value that predates a stricter schema is tolerated, so it does not block edits to other
 * keys.
 */
export function refuseSchemaViolations(
  { view, evaluate }: { readonly view: StateView; readonly evaluate: Evaluate },
  { path, entries }: Pick<ConfigSetDocument, 'path' | 'entries'>,
  before: EntriesBefore,
  together: readonly ManifestDocument[],
): void {
  const found = schemaFor(view, path, together)
  if (found === undefined) return
  const problemsOf: SchemaProblemsOf = (version, earlier) =>
    evaluate({
      kind: 'misfits',
      subject: path,
      input: { schema: found.schema, entries: version, before: earlier },
    })
  const allProblems = problemsOf(entries, before.head ?? {})
  if (allProblems.length === 0) return
  // A job that also changes the schema must fix the old values.
  const isPreexisting = isSchemaUnchanged(view, path, found)
    ? preexistingProblems(problemsOf, entries, before)
    : () => false
  const problems = allProblems.filter(one => !isPreexisting(one))
  const [first] = problems
  if (first === undefined) return
  const more = problems.length > 1 ? ` (and ${problems.length - 1} more)` : ''
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `${path} does not match schema ${found.at}: ${first.pointer} ${first.message}${more}`,
    { errors: problems.slice(0, PROBLEMS_MAX), details: { path, schema: found.at } },
  )
}

/** Returns true if the path already had this exact schema. */
function isSchemaUnchanged(view: StateView, path: string, { at, schema }: SchemaAt): boolean {
  const current = schemaFor(view, path)
  return current?.at === at && (current.schema === schema || sameSchema(current.schema, schema))
}

function sameSchema(one: SchemaAt['schema'], other: SchemaAt['schema']): boolean {
  return digestOf(one as CborValue) === digestOf(other as CborValue)
}

/** Returns a predicate for problems that already existed and whose values are unchanged. */
function preexistingProblems(
  problemsOf: SchemaProblemsOf,
  entries: Entries,
  { head, live }: EntriesBefore,
): (problem: Problem) => boolean {
  const versions = head === null ? [] : [head, ...live()]
  const known = versions.map(version => ({ version, problems: problemsOf(version, version) }))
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
