import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import { isKonorError, KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Blob, Checkpoint, Journal, JournalHead, JournalRecord, RecordDraft } from './journal.ts'
import { anchorGone, compacted } from './retention.ts'

/** Records, and bytes of blobs, that are written at once. */
const RECORDS_AT_ONCE = 256
const BYTES_AT_ONCE = 16 * 1024 * 1024
/** Blobs whose names are compared at once. */
const BLOBS_AT_ONCE = 1_024

/** A journal that can take all that another one holds. */
export interface CopiedJournal extends Journal {
  /**
   * Marks the journal, which ends at `expectedSeq`, as an unfinished copy. The mark outlives a crash: until `endCopy`
   * centrals get `KONOR_JOURNAL_UNFINISHED_COPY`.
   */
  beginCopy(expectedSeq: number): Promise<void>
  endCopy(): Promise<void>
  /** The last record that was dropped; 0 when all history is there. */
  anchorSeq(): Promise<number>
  /** Begins an empty journal in the middle of a history: with a checkpoint as its anchor, and the record after it. */
  beginAtAnchor(checkpoint: Checkpoint, first: JournalRecord): Promise<void>
  /** What is appended from now on is of this timeline, which is later than the head's. */
  beginTimeline(timeline: number): Promise<void>
  /**
   * Spares those of the blobs that are there as if record `namedSeq` had named them, and answers the others. Left out:
   * all of them are written again.
   */
  keepBlobs?(digests: readonly Digest[], namedSeq: number): Promise<readonly Digest[]>
}

/** A journal that can say which blobs it holds. */
export interface CopySource {
  readonly journal: CopiedJournal
  blobDigests(): AsyncIterable<Digest> | Iterable<Digest>
  /** Whether a central goes on writing to it. Left out: nobody can. */
  isLed?(): Promise<boolean>
}

export interface CopyReport {
  /** Records that were written now; those that were there before are not written again. */
  readonly records: number
  readonly blobs: number
  readonly head: JournalHead
}

/**
 * Writes all of one journal into another, of any kind: the same records in the same order give the same hashes, so the
 * copy is whole when both ends are equal, and that is looked at. What is written to the first one meanwhile is left to
 * the next copy; nobody else may write to the other one. A copy that was interrupted goes on where it ended, and no
 * central leads on it until then. A journal that holds anything else is `KONOR_JOURNAL_TARGET_EXISTS`, and not touched.
 */
export async function copyJournal(from: CopySource, to: CopiedJournal): Promise<CopyReport> {
  const anchorSeq = await from.journal.anchorSeq()
  const wanted = await from.journal.head()
  const there = await to.head()
  await checkBeginning(from.journal, { anchorSeq, wanted, there })
  await to.beginCopy(there.seq)
  const copied = await copyContent(from, to, { anchorSeq, wanted, there }).catch((thrown: unknown) => {
    throw isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED') ? overtaken(thrown) : thrown
  })
  const head = await to.head()
  if (head.hash !== wanted.hash || head.timeline !== wanted.timeline) {
    const what = `the copy ends at ${head.timeline}-${head.seq} with hash ${head.hash}, which differs from the source journal`
    throw new KonorError('KONOR_JOURNAL_CORRUPT', what, { details: { seq: head.seq } })
  }
  // The copy is whole: from here on a central may start on it.
  await to.endCopy()
  return { ...copied, head }
}

/** What a central, or another copy, is told about the journal at `place`. */
export function unfinishedCopy(place: string): KonorError {
  const message = `the journal ${place} is an unfinished copy: \`konor journal copy\` is still running or was interrupted`
  return new KonorError('KONOR_JOURNAL_UNFINISHED_COPY', message)
}

/** Both journals as they were when the copy began. */
interface Ends {
  /** Of the source. */
  readonly anchorSeq: number
  readonly wanted: JournalHead
  readonly there: JournalHead
}

/** What is in the target must be the beginning of what is copied. */
async function checkBeginning(from: Journal, { anchorSeq, wanted, there }: Ends): Promise<void> {
  if (there.seq === 0 || there.hash === wanted.hash) return
  if (there.seq < anchorSeq)
    throw new KonorError(
      'KONOR_JOURNAL_TARGET_EXISTS',
      `the target ends at record ${there.seq}, but the source has since dropped all records up to ${anchorSeq}: use an empty target`,
    )
  for await (const { prevHash } of from.read(there.seq + 1, there.seq + 1))
    if (prevHash === there.hash) return
  throw new KonorError(
    'KONOR_JOURNAL_TARGET_EXISTS',
    `the target contains ${there.seq} records from a different journal: use an empty target`,
  )
}

