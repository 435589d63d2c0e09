import { type CborValue, isCborMap } from '../../../actors/domain/canonical/cbor-value.ts'
import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { canonicalForm, canonicalBytes } from '../manifest/canonical-entries.ts'
import { BUNDLE_BYTES_MAX, BUNDLE_KEYS_MAX } from '../manifest/manifest-bounds.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import { compareText } from './compare-text.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { mergedBytes, countKeys, changedKeys } from '../manifest/edit-entries.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { mergedScope, type Seals } from '../../lib/sealing/seals.ts'
import { wideObject } from '../../lib/collections/wide-object.ts'

/** The entries of one path, as one layer of a bundle. */
export interface Layer {
  readonly path: string
  readonly entries: Entries
  /** Its maps merge into those of earlier layers instead of replacing them. */
  readonly isDeep?: boolean
  /** Lets sealed maps merge too. Without it, a sealed value is a single value. */
  readonly seals?: Seals | undefined
}

/** The placeholder path for an adopted bundle, whose values have no known origin. */
export const ADOPTED_LAYER = '(adopted)'

/** An effective value and the path it comes from. */
export interface Effective {
  readonly value: CborValue
  readonly path: string
  /** The key scope of a sealed value that is merged from several layers. */
  readonly scope?: string
}

/** The effective values, by key. */
export type EffectiveEntries = ReadonlyMap<string, Effective>

/** The data that a group's processes receive: one canonical CBOR map of keys to values. */
export interface Bundle {
  readonly bytes: Uint8Array
  readonly digest: Digest
  readonly sizeBytes: number
  readonly keys: number
}

const NO_LAYERS = encodeCanonical({})

/**
 * Merges ordered layers, or only their entries with `keys`. A later layer overrides an earlier one. Bundles, diffs,
 * schemas and warnings all get a node's values from this function, with the layers of `layersFor`.
 */
export function layerEntries(layers: readonly Layer[], keys?: ReadonlySet<string>): EffectiveEntries {
  const effective = new Map<string, Effective>()
  for (const [index, { path, entries, isDeep, seals }] of layers.entries()) {
    const scope = (): string => mergedScope(layers.slice(0, index + 1).map(layer => layer.path))
    for (const key of keys ?? Object.keys(entries)) {
      if (!Object.hasOwn(entries, key)) continue
      const below = isDeep === true ? effective.get(key) : undefined
      const value = entries[key] ?? null
      effective.set(
        key,
        below !== undefined && seals !== undefined && (isSealed(below.value) || isSealed(value))
          ? mergedSealed(seals, key, below, { value, path }, scope)
          : { value: mergedValue(below?.value, value), path },
      )
    }
  }
  return effective
}

/**
 * Merges two values by their plaintext, and seals the result. It uses the ring key of an input, so the result does not
 * depend on the newest key, and its key stays in use for as long as the input does.
 */
function mergedSealed(
  seals: Seals,
  key: string,
  below: Effective,
  above: Effective,
  scopeOf: () => string,
): Effective {
  const open = ({ value, path, scope = path }: Effective) => {
    const secret = isSealed(value) ? seals.secretOf(scope, value) : undefined
    return { secret, plain: secret !== undefined && isSealed(value) ? seals.open(scope, key, value) : value }
  }
  const [lower, upper] = [open(below), open(above)]
  const merged = mergedValue(lower.plain, upper.plain)
  if (sameValue(merged, upper.plain)) return above
  const scope = scopeOf()
  return { value: seals.seal(scope, key, merged, upper.secret ?? lower.secret), path: above.path, scope }
}

/** A map with one of these keys is a single value. */
const MARKER_KEYS = ['$sealed', '$secret', '$flag']

/** Whether a value is a map whose keys a deep merge combines. */
export function isMergeable(value: CborValue | undefined): value is Entries {
  return isCborMap(value) && !MARKER_KEYS.some(key => Object.hasOwn(value, key))
}

/** Merges two maps key by key. Existing keys keep their position. Any other value replaces the one below it. */
export function mergedValue(below: CborValue | undefined, above: CborValue): CborValue {
  if (!isMergeable(below) || !isMergeable(above)) return above
  const merged = new Map(Object.entries(below))
  for (const [key, value] of Object.entries(above)) merged.set(key, mergedValue(merged.get(key), value))
  return Object.fromEntries(merged)
}

/** Returns the effective values as one map. */
export function valuesOf(effective: EffectiveEntries): Entries {
  return wideObject([...effective].map(([key, { value }]) => [key, value]))
}

