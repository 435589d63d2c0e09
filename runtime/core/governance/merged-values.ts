// What a schema sees of a node's values. Central and `konor validate` share these functions.

import { type Layered, layersDigest, pathsFor, variantsOf } from '../../../actors/domain/layering.ts'
import type { NodeLabels } from '../../../actors/domain/node-labels.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { canonicalBytes } from '../manifest/canonical-entries.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import type { Problem } from '../manifest/problems.ts'
import { isUnchecked } from '../manifest/value-schema.ts'
import {
  type EffectiveEntries,
  isMergeable,
  type Layer,
  layerEntries,
  valuesOf,
} from '../planner/resolve-bundle.ts'
import { layersFor } from '../planner/resolve-variants.ts'
import { mayBeBlockedByLayers } from './access.ts'
import type { SchemaAt } from './schemas.ts'

/** Maximum number of variants whose merged values one write or read validates. */
export const MERGES_VALIDATED_MAX = 256
/** Maximum total size of their layers. The leader serializes all of them while it prepares a write. */
export const MERGED_BYTES_MAX = 8 * 1024 * 1024

export interface NamedLayers extends Layered {
  readonly name: string
}

/** The nodes of a group that have the same layers. */
export interface Variant {
  readonly group: NamedLayers
  /** Empty for the nodes that no override applies to. */
  readonly name: string
  readonly labels: NodeLabels['labels']
  readonly paths: readonly string[]
}

/** Returns the decrypted entries of a path. */
export type EntriesAt = (path: string) => Entries

/** Returns the variants of these groups. The first of several groups with the same layers represents them all. */
export function distinctVariants(groups: readonly NamedLayers[]): readonly Variant[] {
  const distinct = new Map<string, NamedLayers>()
  for (const group of groups) {
    const digest = layersDigest(group)
    if (!distinct.has(digest)) distinct.set(digest, group)
  }
  return [...distinct.values()].flatMap(group =>
    [...variantsOf(group.layering)].map(([name, labels]) => ({
      group,
      name,
      labels,
      paths: pathsFor(group, labels),
    })),
  )
}

export function variantsWithLayer(groups: readonly NamedLayers[], path: string): readonly Variant[] {
  return distinctVariants(groups)
    .filter(({ paths }) => paths.includes(path))
    .slice(0, MERGES_VALIDATED_MAX)
}

/** Returns the groups that decide whether other layers complete a ConfigSet. */
export function completingGroups(
  view: StateView,
  groups: readonly NamedLayers[],
  path: string,
): readonly NamedLayers[] {
  const own = groups.filter(({ name }) => mayBeBlockedByLayers(view, name, path))
  return own.length > 0 ? own : groups
}

/** Returns as many of the first variants as one write or read validates, and at least one. */
export function withinLimits(variants: readonly Variant[], storedAt: EntriesAt): readonly Variant[] {
  let sizeBytes = 0
  return variants.slice(0, MERGES_VALIDATED_MAX).filter(({ paths }) => {
    if (sizeBytes >= MERGED_BYTES_MAX) return false
    for (const path of paths) sizeBytes += canonicalBytes(storedAt(path)).length
    return true
  })
}

/** Replaces each map that merges with a value that is still sealed by that value. Validation skips sealed values. */
export function withUnknownSealed(values: Entries, layers: readonly Layer[]): Entries {
  const unknown = layers
    .flatMap(({ entries, isDeep }) => (isDeep === true ? Object.entries(entries) : []))
    .filter(([key, value]) => isSealed(value) && Object.hasOwn(values, key) && isMergeable(values[key]))
  return unknown.length === 0 ? values : { ...values, ...Object.fromEntries(unknown) }
}

export function variantText({ group, name }: Variant): string {
  return `group ${group.name}${name === '' ? '' : ` (${name})`}`
}

export function layersOf(
  layered: Layered,
  labels: Variant['labels'],
  entriesAt: EntriesAt,
): readonly Layer[] {
  const layers = pathsFor(layered, labels).map(path => ({ path, entries: entriesAt(path) }))
  return layersFor({ layers, layering: layered.layering, seals: undefined }, labels)
}

/**
 * Returns a ConfigSet's entries once per variant, with their gaps filled from the other layers. The ConfigSet's own
 * values win, so that a later layer cannot hide an invalid one.
 */
export function completedEntriesByVariant(
  variants: readonly Variant[],
  own: Entries,
  entriesAt: EntriesAt,
): Entries[] {
  return variants.map(({ group, labels }) => {
    const isDeep = group.layering?.merge === 'deep'
    return valuesOf(layerEntries([...layersOf(group, labels, entriesAt), { path: '', entries: own, isDeep }]))
  })
}

/** Drops the problems of a ConfigSet that other layers solve in every variant, such as a missing required key. */
export function unresolvedProblems(
  problems: readonly Problem[],
  ofCompletions: readonly (readonly Problem[])[],
): readonly Problem[] {
  if (ofCompletions.length === 0 || ofCompletions.some(found => found.some(isUnchecked))) return problems
  return problems.filter(problem => ofCompletions.some(found => hasProblem(found, problem)))
}

export function hasProblem(problems: readonly Problem[], { pointer, message }: Problem): boolean {
  return problems.some(one => one.pointer === pointer && one.message === message)
}

/**
 * Returns the merged values that a schema applies to: the keys of its ConfigSets, and the keys that it names. Other
 * keys belong to other schemas, and must not fail `additionalProperties`.
 */
export function valuesUnder(
  schema: SchemaAt,
  layers: readonly Layer[],
  isGoverned: (path: string) => boolean,
): EffectiveEntries {
  const own = layers.filter(({ path }) => isGoverned(path)).flatMap(({ entries }) => Object.keys(entries))
  return layerEntries(layers, new Set([...own, ...keysNamedBy(schema)]))
}

export function keysNamedBy({ schema }: SchemaAt): readonly string[] {
  const { properties = {}, required = [] } = schema as { properties?: object; required?: readonly string[] }
  return [...Object.keys(properties), ...required]
}

/** Returns the distinct schemas of these paths. */
export function schemasOf(
  paths: readonly string[],
  schemaOf: (path: string) => SchemaAt | undefined,
): readonly SchemaAt[] {
  return [...new Map(paths.flatMap(path => schemaOf(path) ?? []).map(one => [one.at, one])).values()]
}
