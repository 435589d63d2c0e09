import test from 'ava'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { CHECKPOINTS_KEPT_MAX } from '../journal.ts'
import { createInstantClock } from './instant-clock.test.kit.ts'
import { ENVELOPE_BYTES_MAX } from './log-service.ts'
import { MemoryLogService } from './memory-log-service.ts'
import { RetryDelays } from './retry-budget.ts'
import { StreamCheckpoints } from './stream-checkpoints.ts'
import { StreamValues } from './stream-values.ts'

/** A part holds ten digests, so a list of twelve parts needs a second level. */
const PART_BYTES = 320

test('deleting an old checkpoint removes only the parts that retained ones do not share', async t => {
  const service = new MemoryLogService({ payloadBytesMax: ENVELOPE_BYTES_MAX + PART_BYTES })
  // The checkpoint list is not stored in parts, so it needs a larger payload limit.
  const roomy = new MemoryLogService({ log: service.log })
  const waits = new RetryDelays(createInstantClock(), new SeededRandom('checkpoints'))
  const checkpoints = new StreamCheckpoints(roomy, new StreamValues(service, waits), waits)
  /** Only the third part differs between states. */
  const stateOf = (seq: number): Uint8Array => {
    const state = new Uint8Array(12 * PART_BYTES)
    for (let part = 0; part < 12; part++) state.fill(part === 2 ? 100 + seq : part, part * PART_BYTES)
    return state
  }
  for (let seq = 1; seq <= 2 * CHECKPOINTS_KEPT_MAX; seq++) {
    const state = stateOf(seq)
    await checkpoints.put({ seq, stateHash: digestOfBytes(state), state })
    t.deepEqual((await checkpoints.get(seq))?.state, state)
  }
  const { entries } = await checkpoints.list()
  t.true(entries.length < 2 * CHECKPOINTS_KEPT_MAX)
  // Eleven parts and one part list are shared. Each checkpoint has one part and two lists of its own.
  t.is(service.log.values.size, 1 + 12 + 3 * entries.length, 'nothing remains of the deleted checkpoints')
})
