import { randomUUID } from 'node:crypto'
import { mock } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import test, { type ExecutionContext } from 'ava'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { collectBlobs } from '../sqlite-history.ts'
import type { Blob } from '../journal.ts'
import { sampleBlob, sampleDraft } from '../sample-records.test.kit.ts'
import { SqliteJournal } from '../sqlite-journal.ts'
import { temporaryDirectory } from '../temporary-directory.test.kit.ts'
import { verifyJournal } from '../verify-journal.ts'
import { pack, unpack } from '../delta/pack.ts'
import { CHAIN_BLOBS_MAX } from '../delta/skip-delta.ts'

const KEYS = 300

async function open(t: ExecutionContext): Promise<SqliteJournal> {
  const journal = await SqliteJournal.open(await temporaryDirectory(t))
  t.teardown(() => journal.close())
  return journal
}

/** Creates successive versions of one map. Each changes one key and sets `like` to its predecessor. */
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

test('a similar blob costs about the size of its change and is read back in full', async t => {
  const journal = await open(t)
  const blobs = versions(CHAIN_BLOBS_MAX + 100)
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

test('the delta bases of a retained blob are not collected', async t => {
  const journal = await open(t)
  const blobs = versions(40)
  await journal.append({ expectedSeq: 0, records: [sampleDraft(1)], blobs })
  const live = blobs.filter((_, version) => version === 20 || version === 37)
  const { kept, removed } = await collectBlobs(journal, new Set(live.map(({ digest }) => digest)), 1)
  // 37 derives from 36, 32 and 0. 20 derives from 16 and 0.
  t.deepEqual([kept, removed], [6, 34])
  for (const { digest, bytes } of live) t.deepEqual(await journal.getBlob(digest), bytes)
  t.is((await verifyJournal(journal)).problemCount, 0)
})

test('damage to a blob is detected in its deltas, which are not used as new bases', async t => {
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

async function appendWith(journal: SqliteJournal, blobs: readonly Blob[]): Promise<void> {
  const { seq } = await journal.head()
  await journal.append({ expectedSeq: seq, records: [sampleDraft(seq + 1)], blobs })
}

test('appends the next version of a blob without a read or a multi-statement transaction', async t => {
  const journal = await open(t)
  const blobs = versions(20)
  await appendWith(journal, blobs.slice(0, 1))
  const { connection } = journal.store
  const calls = (['all', 'exec', 'run'] as const).map(method => mock.method(connection, method))
  for (const blob of blobs.slice(1)) await appendWith(journal, [blob])
  t.deepEqual(
    calls.map(call => call.mock.callCount()),
    [0, 0, 0],
  )
  t.true((await storedBytes(journal)) < 2 * (blobs[0]?.bytes.length ?? 0))
})

test('a blob is readable after its similar blob was collected or its writer mutated the buffer', async t => {
  const journal = await open(t)
  const blobs = versions(6)
  await appendWith(journal, blobs.slice(0, 3))
  await collectBlobs(journal, new Set(), 1)
  for (const blob of blobs.slice(3)) {
    const bytes = Uint8Array.from(blob.bytes)
    await appendWith(journal, [{ ...blob, bytes }])
    bytes.copyWithin(0, 1)
  }
  for (const { digest, bytes } of blobs.slice(3)) t.deepEqual(await journal.getBlob(digest), bytes)
  t.like(await verifyJournal(journal), { blobs: 3, problemCount: 0 })
})

test('a blob added during a collection retains its base, even if it reuses a removed key', async t => {
  const journal = await open(t)
  const blobs = versions(2)
  // More than a page of dead blobs follows the base, so the sweep would reach the base only in its second page.
  const dead = Array.from({ length: 300 }, (_, index) => sampleBlob(index, 40))
  await appendWith(journal, [...blobs.slice(0, 1), ...dead])
  let turn = 0
  await collectBlobs(journal, new Set(), 1, async () => {
    if (++turn === 2) await appendWith(journal, blobs.slice(1))
  })
  for (const { digest, bytes } of blobs.slice(1)) t.deepEqual(await journal.getBlob(digest), bytes)
  t.like(await verifyJournal(journal), { problemCount: 0 })
})

test('an old version appended again after a restart is stored unchanged and serves as a base', async t => {
  const dataDir = await temporaryDirectory(t)
  const [blobs, before] = [versions(12), await SqliteJournal.open(dataDir)]
  await appendWith(before, blobs.slice(0, 8))
  await before.close()
  const journal = await SqliteJournal.open(dataDir)
  t.teardown(() => journal.close())
  const unlike = blobs.map(({ digest, bytes }) => ({ digest, bytes }))
  const stored = await storedBytes(journal)
  await appendWith(journal, unlike.slice(7, 8))
  await appendWith(journal, blobs.slice(8, 10))
  t.true((await storedBytes(journal)) - stored < 1_000)
  await appendWith(journal, [...unlike.slice(3, 4), ...blobs.slice(4)])
  t.like(await verifyJournal(journal), { blobs: 12, problemCount: 0 })
})

test('compressed data is plain DEFLATE at every size, compatible with earlier releases', async t => {
  for (const length of [0, 1, 127, 128, 129, 255, 256, 4_096, 4_097]) {
    const bytes = Uint8Array.from({ length }, (_, at) => at % 251)
    const packed = await pack(bytes)
    t.true(inflateRawSync(packed).equals(bytes))
    for (const stored of [packed, deflateRawSync(bytes), deflateRawSync(bytes, { level: 0 })])
      t.true(isDeepStrictEqual(await unpack(stored, length), bytes))
  }
})

test('stores an empty blob', async t => {
  const journal = await open(t)
  const empty = { digest: digestOfBytes(new Uint8Array()), bytes: new Uint8Array() }
  await appendWith(journal, [empty])
  t.deepEqual(await journal.getBlob(empty.digest), empty.bytes)
})

test('blobs that exceed one statement are stored atomically with their records', async t => {
  const journal = await open(t)
  const blobs = Array.from({ length: 2_500 }, (_, index) => sampleBlob(index, 40))
  await appendWith(journal, [])
  const twice = journal.append({ expectedSeq: 1, records: [sampleDraft(1, { timeMs: 1e12 })], blobs })
  await t.throwsAsync(twice, { code: 'KONOR_JOURNAL_CONFLICT', message: /already exists in the journal/ })
  t.is(await storedBytes(journal), 0)
  await appendWith(journal, blobs)
  t.is(await storedBytes(journal), 40 * new Set(blobs.map(({ digest }) => digest)).size)
})

test('a wide append marks the blobs that are stored already, and stores the others', async t => {
  const journal = await open(t)
  const blobs = versions(100)
  await appendWith(journal, blobs.slice(0, 90))
  await appendWith(journal, blobs.toReversed())
  const { seq } = await journal.head()
  const marks = await journal.store.connection.get('SELECT min(named_seq) AS oldest FROM blob')
  t.is(Number(marks?.['oldest']), seq)
  t.like(await verifyJournal(journal), { blobs: 100, problemCount: 0 })
})
