import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import {
  type Layering,
  pathsFor,
  type Variants,
  VARIANTS_MAX,
  variantsOf,
} from '../../../actors/domain/layering.ts'
import type { NodeLabels } from '../../../actors/domain/node-labels.ts'
import {
  type Bundle,
  type EntryDiff,
  diffLayers,
  type Layer,
  resolveBundle,
  sameValue,
} from './resolve-bundle.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Seals } from '../../lib/sealing/seals.ts'

/** Maximum total size of the distinct bundles of one revision. */
export const VARIANTS_BYTES_MAX = 64 * 1024 * 1024

/** All layers of a revision, including its overrides, with the rules that combine them. */
export interface LayerStack {
  readonly layers: readonly Layer[]
  readonly layering?: Layering | undefined
  /** Undefined if the layers are already decrypted. */
  readonly seals: Seals | undefined
}

/** The bundles of one revision. `keys` counts the keys of the largest. See `Bundled` for the other fields. */
export interface ResolvedVariants extends Omit<Bundle, 'bytes'> {
  readonly variants?: Variants
  readonly bundles: readonly Bundle[]
}

/** The changes for the nodes of one variant. */
export interface VariantDiff {
  /** Absent for the nodes that no override applies to. */
  readonly variant?: string
  readonly changes: readonly EntryDiff[]
}

/** Returns the layers of a node with these labels. */
export function layersFor(
  { layers, layering, seals }: LayerStack,
  labels?: NodeLabels['labels'],
): readonly Layer[] {
  if (layering === undefined) return layers
  const byPath = new Map(layers.map(layer => [layer.path, layer]))
  return pathsFor({ sets: [...byPath.keys()], layering }, labels).flatMap(path => {
    const layer = byPath.get(path)
    return layer === undefined ? [] : { ...layer, isDeep: layering.merge === 'deep', seals }
  })
}

/**
 * Resolves a bundle for every variant, whether or not a node has it now, so that a node can join at any time. Throws
 * like `resolveBundle`, and `KONOR_PLAN_TOO_WIDE` for too many variants.
 */
export function resolveVariants(group: string, stack: LayerStack): ResolvedVariants {
  const { layering } = stack
  if (layering?.overrides === undefined) {
    const bundle = resolveBundle(group, layersFor(stack))
    return { ...bundle, bundles: [bundle] }
  }
  const all = variantsOf(layering)
  if (all.size > VARIANTS_MAX) {
    const message = `Group ${group} would run more than ${VARIANTS_MAX} variants: roll out its declared overrides with konor rollout retry`
    throw new KonorError('KONOR_PLAN_TOO_WIDE', message, { details: { group, max: VARIANTS_MAX } })
  }
  const bundles = new Map<Digest, Bundle>()
  const variants: Record<string, Variants[string]> = {}
  let sizeBytes = 0
  for (const [name, labels] of all) {
    const bundle = resolveBundle(group, layersFor(stack, labels))
    variants[name] = { digest: bundle.digest, sizeBytes: bundle.sizeBytes }
    if (!bundles.has(bundle.digest)) sizeBytes += bundle.sizeBytes
    bundles.set(bundle.digest, bundle)
    if (sizeBytes <= VARIANTS_BYTES_MAX) continue
    const message = `The variants of group ${group} total at least ${sizeBytes} bytes, and the limit is ${VARIANTS_BYTES_MAX}`
    const details = { group, bound: VARIANTS_BYTES_MAX, found: sizeBytes }
    throw new KonorError('KONOR_BUNDLE_BYTES', message, { details })
  }
  const keys = Math.max(...[...bundles.values()].map(bundle => bundle.keys))
  return { digest: digestOf([layering, variants]), sizeBytes, keys, variants, bundles: [...bundles.values()] }
}

/**
 * Diffs two revisions for the nodes without overrides, and then for each variant of either revision whose changes
 * differ from theirs.
 */
export function diffVariants(
  before: LayerStack,
  after: LayerStack,
): readonly [VariantDiff, ...VariantDiff[]] {
  const common = diffLayers(layersFor(before), layersFor(after))
  const named = new Map([...variantsOf(after.layering), ...variantsOf(before.layering)])
  named.delete('')
  const own = [...named].flatMap(([variant, labels]) => {
    const changes = diffLayers(layersFor(before, labels), layersFor(after, labels))
    return sameValue(changes as unknown as CborValue, common as unknown as CborValue)
      ? []
      : { variant, changes }
  })
  return [{ changes: common }, ...own]
}
