import test, { type ExecutionContext } from 'ava'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { copyJournal } from '../copy-journal.ts'
import { CHAIN_BLOBS_MAX } from '../delta/skip-delta.ts'
import { appendWithBlobs, checkpointWithBlobs, dropHistory } from '../history-conformance.test.kit.ts'
import type { Blob, Journal } from '../journal.ts'
import { arrayOf } from '../record-rows.ts'
import { LIVE_RECORDS_MIN } from '../retention.ts'
import {
  fillJournal,
  nextVersion,
  readAll,
  sampleBlob,
  sampleDraft,
  sampleVersions,
} from '../sample-records.test.kit.ts'
import { SqliteJournal } from '../sqlite-journal.ts'
import { temporaryDirectory } from '../temporary-directory.test.kit.ts'
import { throwsCode } from '../throws-code.test.kit.ts'
import type { ChainPointer } from './chain-pointer.ts'
import { openStreamJournal } from './faulty-log-service.test.kit.ts'
import { MemoryLog, MemoryLogService } from './memory-log-service.ts'
import { CHAINED_BYTES_MIN } from './store-blobs.ts'
import { blobKey, contentOf } from './stream-blobs.ts'
import type { TreeRef } from './stream-values.ts'

const open = (log: MemoryLog, label: string) => openStreamJournal(new MemoryLogService({ log }), label)

function storedBytes(log: MemoryLog): number {
  return [...log.values].reduce((sum, [key, { bytes }]) => sum + key.length + bytes.length, 0)
}

function pointerOf(log: MemoryLog, { digest }: Blob): ChainPointer | undefined {
  const content = contentOf(log.values.get(blobKey(digest))?.bytes ?? new Uint8Array())
  return content?.kind === 'chain' ? content.pointer : undefined
}

async function assertReadable(
  t: ExecutionContext,
  journal: Journal,
  ...blobs: readonly Blob[]
): Promise<void> {
  for (const { digest } of blobs)
    t.is(digestOfBytes((await journal.getBlob(digest)) ?? new Uint8Array()), digest)
}

/** Appends until all current records can be dropped. Only `live` remains in the state. */
async function age(journal: Journal, ...live: readonly Blob[]): Promise<void> {
  await checkpointWithBlobs(journal, ...live)
  await fillJournal(journal, LIVE_RECORDS_MIN, 512)
}

test('a small change of a large blob stores a small value, also at a new leader and after an undo', async t => {
  const log = new MemoryLog()
  const [first, ...later] = sampleVersions('large', 6, 1_100_000)
  await appendWithBlobs(open(log, 'first'), first)
  for (const [index, blob] of [...later, first].entries()) {
    const before = storedBytes(log)
    await appendWithBlobs(open(log, `leader ${index}`), blob)
    t.true(storedBytes(log) - before < 2_000, `${storedBytes(log) - before} bytes`)
  }
  await assertReadable(t, open(log, 'reader'), first, ...later)
})

test('a read applies at most ten deltas, and a full chain is followed by a new one', async t => {
  const log = new MemoryLog()
  const journal = open(log, 'leader')
  const blobs = sampleVersions('long', 1, CHAINED_BYTES_MIN * 8)
  for (let blob = blobs[0]; blobs.length <= CHAIN_BLOBS_MAX;)
    blobs.push((blob = nextVersion(blob, `${blobs.length}`, 4)))
  await appendWithBlobs(journal, ...blobs)
  const lengths = blobs.map(blob => pointerOf(log, blob)?.pieces.length ?? 0)
  t.deepEqual([Math.max(...lengths), lengths.lastIndexOf(1)], [11, CHAIN_BLOBS_MAX])
  await assertReadable(t, journal, ...blobs.slice(-3))
})

test('the branches that start at one blob cannot grow its chain without limit', async t => {
  const log = new MemoryLog()
  const journal = open(log, 'leader')
  const [first] = sampleVersions('branches', 1, CHAINED_BYTES_MIN)
  const branches = Array.from({ length: CHAIN_BLOBS_MAX }, (_, at) => nextVersion(first, `${at}`))
  for (const blob of [first, ...branches]) await appendWithBlobs(journal, blob)
  t.is(new Set(branches.map(blob => pointerOf(log, blob)?.chainId)).size, 2)
})

