import test from 'ava'
import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { CHECKPOINTS_KEPT_MAX } from '../journal.ts'
import { createImpatientClock } from './impatient-clock.test.kit.ts'
import { ENVELOPE_BYTES_MAX } from './log-service.ts'
import { MemoryLogService } from './memory-log-service.ts'
import { Waits } from './patience.ts'
import { StreamCheckpoints } from './stream-checkpoints.ts'
import { StreamValues } from './stream-values.ts'

/** Ten digests: the list of twelve parts needs a list above it. */
const PART_BYTES = 320

test('what an old checkpoint shares with those that are kept stays when it goes, and nothing else of it', async t => {
  const service = new MemoryLogService({ payloadBytesMax: ENVELOPE_BYTES_MAX + PART_BYTES })
  // The list of checkpoints is not stored in parts.
  const roomy = new MemoryLogService({ log: service.log })
  const waits = new Waits(createImpatientClock(), new SeededRandom('checkpoints'))
  const checkpoints = new StreamCheckpoints(roomy, new StreamValues(service, waits), waits)
  /** Its parts are the same each time but for the third. */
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
  // Eleven parts and one list of parts are shared; a part and two lists are each one's own.
  t.is(service.log.values.size, 1 + 12 + 3 * entries.length, 'nothing is left of those that went')
})
