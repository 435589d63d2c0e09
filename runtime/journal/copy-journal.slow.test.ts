import test, { type ExecutionContext } from 'ava'
import { digestOfBytes, isDigest } from '../../actors/domain/canonical/digest.ts'
import { collectBlobs, sqliteHistory } from './sqlite-history.ts'
import { type CopyableJournal, copyJournal, type CopySource } from './copy-journal.ts'
import { appendWithBlobs, checkpointWithBlobs, dropHistory } from './history-conformance.test.kit.ts'
import { LIVE_RECORDS_MIN } from './retention.ts'
import { fillJournal, readAll, sampleBlob, sampleDraft, sampleVersions } from './sample-records.test.kit.ts'
import { openSqliteToCopy } from './sqlite-to-copy.ts'
import { MemoryLogService } from './stream/memory-log-service.ts'
import { cutLog, openStreamJournal } from './stream/faulty-log-service.test.kit.ts'
import { temporaryDirectory } from './temporary-directory.test.kit.ts'
import { throwsCode } from './throws-code.test.kit.ts'
import { verifyJournal } from './verify-journal.ts'
import { SqliteJournal } from './sqlite-journal.ts'

const RECORDS = 300

test('a copy to a log and back preserves hashes, blobs and the checkpoint', async t => {
  const source = await openSqliteToCopy(await temporaryDirectory(t), true)
  const blobs = [sampleBlob(1), sampleBlob(2, 2_000_000)]
  const state = Uint8Array.of(1, 2, 3)
  for (let seq = 0; seq < RECORDS; seq++)
    await source.journal.append({
      expectedSeq: seq,
      records: [sampleDraft(seq + 1)],
      blobs: blobs.slice(seq, seq + 1),
    })
  await source.journal.putCheckpoint({ seq: 200, stateHash: digestOfBytes(state), state })

  const stream = openStreamJournal(new MemoryLogService())
  const there = await copyJournal(source, stream)
  t.deepEqual([there.records, there.blobs], [RECORDS, 2])
  t.is((await copyJournal(source, stream)).records, 0, 'a second copy has nothing to do')

  const directory = await temporaryDirectory(t)
  const back = await SqliteJournal.open(directory)
  await copyJournal({ journal: stream, blobDigests: () => blobs.map(({ digest }) => digest) }, back)
  t.deepEqual(await readAll(back), await readAll(source.journal))
  t.deepEqual((await back.getCheckpoint())?.state, state)
  t.is((await verifyJournal(back)).problemCount, 0)
  for (const journal of [source.journal, stream, back]) await journal.close()
})

test('a copy of a live journal stops at the initial head, and the next copy adds the rest', async t => {
  const service = new MemoryLogService()
  const [leader, source] = [openStreamJournal(service, 'leader'), openStreamJournal(service)]
  const [early, late] = [sampleBlob(1), sampleBlob(2)]
  await leader.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs: [early, late] })
  const read = source.read.bind(source)
  source.read = async function* (fromSeq, toSeq) {
    const { seq } = await leader.append({
      expectedSeq: fromSeq,
      records: [sampleDraft(fromSeq + 1)],
      blobs: [late],
    })
    await leader.putCheckpoint({ seq, stateHash: digestOfBytes(Uint8Array.of(1)), state: Uint8Array.of(1) })
    yield* read(fromSeq, toSeq)
  }
  const copy = await SqliteJournal.open(await temporaryDirectory(t))
  const from = { journal: source, blobDigests: () => [early, late].map(({ digest }) => digest) }
  t.is((await copyJournal(from, copy)).head.seq, 1)
  t.is(await copy.getCheckpoint(), undefined)
  source.read = read
  t.like(await copyJournal(from, copy), { records: 1, blobs: 0 }, 'values are not fetched again')
  t.is((await collectBlobs(copy, new Set(), 2)).removed, 0, 'what the newest record names is spared')
  t.deepEqual(await readAll(copy), await readAll(leader))
  t.is((await copy.getCheckpoint())?.seq, 2)
  for (const journal of [leader, source, copy]) await journal.close()
})

