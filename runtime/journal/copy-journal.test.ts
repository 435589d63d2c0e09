import test, { type ExecutionContext } from 'ava'
import { digestOfBytes, isDigest } from '../../actors/vocabulary/canonical/digest.ts'
import { collectBlobs, sqliteHistory } from './sqlite-history.ts'
import { type CopiedJournal, copyJournal, type CopySource } from './copy-journal.ts'
import { appendNaming, checkpointNaming, dropHistory } from './history-conformance.test.kit.ts'
import { LIVE_RECORDS_MIN } from './retention.ts'
import { fillJournal, readAll, sampleBlob, sampleDraft } from './sample-records.test.kit.ts'
import { openSqliteToCopy } from './sqlite-to-copy.ts'
import { MemoryLogService } from './stream/memory-log-service.ts'
import { openStreamJournal } from './stream/troubled-log-service.test.kit.ts'
import { temporaryDirectory } from './temporary-directory.test.kit.ts'
import { throwsCode } from './throws-code.test.kit.ts'
import { verifyJournal } from './verify-journal.ts'
import { SqliteJournal } from './sqlite-journal.ts'

const RECORDS = 300

test('a journal goes to a log and back, hash for hash, with its blobs and checkpoint', async t => {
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

test('a journal that is written to meanwhile is copied up to where it was, and the rest by the next copy', async t => {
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

test('a copy of what was restored goes on in the timeline that the restore has begun', async t => {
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

test('a copy goes on where it was interrupted, and never into another history', async t => {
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

/** A place for a journal, opened anew each time as by another process. */
interface Place {
  toFill(): Promise<CopySource>
  /** Appends a record as a central would. */
  lead(): Promise<unknown>
}

async function inDirectory(t: ExecutionContext): Promise<Place> {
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

async function onLog(): Promise<Place> {
  const service = new MemoryLogService()
  const blobDigests = () =>
    [...service.log.values.keys()].map(key => key.replace('blob.', '')).filter(isDigest)
  let opened = 0
  const open = () => openStreamJournal(service, `life ${++opened}`)
  return {
    toFill: async () => ({ journal: open(), blobDigests }),
    async lead() {
      const journal = open()
      // A central asks the log first, which takes a place in it: the mark of a copy must outlast that.
      await journal.find('nobody-leads')
      await fillJournal(journal, 1)
    },
  }
}

/** The journal, which dies after its first step of writing that `steps` does not cover. */
function dyingAfter(steps: number, journal: CopiedJournal): CopiedJournal {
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

/** A journal whose old history was dropped, with one blob that its anchor names and one that a later record does. */
async function cutSource(t: ExecutionContext) {
  const source = await openSqliteToCopy(await temporaryDirectory(t), true)
  t.teardown(() => source.journal.close())
  const journal = source.journal as SqliteJournal
  const blobs = [sampleBlob(1), sampleBlob(2)] as const
  await appendNaming(journal, blobs[0], sampleBlob(3))
  await checkpointNaming(journal, blobs[0])
  await appendNaming(journal, blobs[1])
  await fillJournal(journal, LIVE_RECORDS_MIN, 512)
  return { source, blobs, anchorSeq: await dropHistory(sqliteHistory(journal)) }
}

for (const [kind, makePlace] of [
  ['a directory', inDirectory],
  ['a log', onLog],
] as const)
  test(`a copy into ${kind} from an anchor on: killed after each step it is refused to centrals, and goes on`, async t => {
    const { source, blobs, anchorSeq } = await cutSource(t)
    const place = await makePlace(t)
    let kills = 0
    // Each life gets one step further than the mark and the blobs, which a log is sent anew each time.
    for (const steps of [0, 1, 2, 2, 2, 2]) {
      const { journal } = await place.toFill()
      const isKilled = await copyJournal(source, dyingAfter(steps, journal)).then(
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

test('a copy that the cut has overtaken is told so, and left as it is', async t => {
  const { source } = await cutSource(t)
  const place = await inDirectory(t)
  await place.lead()
  const { journal } = await place.toFill()
  await t.throwsAsync(copyJournal(source, journal), {
    message: /ends at record 1, .* dropped all records up to 2/,
  })
  await journal.close()
  await place.lead()
})

test('a central that writes just before a copy begins keeps its journal', async t => {
  const place = await onLog()
  const { journal } = await place.toFill()
  await journal.head()
  await place.lead()
  await throwsCode(t, 'KONOR_JOURNAL_CONFLICT', journal.beginCopy(0))
  await place.lead()
})
