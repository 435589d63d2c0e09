// How a group combines its ConfigSets, and which of the resulting bundles a node receives.

import type { CborValue } from './canonical/cbor-value.ts'
import { type Digest, digestOf } from './canonical/digest.ts'
import { labelsText, type NodeLabels } from './node-labels.ts'

/** Maximum number of overrides per group. */
export const OVERRIDES_MAX = 64
/** Maximum number of variants per group, including the one that no override applies to. */
export const VARIANTS_MAX = 65

type Labels = NodeLabels['labels']

/** A ConfigSet that applies only to nodes with all of these token labels. */
export type Override = { readonly where: Labels; readonly set: string }

/** Absent for a group in which every ConfigSet applies to every node and replaces whole values. */
export type Layering = {
  readonly merge?: 'deep'
  /** Never empty. The group's `sets` also lists these paths, so that every check of its paths covers them. */
  readonly overrides?: readonly Override[]
  /** The Namespace that the group's nodes are expected to belong to. See `trustedLabels`. */
  readonly labelsOf?: string
}

/** A list of ConfigSets with the rules that combine them. */
export interface Layered {
  readonly sets: readonly string[]
  readonly layering?: Layering | undefined
}

/** One value of a path, `merge` or `order` within a group's layers. */
export type LayerPart = { readonly part: string; readonly value: CborValue }

/** A part that an undo or an urgent job changed. `value` is the one before that job, which the manifests still have. */
export type LayerEdit = LayerPart & { readonly job: string }

export type BundleRef = { readonly digest: Digest; readonly sizeBytes: number }

/** A revision's bundles, by `variantName`. */
export type Variants = Readonly<Record<string, BundleRef>>

/** The fields of a revision that identify its bundles. */
export interface Bundled extends BundleRef {
  readonly layering?: Layering | undefined
  /**
   * Set if nodes receive different bundles. `digest` then identifies all of them together and names no blob, and
   * `sizeBytes` is their sum.
   */
  readonly variants?: Variants
}

/** Returns the `layering` field without the defaults, so that equal rules have equal digests. */
export function layeringField(rules: {
  readonly merge?: string | undefined
  readonly overrides?: readonly Override[] | undefined
  readonly labelsOf?: string | undefined
}): { readonly layering?: Layering } {
  const { merge, overrides = [], labelsOf } = rules
  const layering: Layering = {
    ...(merge === 'deep' && { merge }),
    ...(overrides.length > 0 && { overrides, ...(labelsOf !== undefined && { labelsOf }) }),
  }
  return Object.keys(layering).length === 0 ? {} : { layering }
}

/** Copies the optional fields that describe how content is layered. */
export function variantFields({ layering, variants }: Pick<Bundled, 'layering' | 'variants'>): {
  readonly layering?: Layering
  readonly variants?: Variants
} {
  return { ...(layering && { layering }), ...(variants && { variants }) }
}

/** Whether both combine the same ConfigSets in the same way. */
export function isSameLayering(one: Layered, other: Layered): boolean {
  return (
    one.sets.length === other.sets.length &&
    one.sets.every((path, index) => path === other.sets[index]) &&
    (one.layering === other.layering || digestOf(one.layering ?? null) === digestOf(other.layering ?? null))
  )
}

/** Equal for two lists if and only if `isSameLayering` holds. */
export function layersDigest({ sets, layering }: Layered): Digest {
  return digestOf([sets, layering ?? null])
}

/** Returns the paths that apply to a node with these labels, in order. Without labels, that is `spec.sets`. */
export function pathsFor({ sets, layering }: Layered, labels: Labels = {}): readonly string[] {
  if (layering?.overrides === undefined) return sets
  const conditional = new Set(layering.overrides.map(({ set }) => set))
  return [...sets.filter(path => !conditional.has(path)), ...matching(layering, labels).map(({ set }) => set)]
}

/** Returns `sets`, `merge` and `overrides` as a manifest writes them. */
export function specOfLayers(layered: Layered): Pick<Layered, 'sets'> & Omit<Layering, 'labelsOf'> {
  const { labelsOf: _, ...rules } = layered.layering ?? {}
  return { sets: pathsFor(layered), ...rules }
}

/**
 * Returns the token labels that overrides may match. An admin of any Namespace can create tokens with any labels, so
 * a Namespace's labels count only if the group names that Namespace, or if it contains all the overrides.
 */
export function trustedLabels(layering: Layering | undefined, bound: NodeLabels | undefined): Labels {
  if (bound === undefined) return {}
  const { namespace, labels } = bound
  if (namespace === undefined || namespace === '/' || namespace === layering?.labelsOf) return labels
  return layering?.overrides?.every(({ set }) => `${set}/`.startsWith(`${namespace}/`)) === true ? labels : {}
}

/** Names a variant by the labels that its overrides require, such as `region=eu,tier=gold`. */
export function variantName(layering: Layering | undefined, labels: Labels): string {
  const required = matching(layering, labels).flatMap(({ where }) => Object.entries(where))
  return nameOf(Object.fromEntries(required))
}

/**
 * Returns the labels of every variant that a node can have, by name. The first has no labels. Stops early once there
 * are more than `VARIANTS_MAX`.
 */
export function variantsOf(layering: Layering | undefined): ReadonlyMap<string, Labels> {
  const found = new Map<string, Labels>([['', {}]])
  // The loop also visits the variants that it adds.
  for (const labels of found.values()) {
    for (const { where } of layering?.overrides ?? []) {
      if (Object.keys(where).some(key => Object.hasOwn(labels, key) && labels[key] !== where[key])) continue
      const both = { ...labels, ...where }
      found.set(nameOf(both), both)
      if (found.size > VARIANTS_MAX) return found
    }
  }
  return found
}

/** Returns the bundle for a node with these token labels. */
export function bundleFor(content: Bundled, bound?: NodeLabels): BundleRef {
  const { layering, variants, digest, sizeBytes } = content
  if (variants === undefined) return { digest, sizeBytes }
  const found = variants[variantName(layering, trustedLabels(layering, bound))]
  if (found === undefined) throw new TypeError('a revision lacks one of its variants')
  return found
}

/** Returns the digests of all bundles of a revision. */
export function bundleDigests({ digest, variants }: Pick<Bundled, 'digest' | 'variants'>): readonly Digest[] {
  return variants === undefined
    ? [digest]
    : [...new Set(Object.values(variants).map(one => one.digest))].sort()
}

/** Escapes commas, so that different labels never have the same name. */
function nameOf(labels: Labels): string {
  const escaped = Object.entries(labels).map(
    ([key, value]) => [key, value.replaceAll(/[\\,]/g, '\\$&')] as const,
  )
  return labelsText({ labels: Object.fromEntries(escaped) })
}

function matching(layering: Layering | undefined, labels: Labels): readonly Override[] {
  const overrides = layering?.overrides ?? []
  return overrides.filter(({ where }) => Object.entries(where).every(([key, value]) => labels[key] === value))
}
