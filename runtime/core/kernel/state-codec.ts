import type { Address } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeVerified } from '../../lib/decode-verified.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { assertFoldVersion } from '../../../actors/domain/fold-version.ts'
import { type Deadline, storedRecord } from './actor-record.ts'
import type { StatechartRegistry } from './machine.ts'
import { type Effect, KernelState, type Position } from './kernel-state.ts'

/**
 * Encodes the whole state as canonical CBOR. Its SHA-256 is a checkpoint's state hash, so two replicas that folded the
 * same records must produce the same bytes.
 */
export function encodeState(state: KernelState): Uint8Array {
  const effects = [...state.effects().values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  return encodeCanonical({
    v: 1,
    position: { ...state.position },
    actors: [...state.actors()].map(storedRecord),
    effects: effects.map(effect => ({ ...effect })),
    ended: state.allEnded(),
  })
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
