import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import { collectBlobs } from '../sqlite-history.ts'
import type { Blob } from '../journal.ts'
import { sampleDraft } from '../sample-records.test.kit.ts'
import { SqliteJournal } from '../sqlite-journal.ts'
import { temporaryDirectory } from '../temporary-directory.test.kit.ts'
import { verifyJournal } from '../verify-journal.ts'
import { LINE_BLOBS_MAX } from './blob-line.ts'

const KEYS = 300

async function open(t: ExecutionContext): Promise<SqliteJournal> {
  const journal = await SqliteJournal.open(await temporaryDirectory(t))
  t.teardown(() => journal.close())
  return journal
}

/** Versions of one map, each with one key more that is changed, and each like the one before. */
function versions(count: number): Blob[] {
  const entries: Record<string, string> = {}
  for (let key = 0; key < KEYS; key++) entries[`key-${key}`] = randomUUID()
  const blobs: Blob[] = []
  for (let version = 0; version < count; version++) {
    entries[`key-${version % KEYS}`] = `version ${version}`
    const bytes = encodeCanonical(entries)
    const before = blobs.at(-1)?.digest
    blobs.push({ digest: digestOfBytes(bytes), bytes, ...(before === undefined ? {} : { like: before }) })
  }
  return blobs
}

async function storedBytes({ store: { connection } }: SqliteJournal): Promise<number> {
  const row = await connection.get('SELECT sum(length(bytes)) AS bytes FROM blob')
  return Number(row?.['bytes'])
}

test('what follows from another blob costs about what changed, and is read whole', async t => {
  const journal = await open(t)
  const blobs = versions(LINE_BLOBS_MAX + 100)
  for (let seq = 0; seq < blobs.length; seq += 100)
    await journal.append({
      expectedSeq: seq / 100,
      records: [sampleDraft(seq / 100 + 1)],
      blobs: blobs.slice(seq, seq + 100),
    })
  for (const { digest, bytes } of blobs.filter((_, version) => version % 9 === 0))
    t.true(isDeepStrictEqual(await journal.getBlob(digest), bytes))
  const each = (await storedBytes(journal)) / blobs.length
  t.true(each < 200, `${each} bytes each, of ${blobs[0]?.bytes.length}`)
  t.is((await verifyJournal(journal)).problemCount, 0)
})

test('what a kept blob was made from is not collected', async t => {
  const journal = await open(t)
  const blobs = versions(40)
  await journal.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs })
  const live = blobs.filter((_, version) => version === 20 || version === 37)
  const { kept, removed } = await collectBlobs(journal, new Set(live.map(({ digest }) => digest)), 1)
  // 37 was made from 36, 32 and 0; 20 from 16 and 0.
  t.deepEqual([kept, removed], [6, 34])
  for (const { digest, bytes } of live) t.deepEqual(await journal.getBlob(digest), bytes)
  t.is((await verifyJournal(journal)).problemCount, 0)
})

test('damage of one blob is seen in those that were made from it, and nothing new is made from them', async t => {
  const journal = await open(t)
  const [first, second, third] = versions(3)
  if (first === undefined || second === undefined || third === undefined) throw new Error('three versions')
  await journal.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs: [first, second] })
  await journal.store.connection.exec(`UPDATE blob SET bytes = x'0102' WHERE digest = x'${first.digest}'`)
  for (const { digest } of [first, second])
    await t.throwsAsync(journal.getBlob(digest), { code: 'KONOR_JOURNAL_CORRUPT' })
  t.is((await verifyJournal(journal)).problemCount, 2)
  await journal.append({ expectedSeq: 1, records: [sampleDraft(2)], blobs: [third] })
  t.deepEqual(await journal.getBlob(third.digest), third.bytes)
})
