// The bundle that a client last received, and the application of the socket protocol's deltas to it.

import { isDeepStrictEqual } from 'node:util'
import { applyDelta, concatBytes, type Delta } from '../../actors/vocabulary/canonical/byte-delta.ts'
import { valueInMap } from '../../actors/vocabulary/canonical/canonical-map.ts'
import { type CborValue, isCborMap } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import { digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { sortKeys } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import { type Entries, inWrittenOrder, ORDER_KEY } from '../../actors/vocabulary/canonical/written-order.ts'
import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Fields } from './agent-connection.ts'
import { deepFreeze, ownValue, recordEditedKeys } from './snapshot.ts'

/** A verified bundle. It is the base of the next delta. */
export interface HeldBundle {
  readonly digest: string
  readonly bytes: Uint8Array
  /** Deeply frozen, with maps in written order. */
  readonly values: Entries
  /** The keys of `values`. Listing the keys of a large object takes longer than copying it. */
  readonly keys: readonly string[]
  /** The bundle's `$order` entry. */
  readonly orders: Entries
}

/** Decodes a bundle whose digest has been verified. */
export function heldBundleOf(bytes: Uint8Array, digest: string): HeldBundle {
  const entries = decodeCbor(bytes) as Entries
  const values = inWrittenOrder(entries)
  deepFreeze(values)
  return { digest, bytes, values, keys: Object.keys(values), orders: ordersIn(entries) }
}

/** Returns the bundle that a STATE announces. Returns undefined if the STATE and `held` do not yield its digest. */
export function bundleInState(state: Fields, held: HeldBundle | undefined): HeldBundle | undefined {
  const { bundle, delta } = state
  const digest = state['digest'] as string
  if (digest === held?.digest) return held
  if (bundle instanceof Uint8Array)
    return digestOfBytes(bundle) === digest ? heldBundleOf(bundle, digest) : undefined
  if (held === undefined || !isCborMap(delta) || delta['base'] !== held.digest) return undefined
  if (!Array.isArray(delta['steps'])) return undefined
  const steps = delta['steps'] as Delta
  try {
    const bytes = applyDelta(held.bytes, steps)
    return digestOfBytes(bytes) === digest ? patched(held, steps, bytes, digest) : undefined
  } catch (thrown) {
    if (thrown instanceof RangeError || isKonorError(thrown, 'KONOR_CBOR_MALFORMED')) return undefined
    throw thrown
  }
}

/** Decodes only the edited entries. All other values keep their identity. */
function patched(held: HeldBundle, steps: Delta, bytes: Uint8Array, digest: string): HeldBundle {
  const { skipped, inserted } = entriesInDelta(held.bytes, steps)
  const edited = new Set([...Object.keys(skipped), ...Object.keys(inserted)])
  const hasNewOrders = edited.delete(ORDER_KEY)
  const orders = hasNewOrders ? ordersIn(inserted) : held.orders
  const entries: Record<string, CborValue> = Object.assign(Object.create(null), inserted)
  // A value that only changes its key order keeps its bytes, so the delta does not contain it.
  for (const key of hasNewOrders ? Object.keys({ ...held.orders, ...orders }) : []) {
    if (edited.has(key) || isDeepStrictEqual(ownValue(held.orders, key), ownValue(orders, key))) continue
    const encoded = valueInMap(bytes, key)
    if (encoded !== undefined) entries[key] = decodeCbor(encoded)
    edited.add(key)
  }
  entries[ORDER_KEY] = orders
  const fresh = inWrittenOrder(entries)
  deepFreeze(fresh)

  const keys = keysAfter(held, edited, fresh)
  // Without a prototype, `__proto__` is an ordinary key during the copy.
  const values: Record<string, CborValue | undefined> = Object.create(null)
  for (const key of keys) values[key] = held.values[key]
  Object.freeze(Object.setPrototypeOf(Object.assign(values, fresh), Object.prototype))
  recordEditedKeys(held.values, values as Entries, edited)
  return { digest, bytes, values: values as Entries, keys, orders }
}

/** Returns the keys in the order in which decoding the whole bundle would list them. */
function keysAfter(held: HeldBundle, edited: ReadonlySet<string>, fresh: Entries): readonly string[] {
  if ([...edited].every(key => Object.hasOwn(held.values, key) && Object.hasOwn(fresh, key))) return held.keys
  const keys = [...held.keys.filter(key => !edited.has(key)), ...Object.keys(fresh)]
  sortKeys(keys)
  return keys
}

function entriesInDelta(base: Uint8Array, steps: Delta): Record<'skipped' | 'inserted', Entries> {
  const skipped: Uint8Array[] = []
  const inserted: Uint8Array[] = []
  for (let [step, at] = [0, 0]; step < steps.length; step += 3) {
    const [copy, skip, insert] = steps.slice(step, step + 3) as [number, number, Uint8Array]
    at += copy + skip
    // The first step replaces the head of the map.
    if (step === 0) continue
    skipped.push(base.subarray(at - skip, at))
    inserted.push(insert)
  }
  return { skipped: decodeEntries(skipped), inserted: decodeEntries(inserted) }
}

/** Decodes runs of entries as one map of indefinite length. */
function decodeEntries(runs: readonly Uint8Array[]): Entries {
  return decodeCbor(concatBytes([Uint8Array.of(0xbf), ...runs, Uint8Array.of(0xff)])) as Entries
}

function ordersIn(entries: Entries): Entries {
  const orders = entries[ORDER_KEY]
  return isCborMap(orders) ? orders : {}
}
