import type { ExecutionContext } from 'ava'
import { type Digest, digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import type { Blob, Journal } from './journal.ts'
import { cutSeqFor, type History, LIVE_RECORDS_MIN, sweepBlobs } from './retention.ts'
import { fillJournal, readAll, sampleBlob, sampleDraft } from './sample-records.test.kit.ts'
import { throwsCode } from './throws-code.test.kit.ts'

/** Gives one test the history of an empty journal, and of the same one after it was closed. */
export type MakeHistory = (
  t: ExecutionContext,
) => Promise<{ readonly history: History; reopen(): Promise<History> }>

type Declare = (title: string, body: (t: ExecutionContext) => Promise<void>) => void

/** Larger than one value of a log service. */
const LARGE_BYTES = 1_100_000

export const atOnce = async (): Promise<void> => undefined

/** Appends one record that names these blobs. */
export async function appendNaming(journal: Journal, ...blobs: readonly Blob[]): Promise<void> {
  const { seq } = await journal.head()
  await journal.append({ expectedSeq: seq, records: [sampleDraft(seq + 1)], blobs })
}

/** Appends a record, and takes a checkpoint there whose state names these blobs. Answers its sequence. */
export async function checkpointNaming(journal: Journal, ...blobs: readonly Blob[]): Promise<number> {
  const { seq } = await fillJournal(journal, 1)
  const state = encodeCanonical({ seq, named: blobs.map(({ digest }) => digest) })
  await journal.putCheckpoint({ seq, stateHash: digestOfBytes(state), state })
  return seq
}

/** What a central does once an hour. The time of a sample record is its sequence. Answers the anchor. */
export async function dropHistory(history: History, keepMs = 0): Promise<number> {
  const { anchorSeq } = await history.compact(await cutSeqFor(history, keepMs), atOnce)
  if (anchorSeq > 0) await sweepBlobs(history, anchorSeq, atOnce)
  return anchorSeq
}

/** What every journal that can drop its history must do, as tests. Run it from the adapter's own test file. */
export function historyConformance(test: Declare, makeHistory: MakeHistory): void {
  cutConformance(test, makeHistory)
  sweepConformance(test, makeHistory)
}

function cutConformance(test: Declare, makeHistory: MakeHistory): void {
  test('history is cut at the newest checkpoint that leaves the time and the records that are kept', async t => {
    const { history, reopen } = await makeHistory(t)
    const { journal } = history
    const seqs: number[] = []
    for (const records of [100, 100, LIVE_RECORDS_MIN]) {
      await fillJournal(journal, records)
      seqs.push(await checkpointNaming(journal))
    }
    const [first = 0, second = 0, headSeq = 0] = seqs
    const all = await readAll(journal)
    t.is((await history.compact(undefined, atOnce)).anchorSeq, 0, 'nothing goes unless it is asked for')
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

  test('the checkpoint at the anchor outlives any number of later ones', async t => {
    const { history } = await makeHistory(t)
    const anchorSeq = await checkpointNaming(history.journal)
    await fillJournal(history.journal, LIVE_RECORDS_MIN, 512)
    t.is(await dropHistory(history), anchorSeq)
    for (let count = 0; count < 24; count++) await checkpointNaming(history.journal)
    t.is((await history.journal.getCheckpoint(anchorSeq))?.seq, anchorSeq)
  })
}

function sweepConformance(test: Declare, makeHistory: MakeHistory): void {
  test('blobs go that neither the state at the anchor nor a later record names, also while appends go on', async t => {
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
    // The two large ones begin alike: where blobs are stored in parts, they share one.
    const bytes = largeLive.bytes.slice(0, -1)
    const largeDead = { bytes, digest: digestOfBytes(bytes) }
    await appendNaming(journal, dead, live, renamed, racing, largeLive, largeDead)
    const anchorSeq = await checkpointNaming(journal, live, largeLive)
    await appendNaming(journal, renamed, young)
    await fillJournal(journal, LIVE_RECORDS_MIN, 512)
    await history.compact(anchorSeq, atOnce)
    const isLive = new (class extends Set<Digest> {
      named: Promise<void> | undefined
      /** The sweep has seen the blob and is about to remove it: an append names it again just then. */
      override has(digest: Digest): boolean {
        if (digest === racing.digest) this.named ??= appendNaming(journal, racing)
        return super.has(digest)
      }
    })([live.digest, largeLive.digest])
    await history.collectBlobs(isLive, anchorSeq, atOnce)
    await isLive.named
    for (const blob of [live, renamed, racing, young, largeLive])
      t.is(digestOfBytes((await journal.getBlob(blob.digest)) ?? new Uint8Array()), blob.digest)
    const gone = await Promise.all([dead, largeDead].map(({ digest }) => journal.getBlob(digest)))
    t.deepEqual(gone, [undefined, undefined])
    t.is((await sweepBlobs(history, anchorSeq, atOnce)).removed, 0, 'a second sweep finds nothing')
  })
}
