import test from 'ava'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import {
  appendWithBlobs,
  noPause,
  checkpointWithBlobs,
  dropHistory,
  historyConformance,
} from '../history-conformance.test.kit.ts'
import { LIVE_RECORDS_MIN, sweepBlobs } from '../retention.ts'
import { fillJournal, readAll, sampleBlob, sampleDraft } from '../sample-records.test.kit.ts'
import { throwsCode } from '../throws-code.test.kit.ts'
import { LIST_KEY } from './checkpoint-list.ts'
import { MemoryLog, MemoryLogService } from './memory-log-service.ts'
import type { StreamJournal } from './stream-journal.ts'
import {
  loseRequest,
  openStreamJournal,
  loseResponse,
  FaultyLogService,
} from './faulty-log-service.test.kit.ts'

const open = (log: MemoryLog, label?: string) => openStreamJournal(new MemoryLogService({ log }), label)

/** Appends until all current records can be dropped. Returns the checkpoint to truncate at. */
async function fillPastRetention(journal: StreamJournal): Promise<number> {
  await fillJournal(journal, 4, 1)
  const seq = await checkpointWithBlobs(journal)
  await fillJournal(journal, LIVE_RECORDS_MIN, 512)
  return seq
}

historyConformance(test, async () => {
  const log = new MemoryLog()
  return { history: open(log).history, reopen: async () => open(log).history }
})

test('repeated truncation keeps the number of messages and values constant', async t => {
  const log = new MemoryLog()
  const journal = open(log)
  const sizes = []
  for (let round = 1; round <= 3; round++) {
    await appendWithBlobs(journal, sampleBlob(round), sampleBlob(round, 1_100_000))
    const { seq } = await journal.head()
    const large = sampleDraft(seq + 1, { payload: new Uint8Array(1_100_000).fill(round) })
    await journal.append({ expectedSeq: seq, records: [large], blobs: [] })
    await fillPastRetention(journal)
    await dropHistory(journal.history)
    sizes.push({ messages: log.messages.length - log.firstSeq + 1, values: log.values.size })
  }
  // The values are the checkpoint list, the anchor's state and the tombstone of the large blob's chain.
  t.deepEqual(
    sizes,
    [1, 2, 3].map(() => ({ messages: 3, values: 3 })),
  )
})

test('a journal that missed a truncation reads and appends after it, and its follower gets COMPACTED', async t => {
  const log = new MemoryLog()
  const [leader, sleeper] = [open(log), open(log, 'sleeper')]
  await fillJournal(leader, 1)
  await sleeper.head()
  const anchorSeq = await fillPastRetention(leader)
  await dropHistory(leader.history)
  const received: { seqs: number[]; broken?: KonorError } = { seqs: [] }
  for (const fromSeq of [2, anchorSeq + 1])
    sleeper.follow(fromSeq, {
      onRecord: ({ seq }) => void received.seqs.push(seq),
      onHeartbeat() {},
      onBroken: error => (received.broken = error),
    })
  t.teardown(() => sleeper.close())
  await pollUntil(
    'both have received all records',
    () => received.broken && received.seqs.length === LIVE_RECORDS_MIN,
  )
  t.like(received.broken, { code: 'KONOR_JOURNAL_COMPACTED', details: { anchorSeq } })
  t.is(received.seqs[0], anchorSeq + 1)
  t.is(await sleeper.find('nobody-leads'), undefined, 'it can ask the log, as before a claim')
  t.deepEqual(await fillJournal(sleeper, 1), await leader.head())
})

test('an append whose position was dropped before it was resolved stays ambiguous', async t => {
  const service = new FaultyLogService()
  const disconnected = openStreamJournal(service, 'away')
  service.publications.push(loseResponse, ...Array.from({ length: 1_000 }, () => loseRequest))
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', fillJournal(disconnected, 1))
  const leader = open(service.log)
  await fillPastRetention(leader)
  await dropHistory(leader.history)
  service.publications.length = 0
  service.log.seqById.clear()
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', disconnected.find('record-1'))
  t.deepEqual(await fillJournal(disconnected, 1), await leader.head(), 'and it continues')
})

test('a truncation is not corruption to a reader whose server lacks the anchor', async t => {
  const service = new FaultyLogService()
  const leader = open(service.log)
  const anchorSeq = await fillPastRetention(leader)
  await dropHistory(leader.history)
  service.staleGets.push(...Array.from({ length: 8 }, () => true))
  t.is((await readAll(openStreamJournal(service), anchorSeq + 1)).length, LIVE_RECORDS_MIN)
})

test('the next central completes an interrupted truncation', async t => {
  const log = new MemoryLog()
  const first = open(log)
  await appendWithBlobs(first, sampleBlob(1))
  const anchorSeq = await fillPastRetention(first)
  await t.throwsAsync(first.history.compact(anchorSeq, () => Promise.reject(new Error('killed'))))
  t.is(log.firstSeq, 1)
  const { history } = open(log, 'next')
  t.is((await history.compact(undefined, noPause)).anchorSeq, anchorSeq)
  t.is((await sweepBlobs(history, anchorSeq, noPause)).removed, 1)
  t.true(log.firstSeq > 1)
})

test("drops nothing if the checkpoint's state is damaged", async t => {
  const log = new MemoryLog()
  const journal = open(log)
  await fillPastRetention(journal)
  for (const [key, { bytes }] of log.values) if (key !== LIST_KEY) bytes.fill(0)
  t.is(await dropHistory(journal.history), 0)
  t.is((await readAll(journal))[0]?.seq, 1)
})

test('a blob survives if it is referenced again while its removal is in flight', async t => {
  const service = new MemoryLogService()
  const leader = open(service.log, 'leader')
  const blob = sampleBlob(1, 1_100_000)
  await appendWithBlobs(leader, blob)
  await fillPastRetention(leader)
  const remove = service.remove.bind(service)
  service.remove = async (key, upToRevision) => {
    await appendWithBlobs(leader, blob)
    await remove(key, upToRevision)
  }
  t.true((await dropHistory(openStreamJournal(service).history)) > 0)
  t.truthy(await leader.getBlob(blob.digest))
})