test("a copy of a restored journal continues in the restore's timeline", async t => {
  const source = await openSqliteToCopy(await temporaryDirectory(t), true)
  await source.journal.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs: [] })
  await source.journal.beginTimeline(7)
  const service = new MemoryLogService()
  const stream = openStreamJournal(service)
  await copyJournal(source, stream)
  await throwsCode(
    t,
    'KONOR_JOURNAL_CONFLICT',
    stream.append({ expectedSeq: 1, records: [sampleDraft(2)], blobs: [] }),
  )
  const [again, back] = [openStreamJournal(service), await SqliteJournal.open(await temporaryDirectory(t))]
  await copyJournal({ journal: again, blobDigests: () => [] }, back)
  for (const journal of [again, back]) t.like(await journal.head(), { seq: 1, timeline: 7 })
  for (const journal of [source.journal, stream, again, back]) await journal.close()
})

test('an interrupted copy resumes, and a target with another history is rejected', async t => {
  const source = await openSqliteToCopy(await temporaryDirectory(t), true)
  const records = Array.from({ length: 5 }, (_, index) => sampleDraft(index + 1))
  await source.journal.append({ expectedSeq: 0, records, blobs: [] })
  const [half, other] = [1, 2].map(() => openStreamJournal(new MemoryLogService()))
  if (half === undefined || other === undefined) return t.fail()
  await half.append({ expectedSeq: 0, records: records.slice(0, 3), blobs: [] })
  t.is((await copyJournal(source, half)).records, 2)
  await other.append({ expectedSeq: 0, records: [sampleDraft(9)], blobs: [] })
  await throwsCode(t, 'KONOR_JOURNAL_TARGET_EXISTS', copyJournal(source, other))
  for (const journal of [source.journal, half, other]) await journal.close()
})

/** A journal location that is reopened for each use, as another process would. */
interface JournalLocation {
  toFill(): Promise<CopySource>
  /** Appends a record as a central would. */
  lead(): Promise<unknown>
}

async function inDirectory(t: ExecutionContext): Promise<JournalLocation> {
  const directory = await temporaryDirectory(t)
  return {
    toFill: () => openSqliteToCopy(directory, true),
    async lead() {
      const journal = await SqliteJournal.open(directory)
      await fillJournal(journal, 1)
      await journal.close()
    },
  }
}

async function onLog(): Promise<JournalLocation> {
  const service = new MemoryLogService()
  const blobDigests = () =>
    [...service.log.values.keys()].map(key => key.replace('blob.', '')).filter(isDigest)
  let opened = 0
  const open = () => openStreamJournal(service, `life ${++opened}`)
  return {
    toFill: async () => ({ journal: open(), blobDigests }),
    async lead() {
      const journal = open()
      // A central first queries the log, which appends an entry to it. The copy mark must survive that.
      await journal.find('nobody-leads')
      await fillJournal(journal, 1)
    },
  }
}

/** Wraps the journal so that it throws after completing write number `steps` + 1. */
function failingAfter(steps: number, journal: CopyableJournal): CopyableJournal {
  const writes = new Set<unknown>(['beginCopy', 'append', 'beginAtAnchor', 'putCheckpoint'])
  let left = steps
  return new Proxy(journal, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      if (!writes.has(name)) return member.bind(target) as unknown
      return async (...args: unknown[]) => {
        const result: unknown = await member.apply(target, args)
        if (left-- === 0) throw new Error('killed')
        return result
      }
    },
  })
}

/** Creates a journal with dropped history, one blob referenced by its anchor and one by a later record. */
async function truncatedSource(t: ExecutionContext) {
  const source = await openSqliteToCopy(await temporaryDirectory(t), true)
  t.teardown(() => source.journal.close())
  const journal = source.journal as SqliteJournal
  const blobs = [sampleBlob(1), sampleBlob(2)] as const
  await appendWithBlobs(journal, blobs[0], sampleBlob(3))
  await checkpointWithBlobs(journal, blobs[0])
  await appendWithBlobs(journal, blobs[1])
  await fillJournal(journal, LIVE_RECORDS_MIN, 512)
  return { source, blobs, anchorSeq: await dropHistory(sqliteHistory(journal)) }
}

