import test from 'ava'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { fillJournal, readAll, sampleBlob, sampleDraft } from '../sample-records.test.kit.ts'
import { throwsCode } from '../throws-code.test.kit.ts'
import { MemoryLog, MemoryLogService } from './memory-log-service.ts'
import {
  cutLog,
  loseRequest,
  openStreamJournal,
  loseResponse,
  FaultyLogService,
} from './faulty-log-service.test.kit.ts'

const append = (expectedSeq: number, n: number) => ({ expectedSeq, records: [sampleDraft(n)], blobs: [] })
/** Enough attempts to exhaust the retry budget of one operation. */
const ATTEMPTS = 1_000
const always = <T>(fault: T): T[] => Array.from({ length: ATTEMPTS }, () => fault)

for (const isStandalone of [false, true]) {
  test(`an append with a lost response succeeds and is stored once, ${isStandalone ? 'without' : 'with'} replicas`, async t => {
    const service = new FaultyLogService({ isStandalone })
    const journal = openStreamJournal(service)
    service.publications.push(loseResponse, loseRequest)
    t.is((await journal.append(append(0, 1))).seq, 1)
    t.is((await readAll(journal)).length, 1)
    const [first, ...others] = service.drafts
    t.is(others.length, 2)
    for (const draft of others)
      t.deepEqual(draft, first, 'the same message under the same id, at the same place')
  })
}

test('an append retries only at its own position, and conflicts if another writer took it', async t => {
  const service = new FaultyLogService()
  const [deposed, leader] = [
    openStreamJournal(service),
    openStreamJournal(new MemoryLogService({ log: service.log })),
  ]
  service.publications.push(async () => {
    await leader.append(append(0, 2))
    return { kind: 'unknown' }
  })
  await throwsCode(t, 'KONOR_JOURNAL_CONFLICT', deposed.append(append(0, 1)))
  t.deepEqual(
    (await readAll(deposed)).map(({ id }) => id),
    ['record-2'],
  )
})

test('an unanswered append is ambiguous and is resolved before any further append', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  service.publications.push(loseResponse, ...always(loseRequest))
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', journal.append(append(0, 1)))
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', journal.find('record-1'))
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', journal.append(append(0, 2)))
  service.publications.length = 0
  t.is(await journal.find('record-1'), 1)
  t.is((await journal.append(append(1, 2))).seq, 2)
})

test('resolving an append that never arrived stores it', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  service.publications.push(...always(loseRequest))
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', journal.append(append(0, 1)))
  service.publications.length = 0
  t.is(await journal.find('record-1'), 1)
})

test('an acknowledgement for the wrong position is corruption', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  await fillJournal(journal, 2)
  service.publications.push(async () => ({ kind: 'stored', seq: 1 }))
  await throwsCode(t, 'KONOR_JOURNAL_CORRUPT', journal.append(append(2, 3)))
})

test('stores blobs before the message whose records reference them', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  const blobs = [1, 2, 3].map(n => sampleBlob(n))
  service.publications.push((publish, draft) => {
    for (const { digest } of blobs) t.true(service.log.values.has(`blob.${digest}`))
    return publish(draft)
  })
  await journal.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs })
})

test('a record that `find` does not find is fenced out, even if it is still in flight', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  await fillJournal(journal, 1)
  // Simulates a crashed central whose append is still in flight.
  const crashed = openStreamJournal(service, 'crashed')
  const underWay: (() => Promise<unknown>)[] = []
  service.publications.push(async (publish, draft) => {
    underWay.push(() => publish(draft))
    return await new Promise(() => {})
  })
  void crashed.append(append(1, 2))
  while (underWay.length === 0) await new Promise(resolve => setImmediate(resolve))
  service.staleReads.push(1, 1, 1)
  t.is(await journal.find('record-2'), undefined)
  for (const arrive of underWay) t.deepEqual(await arrive(), { kind: 'wrong-last', lastSeq: 2 })
  t.is((await journal.append(append(1, 3))).seq, 2)
  t.is((await readAll(journal)).length, 2)
})

