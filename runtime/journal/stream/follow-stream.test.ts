import test from 'ava'
import type { JournalRecord } from '../journal.ts'
import { fillJournal, sampleDraft } from '../sample-records.test.kit.ts'
import type { LogMessage } from './log-service.ts'
import { MemoryLog, MemoryLogService } from './memory-log-service.ts'
import { openStreamJournal } from './faulty-log-service.test.kit.ts'

/** Delivers the result of `deliver` for each message. */
class FaultyConsumers extends MemoryLogService {
  consumers = 0
  deliver: (message: LogMessage, consumer: number) => readonly LogMessage[] = message => [message]

  override consume(fromSeq: number, onMessage: (message: LogMessage) => void): () => void {
    const consumer = ++this.consumers
    return super.consume(fromSeq, message => {
      for (const one of this.deliver(message, consumer)) onMessage(one)
    })
  }
}

async function followed(t: { teardown(stop: () => void): void }, fromSeq: number) {
  const log = new MemoryLog()
  const service = new FaultyConsumers({ log })
  const journal = openStreamJournal(service)
  const seen: JournalRecord[] = []
  const beats: (readonly number[])[] = []
  const broken: unknown[] = []
  const follow = (): void =>
    t.teardown(
      journal.follow(fromSeq, {
        onRecord: record => void seen.push(record),
        onHeartbeat: (epoch, lastSeq) => void beats.push(lastSeq === undefined ? [epoch] : [epoch, lastSeq]),
        onBroken: error => void broken.push(error),
      }),
    )
  const until = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) await new Promise(resolve => setImmediate(resolve))
  }
  return { service, journal, seen, beats, broken, follow, until }
}

const seqs = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, n) => from + n)

test('delivers records from any sequence, including one that is not written yet', async t => {
  for (const fromSeq of [1, 2, 9, 10, 11, 15]) {
    const { journal, seen, follow, until } = await followed(t, fromSeq)
    await fillJournal(journal, 10, 3)
    follow()
    await fillJournal(journal, 10, 3)
    await until(() => seen.at(-1)?.seq === 20)
    t.deepEqual(
      seen.map(({ seq }) => seq),
      seqs(fromSeq, 20),
    )
  }
})

test('delivers duplicated or replayed messages only once', async t => {
  const { service, journal, seen, follow, until } = await followed(t, 1)
  const earlier: LogMessage[] = []
  service.deliver = message => {
    earlier.push(message)
    return [message, message, ...earlier]
  }
  follow()
  for (let n = 1; n <= 20; n++)
    await journal.append({ expectedSeq: n - 1, records: [sampleDraft(n)], blobs: [] })
  await until(() => seen.at(-1)?.seq === 20)
  t.deepEqual(
    seen.map(({ seq }) => seq),
    seqs(1, 20),
  )
})

test('starts a new consumer after a gap', async t => {
  const { service, journal, seen, broken, follow, until } = await followed(t, 1)
  service.deliver = (message, consumer) => (message.seq === 3 && consumer < 4 ? [] : [message])
  follow()
  for (let n = 1; n <= 6; n++)
    await journal.append({ expectedSeq: n - 1, records: [sampleDraft(n)], blobs: [] })
  await until(() => seen.at(-1)?.seq === 6)
  t.deepEqual(
    seen.map(({ seq }) => seq),
    seqs(1, 6),
  )
  t.deepEqual(broken, [])
})

test('replaces a stalled consumer repeatedly', async t => {
  const { service, journal, seen, follow, until } = await followed(t, 1)
  const given = new Map<number, number>()
  service.deliver = (message, consumer) => {
    const count = (given.get(consumer) ?? 0) + 1
    given.set(consumer, count)
    return count > 2 ? [] : [message]
  }
  follow()
  for (let n = 1; n <= 7; n++)
    await journal.append({ expectedSeq: n - 1, records: [sampleDraft(n)], blobs: [] })
  await until(() => seen.at(-1)?.seq === 7)
  t.true(service.consumers >= 4)
})

test('delivers heartbeats and ignores other broadcasts', async t => {
  const { service, journal, beats, follow } = await followed(t, 1)
  follow()
  await journal.sendHeartbeat(3)
  await service.broadcast(Uint8Array.of(1, 2, 3))
  await journal.sendHeartbeat(4, 12)
  t.deepEqual(beats, [[3], [4, 12]])
})