for (const [kind, makeLocation] of [
  ['a directory', inDirectory],
  ['a log', onLog],
] as const)
  test(`an anchored copy into ${kind}, killed after each step, rejects centrals and resumes`, async t => {
    const { source, blobs, anchorSeq } = await truncatedSource(t)
    const place = await makeLocation(t)
    let kills = 0
    // Each run gets one step past the mark and the blobs, which a log receives again every time.
    for (const steps of [0, 1, 2, 2, 2, 2]) {
      const { journal } = await place.toFill()
      const isKilled = await copyJournal(source, failingAfter(steps, journal)).then(
        () => false,
        ({ message }: Error) => t.is(message, 'killed'),
      )
      await journal.close()
      if (!isKilled) break
      kills++
      await throwsCode(t, 'KONOR_JOURNAL_UNFINISHED_COPY', place.lead())
    }
    t.true(kills >= 4)
    const copy = await place.toFill()
    await copyJournal(source, copy.journal)
    const back = await SqliteJournal.open(await temporaryDirectory(t))
    await copyJournal(copy, back)
    await throwsCode(t, 'KONOR_JOURNAL_COMPACTED', readAll(copy.journal))
    await copy.journal.close()
    t.deepEqual(await readAll(back, anchorSeq + 1), await readAll(source.journal, anchorSeq + 1))
    t.like(await verifyJournal(back), { anchor: { seq: anchorSeq }, blobs: blobs.length, problemCount: 0 })
    await back.close()
    await place.lead()
  })

test("a copy that has fallen behind the source's anchor fails and leaves the target unchanged", async t => {
  const { source } = await truncatedSource(t)
  const place = await inDirectory(t)
  await place.lead()
  const { journal } = await place.toFill()
  await t.throwsAsync(copyJournal(source, journal), {
    message: /ends at record 1, .* dropped all records up to 2/,
  })
  await journal.close()
  await place.lead()
})

test('a central that writes just before a copy starts keeps its journal', async t => {
  const place = await onLog()
  const { journal } = await place.toFill()
  await journal.head()
  await place.lead()
  await throwsCode(t, 'KONOR_JOURNAL_CONFLICT', journal.beginCopy(0))
  await place.lead()
})

test('a copy and its restore keep deltas, also of a base that was rewritten or collected', async t => {
  const [before, after] = [new MemoryLogService(), new MemoryLogService()]
  const [journal, restored] = [openStreamJournal(before), openStreamJournal(after)]
  const [collected, ...blobs] = sampleVersions('deltas', 40)
  for (const blob of [collected, ...blobs, ...blobs.slice(0, 8)]) await appendWithBlobs(journal, blob)
  before.log.values.delete(`blob.${collected.digest}`)
  const copy = await openSqliteToCopy(await temporaryDirectory(t), true)
  t.teardown(() => copy.journal.close())
  await copyJournal({ journal, ...journal.storedBlobs() }, copy.journal)
  await copyJournal(copy, restored)
  const sizeOf = ({ log }: MemoryLogService) =>
    [...log.values.values()].reduce((sum, { bytes }) => sum + bytes.length, 0)
  t.true(sizeOf(after) < 1.1 * sizeOf(before))
  for (const { digest, bytes } of blobs)
    t.is(Buffer.compare((await restored.getBlob(digest)) ?? Buffer.of(), bytes), 0)
})

test('a log that ends before its last message or its newest checkpoint is damaged', async t => {
  const service = new MemoryLogService()
  const journal = openStreamJournal(service)
  await fillJournal(journal, 2, 1)
  await journal.reachEnd(async () => 2)
  await throwsCode(
    t,
    'KONOR_JOURNAL_CORRUPT',
    journal.reachEnd(async () => 3),
  )
  await checkpointWithBlobs(journal)
  cutLog(service.log, 2)
  await throwsCode(
    t,
    'KONOR_JOURNAL_CORRUPT',
    openStreamJournal(service).reachEnd(async () => 2),
  )
})
