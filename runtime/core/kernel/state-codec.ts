import type { Address } from '../../../actors/domain/address.ts'
import { concatBytes } from '../../../actors/domain/canonical/byte-delta.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeVerified } from '../../lib/decode-verified.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { assertFoldVersion } from '../../../actors/domain/fold-version.ts'
import { type Deadline, storedRecord } from './actor-record.ts'
import type { StatechartRegistry } from './machine.ts'
import { type Effect, KernelState, type Position } from './kernel-state.ts'

/** CBOR heads (RFC 8949, 3.1). An array's head is that of its length, with another major type. */
const MAP_OF_FIVE = 0xa5
const ARRAY_TYPE = 0x80

/**
 * Encodes the whole state as canonical CBOR. Its SHA-256 is a checkpoint's state hash, so two replicas that folded the
 * same records must produce the same bytes.
 */
export function encodeState(state: KernelState): Uint8Array {
  return concatBytes([...encodeStateParts(state)])
}

/**
 * Yields the bytes of `encodeState` in parts, one for each actor. They describe the state at the first part, even if it
 * changes before the last.
 */
export function* encodeStateParts(state: KernelState): Generator<Uint8Array> {
  const actors = [...state.actors()]
  const effects = [...state.effects().values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  // The canonical order of the map's keys is by length.
  const before = encodeCanonical({ v: 1, ended: state.allEnded() })
  const after = encodeCanonical({
    effects: effects.map(one => ({ ...one })),
    position: { ...state.position },
  })
  const [first = 0, ...rest] = encodeCanonical(actors.length)
  yield Uint8Array.of(MAP_OF_FIVE)
  yield before.subarray(1)
  yield encodeCanonical('actors')
  yield Uint8Array.of(ARRAY_TYPE | first, ...rest)
  // The two arrays keep the limit on nesting.
  for (const actor of actors) yield encodeCanonical([[storedRecord(actor)]]).subarray(2)
  yield after.subarray(1)
}

type StoredActor = readonly [Address, string, CborValue, CborValue, boolean, Record<string, Deadline>, number]

/**
 * Decodes the output of `encodeState`. The caller must have verified the bytes against the hash chain. Throws
 * `KONOR_KERNEL_FOLD_VERSION` if a newer build wrote them.
 */
export function decodeState(bytes: Uint8Array, statecharts: StatechartRegistry): KernelState {
  const stored = decodeVerified(bytes) as unknown as {
    position: Position
    actors: StoredActor[]
    effects: Effect[]
    ended: Record<string, Address[]>
  }
  assertFoldVersion(stored.position.foldVersion, `the state at ${stored.position.seq}`)
  const state = new KernelState()
  state.position = stored.position
  for (const [address, chart, value, context, done, deadlines, changedSeq] of stored.actors) {
    const machine = statecharts.machineOf(chart)
    state.set({
      address,
      machine,
      snapshot: machine.restore({ value, context, done }),
      deadlines,
      changedSeq,
    })
  }
  for (const effect of stored.effects) state.setEffect(effect)
  for (const [kind, addresses] of Object.entries(stored.ended)) state.setEnded(kind, addresses)
  return state
}
