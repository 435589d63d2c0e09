import test, { type ExecutionContext } from 'ava'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { JournalRecord } from '../journal.ts'
import type { SharedJournal } from '../shared-journal.ts'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { readAll, sampleBlob, sampleDraft } from '../sample-records.test.kit.ts'
import { throwsCode } from '../throws-code.test.kit.ts'
import { createInstantClock } from './instant-clock.test.kit.ts'
import type { LogMessage } from './log-service.ts'
import { MemoryLog, MemoryLogService } from './memory-log-service.ts'
import { StreamJournal } from './stream-journal.ts'
import { cutLog, openStreamJournal, FaultyLogService } from './faulty-log-service.test.kit.ts'

/** Creates a log with one record per message. */
async function createLog(count: number, differences: { readonly epoch?: number } = {}): Promise<MemoryLog> {
  const log = new MemoryLog()
  const journal = openStreamJournal(new MemoryLogService({ log }))
  for (let n = 1; n <= count; n++)
    await journal.append({ expectedSeq: n - 1, records: [sampleDraft(n, differences)], blobs: [] })
  return log
}

function follow(t: ExecutionContext, journal: SharedJournal) {
  const received: { records: JournalRecord[]; broken: KonorError | undefined } = {
    records: [],
    broken: undefined,
  }
  const stop = journal.follow(1, {
    onRecord: record => void received.records.push(record),
    onHeartbeat() {},
    onBroken: error => (received.broken = error),
  })
  t.teardown(stop)
  return received
}

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await new Promise(resolve => setImmediate(resolve))
}

test('a reader reports a flipped bit in a message as corruption', async t => {
  const log = await createLog(5)
  const [, , third] = log.messages
  const at = (third?.bytes.length ?? 0) - 70
  third?.bytes.set([(third.bytes[at] ?? 0) ^ 1], at)
  await throwsCode(t, 'KONOR_JOURNAL_CORRUPT', openStreamJournal(new MemoryLogService({ log })).head())
})

test('a truncated and rewritten log is corrupt to readers that had read further', async t => {
  const log = await createLog(6)
  const [reader, follower] = [1, 2].map(() => openStreamJournal(new MemoryLogService({ log })))
  if (reader === undefined || follower === undefined) throw new Error('two were opened')
  t.is((await readAll(reader)).length, 6)
  const received = follow(t, follower)
  await until(() => received.records.length === 6)
  cutLog(log, 4)
  const other = openStreamJournal(new MemoryLogService({ log }), 'other')
  for (let n = 5; n <= 8; n++)
    await other.append({ expectedSeq: n - 1, records: [sampleDraft(n + 10)], blobs: [] })
  await throwsCode(t, 'KONOR_JOURNAL_CORRUPT', reader.head())
  await until(() => received.broken !== undefined)
  t.is(received.broken?.code, 'KONOR_JOURNAL_CORRUPT')
  t.is(received.records.length, 6, 'and no record of the other history was delivered')
})

test('a missing message before later ones is corruption', async t => {
  const log = await createLog(8)
  const holey = new (class extends MemoryLogService {
    override async read(fromSeq: number, limit: number) {
      return (await super.read(1, 100)).filter(({ seq }) => seq >= fromSeq && seq !== 4).slice(0, limit)
    }

    override consume(fromSeq: number, onMessage: (message: LogMessage) => void) {
      return super.consume(fromSeq, message => message.seq === 4 || onMessage(message))
    }
  })({ log })
  const journal = openStreamJournal(holey)
  await throwsCode(t, 'KONOR_JOURNAL_CORRUPT', readAll(journal))
  const received = follow(t, journal)
  await until(() => received.broken !== undefined)
  t.is(received.records.length, 3)
})

test('rejects messages from another program or a later version', async t => {
  for (const [code, bytes] of [
    ['KONOR_JOURNAL_CORRUPT', Uint8Array.of(1, 2, 3)],
    ['KONOR_JOURNAL_CORRUPT', encodeCanonical(['hello'])],
    ['KONOR_JOURNAL_NEWER_FORMAT', encodeCanonical([3, 'anything'])],
  ] as const) {
    const service = new MemoryLogService()
    await service.publish({ messageId: 'foreign', expectedSeq: 0, bytes })
    await throwsCode(t, code, openStreamJournal(service).head())
  }
})

