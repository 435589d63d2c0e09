import { createHash } from 'node:crypto'
import { concatBytes } from '../../../../actors/domain/canonical/byte-delta.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { KernelState } from '../../../core/kernel/kernel-state.ts'
import { encodeStateParts } from '../../../core/kernel/state-codec.ts'
import { READ_AHEAD_RECORDS } from '../../../core/replay/records-ahead.ts'
import type { Checkpoint } from '../../../journal/journal.ts'
import type { Clock } from '../../../lib/ports/clock.ts'

/** Encoding this much takes a few milliseconds. */
const SLICE_BYTES = 256 * 1024
/** A replay must find the checkpoint's record soon after its state. After this many records, the encoding hurries. */
const OVERTAKING_RECORDS_MAX = READ_AHEAD_RECORDS / 4

/**
 * Encodes the present state. A large one takes a second, which a kill switch must not wait for. With a clock, other
 * writes therefore proceed between slices.
 */
export async function encodeCheckpoint(state: KernelState, clock?: Clock): Promise<Checkpoint> {
  const { seq } = state.position
  const hash = createHash('sha256')
  const parts: Uint8Array[] = []
  let sliceBytes = 0
  for (const part of encodeStateParts(state)) {
    parts.push(part)
    hash.update(part)
    sliceBytes += part.length
    if (sliceBytes < SLICE_BYTES || state.position.seq - seq > OVERTAKING_RECORDS_MAX) continue
    sliceBytes = 0
    if (clock !== undefined) await new Promise<void>(resolve => void clock.startTimer(0, resolve))
  }
  return { seq, stateHash: hash.digest('hex') as Digest, state: concatBytes(parts) }
}
