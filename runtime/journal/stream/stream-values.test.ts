import test from 'ava'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { createImpatientClock } from './impatient-clock.test.kit.ts'
import { MemoryLogService } from './memory-log-service.ts'
import { Waits } from './patience.ts'
import { StreamValues } from './stream-values.ts'

test('a value is not missing while a server that was cut off may still believe that it leads', async t => {
  const clock = createImpatientClock()
  class CutOff extends MemoryLogService {
    override async get(key: string) {
      return clock.monotonicMs() <= 20_000 ? undefined : super.get(key)
    }
  }
  const values = new StreamValues(new CutOff(), new Waits(clock, new SeededRandom('cut off')))
  await values.store('key', Uint8Array.of(1))
  t.deepEqual(await values.load('key'), Uint8Array.of(1))
})
