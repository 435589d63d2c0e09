// The bundle that a client last received, and the application of the socket protocol's deltas to it.

import { isDeepStrictEqual } from 'node:util'
import { applyDelta, concatBytes, type Delta } from '../../actors/domain/canonical/byte-delta.ts'
import { type CborValue, isCborMap } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { type Entries, inWrittenOrder, ORDER_KEY } from '../../actors/domain/canonical/written-order.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { checksumOf, type Splice, splicesOf } from '../socket/delta-checksum.ts'
import type { Fields } from './agent-connection.ts'
import { LayeredValues } from './layered-values.ts'
import { deepFreeze, ownValue } from './snapshot.ts'

/** A verified bundle. It is the base of the next delta. */
export interface HeldBundle {
  readonly digest: string
  /** The start of a buffer that the next delta modifies. No value refers to it. */
  readonly bytes: Uint8Array
  /** Deeply frozen, with maps in written order. */
  readonly values: LayeredValues
  /** The bundle's `$order` entry. */
  readonly orders: Entries
}

/** Decodes a bundle whose digest has been verified. */
export function heldBundleOf(bytes: Uint8Array, digest: string): HeldBundle {
  const entries = decodeCbor(bytes) as Entries
  const values = inWrittenOrder(entries)
  deepFreeze(values)
  return {
    digest,
    bytes: new Uint8Array(bytes),
    values: new LayeredValues(values),
    orders: keyOrdersIn(entries),
  }
}

/** Returns the bundle that a STATE announces, which replaces `held`. Returns undefined if it must be fetched. */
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
    const splices = splicesOf(held.bytes, steps)
    if (delta['checksum'] === undefined) {
      const bytes = applyDelta(held.bytes, steps)
      return digestOfBytes(bytes) === digest ? { digest, bytes, ...applySplices(held, splices) } : undefined
    }
    if (delta['checksum'] !== checksumOf(splices, digest)) return undefined
    // Decode first: it can fail, and it reads the bytes that the splices overwrite.
    const { values, orders } = applySplices(held, splices)
    return { digest, bytes: splices.reduceRight(spliceInPlace, held.bytes), values, orders }
  } catch (thrown) {
    if (thrown instanceof RangeError || isKonorError(thrown, 'KONOR_CBOR_MALFORMED')) return undefined
    throw thrown
  }
}

/** Decodes only the edited entries. All other values keep their identity. */
function applySplices(held: HeldBundle, splices: readonly Splice[]): Pick<HeldBundle, 'values' | 'orders'> {
  // The first step replaces the head of the map.
  const skipped = decodeEntries(splices.slice(1).map(one => one.skipped))
  const inserted = decodeEntries(splices.slice(1).map(one => one.inserted))
  const edited = new Set([...Object.keys(skipped), ...Object.keys(inserted)])
  const hasNewOrders = edited.delete(ORDER_KEY)
  const orders = hasNewOrders ? keyOrdersIn(inserted) : held.orders
  const entries: Record<string, CborValue> = Object.assign(Object.create(null), inserted)
  // A value that only changes its key order keeps its bytes, so the delta does not contain it.
  for (const key of hasNewOrders ? Object.keys({ ...held.orders, ...orders }) : []) {
    if (edited.has(key) || isDeepStrictEqual(ownValue(held.orders, key), ownValue(orders, key))) continue
    const value = held.values.get(key)
    if (value !== undefined) entries[key] = decodeCbor(encodeCanonical(value))
    edited.add(key)
  }
  entries[ORDER_KEY] = orders
  const fresh = inWrittenOrder(entries)
  deepFreeze(fresh)
  return { values: held.values.with(new Map([...edited].map(key => [key, ownValue(fresh, key)]))), orders }
}

/** A full buffer is replaced by one with an eighth to spare. */
function spliceInPlace(bytes: Uint8Array, { offset, skipped, inserted }: Splice): Uint8Array {
  const length = bytes.length - skipped.length + inserted.length
  let buffer = new Uint8Array(bytes.buffer)
  if (length > buffer.length) {
    buffer = new Uint8Array(length + (length >> 3))
    buffer.set(bytes)
  }
  if (length !== bytes.length)
    buffer.copyWithin(offset + inserted.length, offset + skipped.length, bytes.length)
  buffer.set(inserted, offset)
  return buffer.subarray(0, length)
}

/** Decodes runs of entries as one map of indefinite length. */
function decodeEntries(runs: readonly Uint8Array[]): Entries {
  return decodeCbor(concatBytes([Uint8Array.of(0xbf), ...runs, Uint8Array.of(0xff)])) as Entries
}

function keyOrdersIn(entries: Entries): Entries {
  const orders = entries[ORDER_KEY]
  return isCborMap(orders) ? orders : {}
}
