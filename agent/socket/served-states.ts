// The generations that are served to processes, and their encoding in frames.

import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeAsWritten, encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { GroupEvent, GroupService, ServedState } from '../groups/group-service.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { type Entries, inWrittenOrder, ORDER_KEY } from '../../actors/domain/canonical/written-order.ts'

/**
 * Activations per group whose revision and digest are retained: the candidate, the active, the previous and one spare.
 */
const ACTIVATIONS_PER_GROUP_MAX = 4

/** Keeps a STATE small. `konor run` masks no more values than this. */
export const SEALED_KEYS_MAX = 2_048

/** The bundle of a group without a revision: the empty map. */
const EMPTY_BUNDLE: Uint8Array = encodeCanonical({})

/** The state of a joined group before its first activation: revision and activation 0, no entries, stale. */
const EMPTY_STATE: ServedState = {
  revision: 0,
  digest: digestOfBytes(EMPTY_BUNDLE) as Digest,
  activation: 0,
  sizeBytes: EMPTY_BUNDLE.length,
  stale: true,
}

/** One immutable generation, ready to send. */
export interface ServedGeneration {
  readonly state: ServedState
  readonly bundle: Uint8Array
}

/**
 * Tracks the generations that the socket has announced. `GroupService` returns only bytes by activation, so the
 * revision and digest of an inactive one come from the event that announced it.
 */
export class ServedStates {
  readonly #service: GroupService
  readonly #byGroup = new Map<string, Map<number, ServedState>>()

  constructor(service: GroupService) {
    this.#service = service
  }

  /** Returns the active state, or the empty one. */
  active(group: string): ServedState {
    const state = this.#service.state(group)
    if (state === undefined) return EMPTY_STATE
    this.remember(group, state)
    return state
  }

  remember(group: string, state: ServedState): void {
    const states = this.#byGroup.get(group) ?? new Map<number, ServedState>()
    if (states.get(state.activation) === state) return
    this.#byGroup.set(group, states)
    states.set(state.activation, state)
    if (states.size <= ACTIVATIONS_PER_GROUP_MAX) return
    states.delete(Math.min(...states.keys()))
  }

  /** Returns the active generation, or that of `activation` while it is still held. */
  generation(group: string, activation?: number): ServedGeneration | undefined {
    const active = this.active(group)
    if (activation === undefined || activation === active.activation) {
      if (active === EMPTY_STATE) return { state: EMPTY_STATE, bundle: EMPTY_BUNDLE }
      const bundle = this.#service.bundle(group)
      return bundle === undefined ? undefined : { state: active, bundle }
    }
    const state = this.#byGroup.get(group)?.get(activation)
    const bundle = state === undefined ? undefined : this.#service.bundle(group, activation)
    return state === undefined || bundle === undefined ? undefined : { state, bundle }
  }
}

/** Returns the protocol's STATE without `values`. */
export function wireState(state: ServedState, owesAck: boolean): Record<string, CborValue> {
  return {
    revision: state.revision,
    digest: state.digest,
    activation: state.activation,
    size: state.sizeBytes,
    stale: state.stale,
    ...(state.sinceMs === undefined ? {} : { since: Math.floor(state.sinceMs) }),
    ...(state.sealed === undefined ? {} : { sealed: state.sealed.slice(0, SEALED_KEYS_MAX) }),
    ...state.mark,
    owesAck,
  }
}

/** Encodes an event without its values. `turn`, from 0 to 1, is this instance's position in a staggered restart. */
export function encodeEvent(event: GroupEvent, turn = 0): Uint8Array {
  switch (event.event) {
    case 'prepare':
    case 'change':
      return encodeCanonical({
        event: event.event,
        group: event.group,
        ...wireState(event.state, true),
        deadlineMs: Math.max(0, Math.ceil(event.deadlineMs)),
        ...(turn === 0 ? {} : { turn }),
      })
    case 'stale':
      return encodeCanonical({ event: 'stale', group: event.group, since: Math.floor(event.sinceMs) })
    case 'count':
    case 'restart':
      return encodeCanonical(event)
    case 'fresh':
      return encodeCanonical({ event: 'fresh', group: event.group })
  }
}

const written = new WeakMap<Uint8Array, Uint8Array>()

/**
 * Returns a bundle with its maps in written order. Most bundles need no change. The others are reordered once and
 * cached.
 */
export function valuesAsWritten(bundle: Uint8Array): Uint8Array {
  if (Buffer.from(bundle.buffer, bundle.byteOffset, bundle.length).indexOf(ORDER_KEY) < 0) return bundle
  const known = written.get(bundle)
  if (known !== undefined) return known
  const values = encodeAsWritten(inWrittenOrder(decodeCbor(bundle) as Entries))
  written.set(bundle, values)
  return values
}

const MAP = 0xa0
/** Counts up to this fit in the initial byte. */
const INLINE_COUNT_MAX = 23

/**
 * Builds a CBOR map from string keys and pre-encoded values, in the given order. This lets a stored bundle go into
 * frames without being decoded and encoded for each process.
 */
export function rawCborMap(entries: readonly (readonly [key: string, value: Uint8Array])[]): Uint8Array {
  const parts: Uint8Array[] = [headOf(entries.length)]
  for (const [key, value] of entries) parts.push(encodeCanonical(key), value)
  return Buffer.concat(parts)
}

/** Appends one entry to an encoded map that has fewer than 23 entries. */
export function appendToCborMap(map: Uint8Array, key: string, value: Uint8Array): Uint8Array {
  const head = map[0] ?? 0
  const grown = Buffer.concat([map, encodeCanonical(key), value])
  grown[0] = head + 1
  return grown
}

function headOf(count: number): Uint8Array {
  return count <= INLINE_COUNT_MAX ? Uint8Array.of(MAP | count) : Uint8Array.of(MAP | 24, count)
}