/** Blobs come first: wherever it is interrupted, the records that are there have all that they name. */
async function copyContent(
  from: CopySource,
  to: CopiedJournal,
  ends: Ends,
): Promise<Omit<CopyReport, 'head'>> {
  const { anchorSeq, wanted, there } = ends
  const blobs = await copyBlobs(from, to, ends)
  const isAnchored = there.seq < anchorSeq
  if (isAnchored) await copyAnchor(from.journal, to, anchorSeq)
  await copyRecords(from.journal, to, isAnchored ? anchorSeq + 1 : there.seq, wanted.seq)
  const checkpoint = await from.journal.getCheckpoint(wanted.seq)
  if (checkpoint !== undefined) await to.putCheckpoint(checkpoint)
  // One that a restore has begun has no record yet.
  if ((await to.head()).timeline < wanted.timeline) await to.beginTimeline(wanted.timeline)
  return { records: wanted.seq - Math.max(there.seq, anchorSeq), blobs }
}

async function copyAnchor(from: Journal, to: CopiedJournal, anchorSeq: number): Promise<void> {
  const checkpoint = await from.getCheckpoint(anchorSeq)
  if (checkpoint?.seq !== anchorSeq) throw anchorGone(anchorSeq)
  for await (const first of from.read(anchorSeq + 1, anchorSeq + 1)) await to.beginAtAnchor(checkpoint, first)
}

function overtaken(cause: KonorError): KonorError {
  const message = 'central dropped old history during the copy, so the copy is incomplete'
  return new KonorError('KONOR_JOURNAL_COMPACTED', message, { cause, help: 'Run the same command again.' })
}

async function copyRecords(from: Journal, to: Journal, afterSeq: number, toSeq: number): Promise<void> {
  let expectedSeq = afterSeq
  let some: RecordDraft[] = []
  let sizeBytes = 0
  const write = async (): Promise<void> => {
    if (some.length === 0) return
    expectedSeq = (await to.append({ expectedSeq, records: some, blobs: [] })).seq
    some = []
    sizeBytes = 0
  }
  for await (const record of from.read(afterSeq + 1, toSeq)) {
    some.push(draftOf(record))
    sizeBytes += record.payload.length + record.outputs.length
    if (some.length === RECORDS_AT_ONCE || sizeBytes > BYTES_AT_ONCE) await write()
  }
  await write()
}

/** Which record names which blob is not known here: all are spared until the whole copied history is dropped. */
async function copyBlobs(
  { journal, blobDigests }: CopySource,
  to: CopiedJournal,
  { wanted, there }: Ends,
): Promise<number> {
  const keep = async (digests: readonly Digest[]): Promise<readonly Digest[]> =>
    (await to.keepBlobs?.(digests, wanted.seq + 1)) ?? digests
  let count = 0
  let some: Blob[] = []
  let sizeBytes = 0
  const write = async (): Promise<void> => {
    if (some.length === 0) return
    await to.append({ expectedSeq: there.seq, records: [], blobs: some })
    await keep(some.map(({ digest }) => digest))
    count += some.length
    some = []
    sizeBytes = 0
  }
  for await (const digest of missingOf(blobDigests(), keep)) {
    const bytes = await journal.getBlob(digest)
    if (bytes === undefined) throw await whyGone(journal, digest)
    some.push({ digest, bytes })
    sizeBytes += bytes.length
    if (sizeBytes > BYTES_AT_ONCE) await write()
  }
  await write()
  return count
}

/** Blobs are removed only from a journal that drops history. */
async function whyGone(journal: CopiedJournal, digest: Digest): Promise<KonorError> {
  const anchorSeq = await journal.anchorSeq()
  if (anchorSeq > 0) return compacted(anchorSeq)
  return new KonorError('KONOR_JOURNAL_CORRUPT', `blob ${digest} is missing`, { details: { digest } })
}

async function* missingOf(
  all: ReturnType<CopySource['blobDigests']>,
  keep: (digests: readonly Digest[]) => Promise<readonly Digest[]>,
): AsyncGenerator<Digest> {
  let some: Digest[] = []
  for await (const digest of all) {
    some.push(digest)
    if (some.length < BLOBS_AT_ONCE) continue
    yield* await keep(some)
    some = []
  }
  if (some.length > 0) yield* await keep(some)
}

function draftOf({ id, timeline, epoch, timeMs, wallMs, payload, outputs }: JournalRecord): RecordDraft {
  return { id, timeline, epoch, timeMs, wallMs, payload, outputs }
}
