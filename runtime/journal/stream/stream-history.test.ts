import test from 'ava'
import type { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import {
  appendNaming,
  atOnce,
  checkpointNaming,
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
  loseOnTheWay,
  openStreamJournal,
  storeUnheard,
  TroubledLogService,
} from './troubled-log-service.test.kit.ts'

const open = (log: MemoryLog, label?: string) => openStreamJournal(new MemoryLogService({ log }), label)

/** Writes on until all that is there now can be dropped. Answers the checkpoint at which. */
async function growOld(journal: StreamJournal): Promise<number> {
  await fillJournal(journal, 4, 1)
  const seq = await checkpointNaming(journal)
  await fillJournal(journal, LIVE_RECORDS_MIN, 512)
  return seq
}

historyConformance(test, async () => {
  const log = new MemoryLog()
  return { history: open(log).history, reopen: async () => open(log).history }
})

test('a log that is cut again and again holds no more messages and values than after the first cut', async t => {
  const log = new MemoryLog()
  const journal = open(log)
  const sizes = []
  for (let round = 1; round <= 3; round++) {
    await appendNaming(journal, sampleBlob(round), sampleBlob(round, 1_100_000))
    const { seq } = await journal.head()
    const large = sampleDraft(seq + 1, { payload: new Uint8Array(1_100_000).fill(round) })
    await journal.append({ expectedSeq: seq, records: [large], blobs: [] })
    await growOld(journal)
    await dropHistory(journal.history)
    sizes.push({ messages: log.messages.length - log.firstSeq + 1, values: log.values.size })
  }
  // The list of checkpoints, and the state of the one at the anchor.
  t.deepEqual(
    sizes,
    [1, 2, 3].map(() => ({ messages: 3, values: 2 })),
  )
})

test('a journal that slept through a cut reads and appends after it; its follower is told that it is behind', async t => {
  const log = new MemoryLog()
  const [leader, sleeper] = [open(log), open(log, 'sleeper')]
  await fillJournal(leader, 1)
  await sleeper.head()
  const anchorSeq = await growOld(leader)
  await dropHistory(leader.history)
  const heard: { seqs: number[]; broken?: KonorError } = { seqs: [] }
  for (const fromSeq of [2, anchorSeq + 1])
    sleeper.follow(fromSeq, {
      onRecord: ({ seq }) => void heard.seqs.push(seq),
      onBeat() {},
      onBroken: error => (heard.broken = error),
    })
  t.teardown(() => sleeper.close())
  await pollUntil('both have heard all', () => heard.broken && heard.seqs.length === LIVE_RECORDS_MIN)
  t.like(heard.broken, { code: 'KONOR_JOURNAL_COMPACTED', details: { anchorSeq } })
  t.is(heard.seqs[0], anchorSeq + 1)
  t.is(await sleeper.find('nobody-leads'), undefined, 'it can ask the log, as before a claim')
  t.deepEqual(await fillJournal(sleeper, 1), await leader.head())
})

test('an append whose place was dropped before it was settled is never said not to have happened', async t => {
  const service = new TroubledLogService()
  const away = openStreamJournal(service, 'away')
  service.publications.push(storeUnheard, ...Array.from({ length: 1_000 }, () => loseOnTheWay))
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', fillJournal(away, 1))
  const leader = open(service.log)
  await growOld(leader)
  await dropHistory(leader.history)
  service.publications.length = 0
  service.log.seqById.clear()
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', away.find('record-1'))
  t.deepEqual(await fillJournal(away, 1), await leader.head(), 'and it goes on')
})

test('a cut is no damage to a reader whose server does not show the anchor yet', async t => {
  const service = new TroubledLogService()
  const leader = open(service.log)
  const anchorSeq = await growOld(leader)
  await dropHistory(leader.history)
  service.staleGets.push(...Array.from({ length: 8 }, () => true))
  t.is((await readAll(openStreamJournal(service), anchorSeq + 1)).length, LIVE_RECORDS_MIN)
})

test('a cut that was interrupted is finished by the next central', async t => {
  const log = new MemoryLog()
  const first = open(log)
  await appendNaming(first, sampleBlob(1))
  const anchorSeq = await growOld(first)
  await t.throwsAsync(first.history.compact(anchorSeq, () => Promise.reject(new Error('killed'))))
  t.is(log.firstSeq, 1)
  const { history } = open(log, 'next')
  t.is((await history.compact(undefined, atOnce)).anchorSeq, anchorSeq)
  t.is((await sweepBlobs(history, anchorSeq, atOnce)).removed, 1)
  t.true(log.firstSeq > 1)
})

test('nothing is dropped for a checkpoint whose state is damaged', async t => {
  const log = new MemoryLog()
  const journal = open(log)
  await growOld(journal)
  for (const [key, { bytes }] of log.values) if (key !== LIST_KEY) bytes.fill(0)
  t.is(await dropHistory(journal.history), 0)
  t.is((await readAll(journal))[0]?.seq, 1)
})

test('a blob stays that is named again while its removal is on the way', async t => {
  const service = new MemoryLogService()
  const leader = open(service.log, 'leader')
  const blob = sampleBlob(1, 1_100_000)
  await appendNaming(leader, blob)
  await growOld(leader)
  const remove = service.remove.bind(service)
  service.remove = async (key, upToRevision) => {
    await appendNaming(leader, blob)
    await remove(key, upToRevision)
  }
  t.true((await dropHistory(openStreamJournal(service).history)) > 0)
  t.truthy(await leader.getBlob(blob.digest))
})
