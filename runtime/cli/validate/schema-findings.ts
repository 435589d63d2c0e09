import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import {
  completedEntriesByVariant,
  hasProblem,
  layersOf,
  schemasOf,
  unresolvedProblems,
  valuesUnder,
  distinctVariants,
  variantsWithLayer,
  variantText,
} from '../../core/governance/merged-values.ts'
import type { Namespace } from '../../core/governance/namespaces.ts'
import type { SchemaAt } from '../../core/governance/schemas.ts'
import { type NamespaceSpec, schemaPathFor, type SchemaSpec } from '../../core/governance/vocabulary.ts'
import { stepsOf } from '../../core/manifest/json-pointer.ts'
import {
  type ConfigSetDocument,
  type Entries,
  type GroupDocument,
  type ManifestDocument,
  plainDocumentsOfKind,
} from '../../core/manifest/manifest-document.ts'
import type { Problem } from '../../core/manifest/problems.ts'
import { entryOf, schemaViolationsOf } from '../../core/manifest/value-schema.ts'
import { isMergeable, valuesOf } from '../../core/planner/resolve-bundle.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'

export interface Issue extends Problem {
  /** The document may still apply, for example because central has what the files lack. */
  readonly isWarning?: boolean
  /** The warning is a guess, so `--strict` passes with it. */
  readonly isAdvisory?: boolean
}

type Documents = readonly ManifestDocument[]

function findSchemaFor(all: Documents, path: string): SchemaAt | undefined {
  const above = plainDocumentsOfKind(all, 'namespace')
    .filter(({ name }) => `${path}/`.startsWith(`${name}/`))
    .toSorted((one, other) => other.name.length - one.name.length)
    .map(({ name, spec }): Namespace => ({ path: name, spec: spec as NamespaceSpec }))
  const last = above.findIndex(({ spec }) => spec.inherit === false)
  const at = schemaPathFor(last < 0 ? above : above.slice(0, last + 1), path)
  const found = plainDocumentsOfKind(all, 'schema').find(({ name }) => name === at)
  return found && { at: found.name, schema: (found.spec as unknown as SchemaSpec).schema }
}

/** Only central knows whether the value of a deprecated key is new, so every value counts as unchanged. */
function problemsOf({ schema }: SchemaAt, entries: Entries): readonly Problem[] {
  return schemaViolationsOf(schema, entries, entries)
}

export function entriesByPath(all: Documents): ReadonlyMap<string, Entries> {
  return new Map(all.flatMap(one => (one.kind === 'ConfigSet' ? [[one.path, one.entries] as const] : [])))
}

export function schemaViolations({ path, entries }: ConfigSetDocument, all: Documents): readonly Issue[] {
  const found = findSchemaFor(all, path)
  const problems = found === undefined ? [] : problemsOf(found, entries)
  if (found === undefined || problems.length === 0) return []
  const sets = entriesByPath(all)
  const variants = variantsWithLayer(
    all.filter(one => one.kind === 'Group'),
    path,
  )
  const completions = completedEntriesByVariant(variants, entries, one => sets.get(one) ?? {})
  const paths = variants.flatMap(variant => variant.paths).filter(one => one !== path)
  return unresolvedProblems(
    problems,
    completions.map(one => problemsOf(found, one)),
  ).map(problem => {
    const key = entryOf(problem.pointer)
    // Only central can complete a map from a layer that is sealed or not in these files.
    const isMap = isMergeable(
      stepsOf(problem.pointer).reduce<CborValue | undefined>(
        (value, step) => (isMergeable(value) ? value[step] : undefined),
        entries,
      ),
    )
    const isWarning = isMap && paths.some(one => !sets.has(one) || isSealed(sets.get(one)?.[key]))
    const message = `${problem.message} (schema ${found.at})`
    return { pointer: `/spec/entries${problem.pointer}`, message, ...(isWarning && { isWarning }) }
  })
}

/** Returns the violations that only the merged values have. Central tolerates one that exists already. */
export function mergeViolations(group: GroupDocument, all: Documents): readonly Issue[] {
  const sets = entriesByPath(all)
  const schemas = new Map(group.sets.map(path => [path, findSchemaFor(all, path)]))
  return distinctVariants([group]).flatMap(variant => {
    if (!variant.paths.every(path => sets.has(path))) return []
    const layers = layersOf(group, variant.labels, path => sets.get(path) ?? {})
    return schemasOf(variant.paths, path => schemas.get(path)).flatMap(found => {
      const isUnder = (path: string): boolean => schemas.get(path)?.at === found.at
      const own = layers.filter(({ path }) => isUnder(path)).flatMap(one => problemsOf(found, one.entries))
      return problemsOf(found, valuesOf(valuesUnder(found, layers, isUnder)))
        .filter(problem => !hasProblem(own, problem))
        .filter(({ pointer }) => !layers.some(({ entries }) => isSealed(entries[entryOf(pointer)])))
        .map(({ pointer, message }) => ({
          pointer: '/spec/sets',
          message: `the merged values of ${variantText(variant)} do not match schema ${found.at}: ${pointer} ${message}`,
          isWarning: group.layering === undefined,
        }))
    })
  })
}
