import { createHash } from 'node:crypto'
import { concatBytes } from '../../../../actors/domain/canonical/byte-delta.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { KernelState } from '../../../core/kernel/kernel-state.ts'
import { encodeStateParts } from '../../../core/kernel/state-codec.ts'
import { READ_AHEAD_RECORDS } from '../../../core/replay/records-ahead.ts'
import type { Checkpoint } from '../../../journal/journal.ts'
import type { Clock } from '../../../lib/ports/clock.ts'

/** Encoding this much takes a few milliseconds. */
const SLICE_BYTES = 128 * 1024
const WRITE_POLL_MS = 5
/**
 * A replay must find the checkpoint's record soon after its state. After these many later records, the encoding no
 * longer waits for writes, then no longer for mitigations, and then no longer pauses.
 */
const WAITING_RECORDS_MAX = READ_AHEAD_RECORDS / 8
const YIELDING_RECORDS_MAX = (READ_AHEAD_RECORDS * 3) / 8
const PAUSING_RECORDS_MAX = READ_AHEAD_RECORDS / 2

export interface EncodingPace {
  /** Without it, the encoding never pauses. */
  readonly clock: Clock | undefined
  isWriting(): boolean
  isMitigating(): boolean
  isStopped(): boolean
}

/** Encodes the present state. A large one takes a second, which a kill switch must not wait for. */
export async function encodeCheckpoint(state: KernelState, pace: EncodingPace): Promise<Checkpoint> {
  const { seq } = state.position
  const isWithin = (records: number): boolean => !pace.isStopped() && state.position.seq - seq <= records
  const pause = (ms: number): Promise<void> =>
    new Promise(resolve => void pace.clock?.startTimer(ms, resolve))
  const mustWait = (): boolean =>
    (pace.isWriting() && isWithin(WAITING_RECORDS_MAX)) ||
    (pace.isMitigating() && isWithin(YIELDING_RECORDS_MAX))
  const hash = createHash('sha256')
  const parts: Uint8Array[] = []
  let sliceBytes = 0
  for (const part of encodeStateParts(state)) {
    parts.push(part)
    hash.update(part)
    sliceBytes += part.length
    if (sliceBytes < SLICE_BYTES || pace.clock === undefined || !isWithin(PAUSING_RECORDS_MAX)) continue
    sliceBytes = 0
    await pause(0)
    while (mustWait()) await pause(WRITE_POLL_MS)
  }
  return { seq, stateHash: hash.digest('hex') as Digest, state: concatBytes(parts) }
}
