import test from 'ava'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { createInstantClock } from './instant-clock.test.kit.ts'
import { MemoryLogService } from './memory-log-service.ts'
import { RetryDelays } from './retry-budget.ts'
import { StreamValues } from './stream-values.ts'

test('a value is not reported missing while a partitioned server may still act as leader', async t => {
  const clock = createInstantClock()
  class PartitionedService extends MemoryLogService {
    override async get(key: string) {
      return clock.monotonicMs() <= 20_000 ? undefined : super.get(key)
    }
  }
  const values = new StreamValues(
    new PartitionedService(),
    new RetryDelays(clock, new SeededRandom('cut off')),
  )
  await values.store('key', Uint8Array.of(1))
  t.deepEqual(await values.load('key'), Uint8Array.of(1))
})
