import { createHash } from 'node:crypto'
import { concatBytes } from '../../../../actors/domain/canonical/byte-delta.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { KernelState } from '../../../core/kernel/kernel-state.ts'
import { encodeStateParts } from '../../../core/kernel/state-codec.ts'
import type { Pause } from '../../../core/contract/reads.ts'
import type { Checkpoint } from '../../../journal/journal.ts'

/** Encoding this much takes a few milliseconds. */
const SLICE_BYTES = 128 * 1024

/** Encodes the present state. A large one takes a second, which a kill switch must not wait for. */
export async function encodeCheckpoint(state: KernelState, pause: Pause): Promise<Checkpoint> {
  const { seq } = state.position
  const hash = createHash('sha256')
  const parts: Uint8Array[] = []
  let sliceBytes = 0
  for (const part of encodeStateParts(state)) {
    parts.push(part)
    hash.update(part)
    sliceBytes += part.length
    if (sliceBytes < SLICE_BYTES) continue
    sliceBytes = 0
    await pause()
  }
  return { seq, stateHash: hash.digest('hex') as Digest, state: concatBytes(parts) }
}