for (const harm of ['damaged', 'missing'] as const)
  test(`a ${harm} base fails reads, is never built on, and is repaired by the next reference`, async t => {
    for (const index of [0, 1]) {
      const log = new MemoryLog()
      const journal = open(log, 'leader')
      const blobs = sampleVersions('harmed', 5)
      const last = nextVersion(blobs.at(-1) ?? blobs[0], 'last')
      await appendWithBlobs(journal, ...blobs, last)
      // The full blob, and then the delta at place 4.
      const { chainId, pieces = [] } = pointerOf(log, last) ?? {}
      const key = `chain.${chainId}.${(pieces[index] as TreeRef).digest}`
      if (harm === 'missing') log.values.delete(key)
      else log.values.get(key)?.bytes.fill(0, 10, 20)
      await throwsCode(t, 'KONOR_JOURNAL_CORRUPT', journal.getBlob(last.digest))
      const next = nextVersion(last, 'next')
      await appendWithBlobs(journal, next)
      await appendWithBlobs(journal, last)
      await assertReadable(t, journal, next, last)
    }
  })

test('no flipped bit in a pointer yields wrong bytes', async t => {
  const log = new MemoryLog()
  const journal = open(log, 'leader')
  const [first] = sampleVersions('flipped', 1)
  const blob = nextVersion(first, 'second', 10)
  await appendWithBlobs(journal, first, blob)
  const stored = log.values.get(blobKey(blob.digest))?.bytes ?? new Uint8Array()
  for (const [at, byte] of stored.entries()) {
    stored[at] = byte ^ 1
    await journal.getBlob(blob.digest).then(
      bytes => t.is(digestOfBytes(bytes ?? new Uint8Array()), blob.digest),
      (error: unknown) => t.like(error, { code: 'KONOR_JOURNAL_CORRUPT' }),
    )
    stored[at] = byte
  }
})

test('collects a chain when no blob needs it, and later its tombstone', async t => {
  const log = new MemoryLog()
  const journal = open(log, 'leader')
  await appendWithBlobs(journal, ...sampleVersions('dead', 5))
  for (const left of [1, 0]) {
    await appendWithBlobs(journal, sampleBlob(left))
    await age(journal)
    await dropHistory(journal.history)
    t.is([...log.values.keys()].filter(key => /^(chain|blob)\./.test(key)).length, left)
  }
})

/** Runs `interrupt` before the request number `at` of a service. `isReached` reports whether it ran. */
function interrupted(log: MemoryLog, at: number, interrupt: () => Promise<unknown>) {
  let requests = 0
  const before = async (): Promise<unknown> => requests++ === at && (await interrupt())
  const service = new (class extends MemoryLogService {
    override async get(key: string) {
      await before()
      return await super.get(key)
    }
    override async put(key: string, bytes: Uint8Array, expectedRevision?: number) {
      await before()
      return await super.put(key, bytes, expectedRevision)
    }
    override async remove(key: string, upToRevision: number) {
      await before()
      return await super.remove(key, upToRevision)
    }
  })({ log })
  return { journal: openStreamJournal(service, 'interrupted'), isReached: () => requests > at }
}

/** Returns a function that copies a log whose only chain is ready to be collected, and blobs that would use it. */
async function collectable() {
  const original = new MemoryLog()
  const blobs = sampleVersions('race', 3)
  const journal = open(original, 'first')
  await appendWithBlobs(journal, ...blobs)
  await age(journal)
  const copy = (): MemoryLog => {
    const log = Object.assign(new MemoryLog(), { revisions: original.revisions })
    log.messages.push(...original.messages)
    for (const [key, value] of original.values) log.values.set(key, value)
    return log
  }
  const last = blobs.at(-1) ?? blobs[0]
  return { copy, uses: [nextVersion(last, 'derived'), last] }
}

test('an append at any point of a sweep keeps its blob readable', async t => {
  const { copy, uses } = await collectable()
  for (const blob of uses)
    for (let at = 0; ; at++) {
      const log = copy()
      const sweeper = interrupted(log, at, () => appendWithBlobs(open(log, 'leader'), blob))
      await dropHistory(sweeper.journal.history)
      if (!sweeper.isReached()) break
      await assertReadable(t, open(log, 'reader'), blob)
    }
})

test('a sweep at any point of an append keeps its blob readable', async t => {
  const { copy, uses } = await collectable()
  for (const blob of uses)
    for (let at = 0; ; at++) {
      const log = copy()
      const leader = interrupted(log, at, () => dropHistory(open(log, 'sweeper').history))
      await appendWithBlobs(leader.journal, blob)
      if (!leader.isReached()) break
      await assertReadable(t, open(log, 'reader'), blob)
    }
})