/**
 * Resolves ordered layers to a group's bundle. Throws `KONOR_BUNDLE_KEYS` above 10,000 keys, `KONOR_BUNDLE_BYTES`
 * above 16 MiB, and `KONOR_CBOR_UNSUPPORTED` for a value without a canonical form.
 */
export function resolveBundle(group: string, layers: readonly Layer[]): Bundle {
  const [only] = layers
  const bytes = layers.slice(1).some(({ isDeep }) => isDeep)
    ? canonicalBytes(valuesOf(layerEntries(layers)))
    : layers.reduce((below, { entries }) => mergedBytes(below, canonicalBytes(entries)), NO_LAYERS)
  const keys = countKeys(bytes)
  if (keys > BUNDLE_KEYS_MAX) {
    const details = { group, bound: BUNDLE_KEYS_MAX, found: keys }
    const message = `Group ${group} resolves to ${keys} keys, and the limit is ${BUNDLE_KEYS_MAX}`
    throw new KonorError('KONOR_BUNDLE_KEYS', message, { details })
  }
  refuseTooLarge(group, bytes.length)
  // The digest of a single layer is already known.
  const digest =
    only !== undefined && layers.length === 1 ? canonicalForm(only.entries).digest : digestOfBytes(bytes)
  return { bytes, digest, sizeBytes: bytes.length, keys }
}

function refuseTooLarge(group: string, sizeBytes: number): void {
  if (sizeBytes <= BUNDLE_BYTES_MAX) return
  const details = { group, bound: BUNDLE_BYTES_MAX, found: sizeBytes }
  const message = `Group ${group} resolves to at least ${sizeBytes} bytes, and the limit is ${BUNDLE_BYTES_MAX}`
  throw new KonorError('KONOR_BUNDLE_BYTES', message, { details })
}

/** One changed key. `from` is the path that supplies the new value, and is absent for a removed key. */
export interface EntryDiff {
  readonly key: string
  readonly op: 'added' | 'changed' | 'removed'
  readonly before?: CborValue
  readonly after?: CborValue
  readonly from?: string
}

/** Returns the keys that changed in any layer, or undefined if the paths, their order or the merge mode differ. */
export function changedInLayers(
  before: readonly Layer[],
  after: readonly Layer[],
): ReadonlySet<string> | undefined {
  const isSame = ({ path, isDeep = false }: Layer, at: number): boolean =>
    path === after[at]?.path && isDeep === (after[at].isDeep ?? false)
  if (before.length !== after.length || !before.every(isSame)) return undefined
  return new Set(after.flatMap(({ entries }, at) => [...changedKeys(before[at]?.entries ?? {}, entries)]))
}

/** Diffs the effective entries of two stacks of layers. */
export function diffLayers(before: readonly Layer[], after: readonly Layer[]): EntryDiff[] {
  const keys = changedInLayers(before, after)
  return diffEntries(layerEntries(before, keys), layerEntries(after, keys))
}

/**
 * Diffs two sets of effective entries, sorted by key. The same value from a different path is not a change, because
 * processes cannot observe it. Secret references are not resolved.
 */
export function diffEntries(before: EffectiveEntries, after: EffectiveEntries): EntryDiff[] {
  const diffs: EntryDiff[] = []
  for (const [key, { value, path }] of after) {
    const old = before.get(key)
    if (old === undefined) diffs.push({ key, op: 'added', after: value, from: path })
    else if (!sameValue(old.value, value)) {
      diffs.push({ key, op: 'changed', before: old.value, after: value, from: path })
    }
  }
  for (const [key, { value }] of before) {
    if (!after.has(key)) diffs.push({ key, op: 'removed', before: value })
  }
  return diffs.sort((a, b) => compareText(a.key, b.key))
}

/** Deep equality that includes map key order, which readers may depend on. */
export function sameValue(left: CborValue, right: CborValue): boolean {
  if (left === right) return true
  if (typeof left !== 'object' || typeof right !== 'object' || left === null || right === null) return false
  if (left instanceof Uint8Array || right instanceof Uint8Array) {
    return left instanceof Uint8Array && right instanceof Uint8Array && Buffer.compare(left, right) === 0
  }
  if (Array.isArray(left) !== Array.isArray(right)) return false
  // Arrays and maps are both compared key by key.
  const a = left as Readonly<Record<string, CborValue>>
  const b = right as Readonly<Record<string, CborValue>>
  const keys = Object.keys(a)
  const others = Object.keys(b)
  if (keys.length !== others.length) return false
  return keys.every((key, index) => key === others[index] && sameValue(a[key] ?? null, b[key] ?? null))
}