test('readers detect a message that continues a different chain', async t => {
  const [log, foreign] = [await createLog(3), await createLog(4, { epoch: 9 })]
  const [, , , fourth] = foreign.messages
  if (fourth === undefined) throw new Error('four were appended')
  log.messages.push(fourth)
  await throwsCode(t, 'KONOR_JOURNAL_CORRUPT', openStreamJournal(new MemoryLogService({ log })).head())
})

test('skips a damaged checkpoint and rejects a damaged blob', async t => {
  const log = await createLog(4)
  const journal = openStreamJournal(new MemoryLogService({ log }))
  for (const seq of [2, 4]) {
    const state = new Uint8Array(2_000_000).fill(seq)
    await journal.putCheckpoint({ seq, stateHash: digestOfBytes(state), state })
  }
  const [blob, large] = [sampleBlob(7), sampleBlob(8, 2_000_000)]
  await journal.append({ expectedSeq: 4, records: [sampleDraft(5)], blobs: [blob, large] })
  t.is((await journal.getCheckpoint())?.seq, 4)
  const state = digestOfBytes(new Uint8Array(1_046_528).fill(4))
  for (const [key, value] of log.values)
    if (key === `state.${state}` || key === `blob.${blob.digest}` || /^chain\.\w+\./.test(key))
      value.bytes.set([9], 5)
  t.is((await journal.getCheckpoint())?.seq, 2)
  for (const { digest } of [blob, large])
    await throwsCode(t, 'KONOR_JOURNAL_CORRUPT', journal.getBlob(digest))
})

test('retries a blob that a replica does not have yet', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  const blob = sampleBlob(1, 3_000_000)
  await journal.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs: [blob] })
  service.staleGets.push(true, true, false, true, true, true, false)
  t.deepEqual(await journal.getBlob(blob.digest), blob.bytes)
})

test('a partitioned stale leader does not cause a blob to be reported missing', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  const blob = sampleBlob(1)
  await journal.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs: [blob] })
  const cutOffMs = 9_000
  const clock = createInstantClock()
  const healsAtMs = clock.monotonicMs() + cutOffMs
  const get = service.get.bind(service)
  service.get = async key => (clock.monotonicMs() < healsAtMs ? undefined : get(key))
  const reader = new StreamJournal({ service, clock, random: new SeededRandom('reader') })
  t.deepEqual(await reader.getBlob(blob.digest), blob.bytes)
})

test("a blob that no replica returns is missing only if the log's leader also lacks it", async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  const blob = sampleBlob(1)
  await journal.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs: [blob] })
  const get = service.get.bind(service)
  service.get = (async (key: string, from?: string) =>
    from === 'leader' ? get(key) : undefined) as typeof service.get
  const reader = new StreamJournal({
    service,
    clock: createInstantClock(),
    random: new SeededRandom('reader'),
  })
  t.deepEqual(await reader.getBlob(blob.digest), blob.bytes)
  t.is(await reader.getBlob(sampleBlob(2).digest), undefined)
})

test('quickly skips a checkpoint that was deleted during the read', async t => {
  const log = await createLog(4)
  const writer = openStreamJournal(new MemoryLogService({ log }))
  for (const seq of [2, 4]) {
    const state = Uint8Array.of(seq)
    await writer.putCheckpoint({ seq, stateHash: digestOfBytes(state), state })
  }
  for (const key of log.values.keys())
    if (key === `state.${digestOfBytes(Uint8Array.of(4))}`) log.values.delete(key)
  const clock = createInstantClock()
  const reader = new StreamJournal({
    service: new MemoryLogService({ log }),
    clock,
    random: new SeededRandom('reader'),
  })
  t.is((await reader.getCheckpoint())?.seq, 2)
  t.true(clock.monotonicMs() < 10_000, 'a restart waited for a state that no central has')
})