test('a barrier at its position does not reject an append', async t => {
  const service = new MemoryLogService()
  const [leader, other] = [openStreamJournal(service, 'one'), openStreamJournal(service, 'other')]
  await fillJournal(leader, 3)
  t.is(await other.find('record-9'), undefined)
  t.is((await leader.append(append(3, 4))).seq, 4)
})

test('resolving a message after the log has advanced does not rewind the tail', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  const leader = openStreamJournal(new MemoryLogService({ log: service.log }), 'leader')
  service.publications.push(loseResponse, ...always(loseRequest))
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', journal.find('record-9'))
  await fillJournal(leader, 2)
  t.is((await journal.head()).seq, 2)
  service.publications.length = 0
  t.is(await journal.find('record-9'), undefined)
  t.is((await journal.append(append(2, 3))).seq, 3)
  t.is((await readAll(journal)).length, 3)
})

test('resolving an append as rejected does not reread messages that were read meanwhile', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  const leader = openStreamJournal(new MemoryLogService({ log: service.log }), 'leader')
  service.publications.push(...always(loseRequest))
  await throwsCode(t, 'KONOR_JOURNAL_AMBIGUOUS', journal.append(append(0, 9)))
  await fillJournal(leader, 2)
  t.is((await journal.head()).seq, 2)
  service.publications.length = 0
  t.is(await journal.find('record-9'), undefined)
  t.is((await journal.append(append(2, 3))).seq, 3)
})

test('stale reads never decide a rejection or a find', async t => {
  const service = new FaultyLogService()
  const [one, other] = [openStreamJournal(service, 'one'), openStreamJournal(service, 'other')]
  await fillJournal(one, 2)
  service.staleReads.push(2, 2, 2)
  t.is(await other.find('record-2'), 2)
  service.staleReads.push(2, 2, 2)
  t.is((await other.append(append(2, 3))).seq, 3)
  // The first read finds the end. The next ones hit replicas that have none of the messages.
  service.staleReads.push(0, 3, 3, 3, 0, 3)
  t.is((await readAll(other, 2)).length, 2)
})

test('waits for another append that is in flight', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  service.publications.push(
    async () => ({ kind: 'in-flight' }),
    async () => ({ kind: 'nobody' }),
  )
  t.is((await journal.append(append(0, 1))).seq, 1)
})

test('a full or leaderless service reports that nothing was stored', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  service.publications.push(async () => ({ kind: 'full' }))
  await throwsCode(t, 'KONOR_JOURNAL_FULL', journal.append(append(0, 1)))
  service.publications.push(...always(async () => ({ kind: 'nobody' }) as const))
  await throwsCode(t, 'KONOR_JOURNAL_UNREACHABLE', journal.append(append(0, 1)))
  service.publications.length = 0
  t.is((await journal.append(append(0, 1))).seq, 1)
})

test('a full response to a retry does not resolve an unanswered first attempt', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  service.publications.push(loseResponse, async () => ({ kind: 'full' }))
  t.is((await journal.append(append(0, 1))).seq, 1)
  t.is((await readAll(journal)).length, 1)
})

test('a log that lost acknowledged messages stops its writer', async t => {
  const log = new MemoryLog()
  const journal = openStreamJournal(new MemoryLogService({ log }))
  await fillJournal(journal, 200)
  const lastSeq = log.messages.length
  cutLog(log, lastSeq - 2)
  const failed = await t.throwsAsync(journal.append(append(200, 201)))
  t.true(isKonorError(failed, 'KONOR_JOURNAL_CORRUPT'), String(failed))
  t.is(log.messages.length, lastSeq - 2, 'and nothing was written over the place')
})

test('retries when a stale leader lacks acknowledged messages', async t => {
  const service = new FaultyLogService()
  const journal = openStreamJournal(service)
  await fillJournal(journal, 3)
  const behind = async () => ({ kind: 'wrong-last', lastSeq: 0 }) as const
  service.publications.push(behind, behind)
  t.is((await journal.append(append(3, 4))).seq, 4)
})
