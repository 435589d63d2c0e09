import type { ExecutionContext } from 'ava'
import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { Blob, Journal } from './journal.ts'
import { cutSeqFor, type History, LIVE_RECORDS_MIN, sweepBlobs } from './retention.ts'
import { fillJournal, readAll, sampleBlob, sampleDraft, sampleVersions } from './sample-records.test.kit.ts'
import { throwsCode } from './throws-code.test.kit.ts'

/** Returns the history of an empty journal for one test, and a function that reopens it. */
export type MakeHistory = (
  t: ExecutionContext,
) => Promise<{ readonly history: History; reopen(): Promise<History> }>

type Declare = (title: string, body: (t: ExecutionContext) => Promise<void>) => void

/** Exceeds the maximum value size of a log service. */
const LARGE_BYTES = 1_100_000

export const noPause = async (): Promise<void> => undefined

/** Appends one record that references these blobs. */
export async function appendWithBlobs(journal: Journal, ...blobs: readonly Blob[]): Promise<void> {
  const { seq } = await journal.head()
  await journal.append({ expectedSeq: seq, records: [sampleDraft(seq + 1)], blobs })
}

/** Appends a record and takes a checkpoint whose state references these blobs. Returns its sequence number. */
export async function checkpointWithBlobs(journal: Journal, ...blobs: readonly Blob[]): Promise<number> {
  const { seq } = await fillJournal(journal, 1)
  const state = encodeCanonical({ seq, named: blobs.map(({ digest }) => digest) })
  await journal.putCheckpoint({ seq, stateHash: digestOfBytes(state), state })
  return seq
}

/** Runs central's hourly retention pass and returns the anchor. A sample record's time equals its sequence number. */
export async function dropHistory(history: History, keepMs = 0): Promise<number> {
  const { anchorSeq } = await history.compact(await cutSeqFor(history, keepMs), noPause)
  if (anchorSeq > 0) await sweepBlobs(history, anchorSeq, noPause)
  return anchorSeq
}

/** Conformance suite for journals that can drop history. Call it from the adapter's test file. */
export function historyConformance(test: Declare, makeHistory: MakeHistory): void {
  truncationConformance(test, makeHistory)
  sweepConformance(test, makeHistory)
}

function truncationConformance(test: Declare, makeHistory: MakeHistory): void {
  test('truncates history at the newest checkpoint that respects the time and record retention', async t => {
    const { history, reopen } = await makeHistory(t)
    const { journal } = history
    const seqs: number[] = []
    for (const records of [100, 100, LIVE_RECORDS_MIN]) {
      await fillJournal(journal, records)
      seqs.push(await checkpointWithBlobs(journal))
    }
    const [first = 0, second = 0, headSeq = 0] = seqs
    const all = await readAll(journal)
    t.is((await history.compact(undefined, noPause)).anchorSeq, 0, 'nothing goes unless it is asked for')
    t.is(await dropHistory(history, headSeq - first + 1), 0)
    t.is(await dropHistory(history, headSeq - first), first)
    t.is(await dropHistory(history), second, 'the newest records always stay')
    await journal.close()

    const { journal: again } = await reopen()
    t.is((await again.getCheckpoint(second))?.seq, second)
    t.deepEqual(await readAll(again, second + 1), all.slice(second))
    for (const seq of [1, first + 1, second]) {
      const error = await t.throwsAsync(readAll(again, seq))
      t.like(error, { code: 'KONOR_JOURNAL_COMPACTED', details: { anchorSeq: second } })
    }
    await throwsCode(t, 'KONOR_JOURNAL_COMPACTED', again.getCheckpoint(second - 1))
    t.is((await fillJournal(again, 1)).seq, headSeq + 1)
  })

  test('the anchor checkpoint outlives any number of later checkpoints', async t => {
    const { history } = await makeHistory(t)
    const anchorSeq = await checkpointWithBlobs(history.journal)
    await fillJournal(history.journal, LIVE_RECORDS_MIN, 512)
    t.is(await dropHistory(history), anchorSeq)
    for (let count = 0; count < 24; count++) await checkpointWithBlobs(history.journal)
    t.is((await history.journal.getCheckpoint(anchorSeq))?.seq, anchorSeq)
  })
}

function sweepConformance(test: Declare, makeHistory: MakeHistory): void {
  test('removes blobs that neither the anchor state nor a later record references, even during appends', async t => {
    const { history } = await makeHistory(t)
    const { journal } = history
    const [dead, live, renamed, racing, young] = [
      sampleBlob(1),
      sampleBlob(2),
      sampleBlob(3),
      sampleBlob(4),
      sampleBlob(5),
    ]
    const largeLive = sampleBlob(6, LARGE_BYTES)
    // The two large blobs have a common prefix, so they share a part where blobs are stored in parts.
    const bytes = largeLive.bytes.slice(0, -1)
    const largeDead = { bytes, digest: digestOfBytes(bytes) }
    await appendWithBlobs(journal, dead, live, renamed, racing, largeLive, largeDead)
    const anchorSeq = await checkpointWithBlobs(journal, live, largeLive)
    await appendWithBlobs(journal, renamed, young)
    await fillJournal(journal, LIVE_RECORDS_MIN, 512)
    await history.compact(anchorSeq, noPause)
    const isLive = new (class extends Set<Digest> {
      named: Promise<void> | undefined
      /** An append references the blob again just as the sweep is about to remove it. */
      override has(digest: Digest): boolean {
        if (digest === racing.digest) this.named ??= appendWithBlobs(journal, racing)
        return super.has(digest)
      }
    })([live.digest, largeLive.digest])
    await history.collectBlobs(isLive, anchorSeq, noPause)
    await isLive.named
    for (const blob of [live, renamed, racing, young, largeLive])
      t.is(digestOfBytes((await journal.getBlob(blob.digest)) ?? new Uint8Array()), blob.digest)
    const gone = await Promise.all([dead, largeDead].map(({ digest }) => journal.getBlob(digest)))
    t.deepEqual(gone, [undefined, undefined])
    t.is((await sweepBlobs(history, anchorSeq, noPause)).removed, 0, 'a second sweep finds nothing')
  })

  test('retains the delta bases of blobs in the anchor state and of blobs after it', async t => {
    const { history, reopen } = await makeHistory(t)
    const { journal } = history
    const [idle, busy] = [sampleVersions('idle', 8), sampleVersions('busy', 8)]
    await appendWithBlobs(journal, ...idle, ...busy.slice(0, -1))
    const anchorSeq = await checkpointWithBlobs(journal, ...idle.slice(-1))
    await appendWithBlobs(journal, ...busy.slice(-1))
    await fillJournal(journal, LIVE_RECORDS_MIN, 512)
    t.is(await dropHistory(history), anchorSeq)
    await journal.close()
    const { journal: again } = await reopen()
    for (const { digest } of [...idle.slice(-1), ...busy.slice(-1)])
      t.is(digestOfBytes((await again.getBlob(digest)) ?? new Uint8Array()), digest)
  })
}
