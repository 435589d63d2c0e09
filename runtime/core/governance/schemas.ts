import { addressNamed } from '../../../actors/domain/address.ts'
import { contextOf, isInState } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { type Entries, type ManifestDocument, plainDocumentsOfKind } from '../manifest/manifest-document.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Problem } from '../manifest/problems.ts'
import { entryOf, isUnchecked } from '../manifest/value-schema.ts'
import { sameValue } from '../planner/resolve-bundle.ts'
import { namespacesOf } from './namespaces.ts'
import { type NamespaceSpec, schemaPathFor, type SchemaSpec } from './vocabulary.ts'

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
  const declared = plainDocumentsOfKind(together, 'namespace').map(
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
  const declared = plainDocumentsOfKind(together, 'schema').find(({ name }) => name === path)
  if (declared !== undefined) return (declared.spec as unknown as SchemaSpec).schema
  const record = view.get(addressNamed('schema', path))
  if (record === undefined || isInState(record, 'deleted')) return undefined
  return (contextOf(record).spec as unknown as SchemaSpec).schema
}

/** Maximum number of problems in one error. */
const PROBLEMS_MAX = 100

/** Describes the first problem, and counts the others. */
export function problemsText([first, ...others]: readonly Problem[]): string {
  return `${first?.pointer} ${first?.message}${others.length > 0 ? ` (and ${others.length} more)` : ''}`
}

export function schemaRefusal(
  message: string,
  problems: readonly Problem[],
  details: Readonly<Record<string, string>>,
): KonorError {
  return new KonorError('KONOR_ENGINE_INVALID', message, { errors: problems.slice(0, PROBLEMS_MAX), details })
}

/** Returns true if the path already had this exact schema. */
export function isSchemaUnchanged(view: StateView, path: string, { at, schema }: SchemaAt): boolean {
  const current = schemaFor(view, path)
  return current?.at === at && (current.schema === schema || sameSchema(current.schema, schema))
}

function sameSchema(one: SchemaAt['schema'], other: SchemaAt['schema']): boolean {
  return digestOf(one as CborValue) === digestOf(other as CborValue)
}

/** Returns a predicate for problems that one of the earlier `versions` had, and whose values are unchanged. */
export function preexistingProblems(
  entries: Entries,
  versions: readonly Entries[],
  problemsOf: (version: Entries) => readonly Problem[],
): (problem: Problem) => boolean {
  const known = versions.map(version => ({ version, problems: problemsOf(version) }))
  return problem => {
    const { pointer, message } = problem
    const key = entryOf(pointer)
    const isSame = (version: Entries): boolean =>
      pointer === '' || sameValue(version[key] ?? null, entries[key] ?? null)
    const isPreexisting = ({ version, problems }: (typeof known)[number]): boolean =>
      isSame(version) && problems.some(one => one.pointer === pointer && one.message === message)
    return !isUnchecked(problem) && known.some(isPreexisting)
  }
}