test('a sweep spares a chain that was renewed, even if its own reads are stale', async t => {
  const { copy, uses } = await collectable()
  const [log, before] = [copy(), copy()]
  await appendWithBlobs(open(log, 'leader'), ...uses)
  const stale = new MemoryLogService({ log })
  const get = stale.get.bind(stale)
  stale.get = async key => (/^(blob|chain)\./.test(key) ? undefined : get(key))
  stale.readValues = (from, limit) => new MemoryLogService({ log: before }).readValues(from, limit)
  t.true((await dropHistory(openStreamJournal(stale, 'sweeper').history)) > 0)
  await assertReadable(t, open(log, 'reader'), ...uses)
})

test('the late writes of a deposed leader do not harm a blob that its successor stored', async t => {
  const { copy, uses } = await collectable()
  for (const blob of uses)
    for (let at = 0; ; at++) {
      const log = copy()
      const successor = open(log, 'successor')
      const deposed = interrupted(log, at, async () => {
        await appendWithBlobs(successor, { digest: blob.digest, bytes: blob.bytes })
        await age(successor, blob)
        await dropHistory(successor.history)
      })
      const { seq } = await deposed.journal.head()
      const request = { expectedSeq: seq, records: [sampleDraft(seq + 1, { id: 'late' })], blobs: [blob] }
      const [{ status }] = await Promise.allSettled([deposed.journal.append(request)])
      if (!deposed.isReached()) break
      t.is(status, 'rejected')
      await assertReadable(t, successor, blob)
    }
})

test('lost requests and responses do not fail an append of deltas', async t => {
  const service = new MemoryLogService()
  const put = service.put.bind(service)
  let puts = 0
  service.put = async (key, bytes, expectedRevision) => {
    const turn = puts++ % 3
    if (turn === 2) return put(key, bytes, expectedRevision)
    if (turn === 1) await put(key, bytes, expectedRevision)
    return { kind: 'unknown' }
  }
  const journal = openStreamJournal(service)
  const blobs = sampleVersions('lossy', 5)
  for (const blob of blobs) await appendWithBlobs(journal, blob)
  await assertReadable(t, journal, ...blobs)
  t.is(new Set(blobs.map(blob => pointerOf(service.log, blob)?.chainId)).size, 1)
})

test('a copy skips a pointer that arrived after its chain was collected', async t => {
  const service = new MemoryLogService()
  const journal = openStreamJournal(service)
  const [[orphan], blobs] = [sampleVersions('orphan', 1), sampleVersions('copied', 4)]
  await appendWithBlobs(journal, orphan, ...blobs)
  const late = service.log.values.get(blobKey(orphan.digest))?.bytes ?? new Uint8Array()
  await age(journal, ...blobs)
  await dropHistory(journal.history)
  await service.put(blobKey(orphan.digest), late)
  const copy = await SqliteJournal.open(await temporaryDirectory(t))
  t.teardown(() => copy.close())
  await copyJournal({ journal, ...journal.storedBlobs() }, copy)
  await assertReadable(t, copy, ...blobs)
  t.is(await copy.getBlob(orphan.digest), undefined)
})

test('records have format 2, which stops earlier versions, and barriers keep format 1', async t => {
  const log = new MemoryLog()
  const journal = open(log, 'leader')
  await journal.find('nobody-leads')
  await fillJournal(journal, 1)
  t.deepEqual(
    log.messages.map(({ bytes }) => arrayOf(decodeCanonical(bytes))[0]),
    [1, 2],
  )
})

test('reads, continues and collects a log in format 1', async t => {
  const service = new MemoryLogService()
  const { log } = service
  await fillJournal(open(log, 'earlier'), 2, 1)
  for (const [index, message] of log.messages.entries()) {
    const [, ...fields] = arrayOf(decodeCanonical(message.bytes))
    log.messages[index] = { ...message, bytes: encodeCanonical([1, ...fields]) }
  }
  const [[whole], [parted]] = [sampleVersions('whole', 1), sampleVersions('parted', 1)]
  await service.put(`blob.${whole.digest}`, encodeCanonical([whole.bytes]))
  await service.put(`part.${parted.digest}`, parted.bytes)
  await service.put(`blob.${parted.digest}`, encodeCanonical([parted.digest, 0]))
  const journal = open(log, 'upgraded')
  t.is((await readAll(journal)).length, 2)
  const later = [nextVersion(whole, 'a'), nextVersion(parted, 'b')]
  await appendWithBlobs(journal, ...later)
  await age(journal, whole, parted, ...later)
  t.true((await dropHistory(journal.history)) > 0)
  await assertReadable(t, journal, whole, parted, ...later)
})
