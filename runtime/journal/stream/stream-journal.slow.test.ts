import test from 'ava'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { journalConformance } from '../conformance.test.kit.ts'
import { createInstantClock } from './instant-clock.test.kit.ts'
import { MemoryLog, MemoryLogService } from './memory-log-service.ts'
import { StreamJournal } from './stream-journal.ts'

journalConformance(test, async () => {
  const log = new MemoryLog()
  const open = () =>
    new StreamJournal({
      service: new MemoryLogService({ log }),
      clock: createInstantClock(),
      random: new SeededRandom('conformance'),
    })
  return { journal: open(), reopen: async () => open() }
})
