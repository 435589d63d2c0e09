import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { corruptJournal } from './journal-errors.ts'
import type { Blob, Checkpoint, Journal, JournalHead, JournalRecord, RecordDraft } from './journal.ts'
import { anchorMissing, compacted } from './retention.ts'

/** Batch limits, in records and in bytes. */
const BATCH_RECORDS_MAX = 256
const BATCH_BYTES_MAX = 16 * 1024 * 1024
/** Number of blob digests compared per batch. */
const BATCH_DIGESTS_MAX = 1_024

/** A journal that can be the target of a copy. */
export interface CopyableJournal extends Journal {
  /**
   * Marks the journal, which must end at `expectedSeq`, as an unfinished copy. The mark survives a crash. Centrals get
   * `KONOR_JOURNAL_UNFINISHED_COPY` until `endCopy`.
   */
  beginCopy(expectedSeq: number): Promise<void>
  endCopy(): Promise<void>
  /** Returns the sequence number of the last dropped record, or 0 if the history is complete. */
  anchorSeq(): Promise<number>
  /** Initializes an empty journal in mid-history, from an anchor checkpoint and the record after it. */
  beginAtAnchor(checkpoint: Checkpoint, first: JournalRecord): Promise<void>
  /** Starts a timeline for all further appends. It must be later than the head's. */
  beginTimeline(timeline: number): Promise<void>
  /**
   * Protects existing blobs from collection as if record `namedSeq` referenced them, and returns the missing digests.
   * Without this method, all blobs are rewritten.
   */
  keepBlobs?(digests: readonly Digest[], namedSeq: number): Promise<readonly Digest[]>
}

/** A journal that can list its blobs. */
export interface CopySource {
  readonly journal: CopyableJournal
  blobDigests(): AsyncIterable<Digest> | Iterable<Digest>
  /** Whether a listed blob without content is a remnant of garbage collection, which no retained record needs. */
  isCollected?(digest: Digest): Promise<boolean>
  /** Whether a leader is still writing to the journal. Omitted if none can. */
  hasLeader?(): Promise<boolean>
}

export interface CopyReport {
  /** Records written by this run, excluding those already in the target. */
  readonly records: number
  readonly blobs: number
  readonly head: JournalHead
}

/**
 * Copies one journal into another of any kind. The same records in the same order produce the same hashes, so equal
 * heads verify the copy. Records appended to the source meanwhile are left for the next copy. The target must have no
 * other writer. An interrupted copy resumes where it stopped, and no central can lead on the target until it
 * completes. Throws `KONOR_JOURNAL_TARGET_EXISTS`, without changing the target, if the target holds another history.
 */
export async function copyJournal(from: CopySource, to: CopyableJournal): Promise<CopyReport> {
  const anchorSeq = await from.journal.anchorSeq()
  const wanted = await from.journal.head()
  const targetHead = await to.head()
  await checkTargetIsPrefix(from.journal, { anchorSeq, wanted, targetHead })
  await to.beginCopy(targetHead.seq)
  const copied = await copyContent(from, to, { anchorSeq, wanted, targetHead }).catch((thrown: unknown) => {
    throw isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED') ? compactedDuringCopy(thrown) : thrown
  })
  const head = await to.head()
  if (head.hash !== wanted.hash || head.timeline !== wanted.timeline) {
    const what = `the copy ends at ${head.timeline}-${head.seq} with hash ${head.hash}, which differs from the source journal`
    throw corruptJournal(what, { seq: head.seq })
  }
  // The copy is complete, so a central may now start on it.
  await to.endCopy()
  return { ...copied, head }
}

/** Creates the error that a central or another copy gets for the unfinished copy at `place`. */
export function unfinishedCopy(place: string): KonorError {
  const message = `the journal ${place} is an unfinished copy: \`konor journal copy\` is still running or was interrupted`
  return new KonorError('KONOR_JOURNAL_UNFINISHED_COPY', message)
}

/** The state of both journals at the start of the copy. */
interface CopyBounds {
  /** The source's anchor. */
  readonly anchorSeq: number
  readonly wanted: JournalHead
  readonly targetHead: JournalHead
}

/** Checks that the target is a prefix of the source. */
async function checkTargetIsPrefix(
  from: Journal,
  { anchorSeq, wanted, targetHead }: CopyBounds,
): Promise<void> {
  if (targetHead.seq === 0 || targetHead.hash === wanted.hash) return
  if (targetHead.seq < anchorSeq)
    throw new KonorError(
      'KONOR_JOURNAL_TARGET_EXISTS',
      `the target ends at record ${targetHead.seq}, but the source has since dropped all records up to ${anchorSeq}: use an empty target`,
    )
  for await (const { prevHash } of from.read(targetHead.seq + 1, targetHead.seq + 1))
    if (prevHash === targetHead.hash) return
  throw new KonorError(
    'KONOR_JOURNAL_TARGET_EXISTS',
    `the target contains ${targetHead.seq} records from a different journal: use an empty target`,
  )
}

/** Copies blobs first, so that after an interruption every copied record has the blobs that it references. */
async function copyContent(
  from: CopySource,
  to: CopyableJournal,
  ends: CopyBounds,
): Promise<Omit<CopyReport, 'head'>> {
  const { anchorSeq, wanted, targetHead } = ends
  const blobs = await copyBlobs(from, to, ends)
  const isAnchored = targetHead.seq < anchorSeq
  if (isAnchored) await copyAnchor(from.journal, to, anchorSeq)
  await copyRecords(from.journal, to, isAnchored ? anchorSeq + 1 : targetHead.seq, wanted.seq)
  const checkpoint = await from.journal.getCheckpoint(wanted.seq)
  if (checkpoint !== undefined) await to.putCheckpoint(checkpoint)
  // A timeline that a restore has just started has no record yet.
  if ((await to.head()).timeline < wanted.timeline) await to.beginTimeline(wanted.timeline)
  return { records: wanted.seq - Math.max(targetHead.seq, anchorSeq), blobs }
}

async function copyAnchor(from: Journal, to: CopyableJournal, anchorSeq: number): Promise<void> {
  const checkpoint = await from.getCheckpoint(anchorSeq)
  if (checkpoint?.seq !== anchorSeq) throw anchorMissing(anchorSeq)
  for await (const first of from.read(anchorSeq + 1, anchorSeq + 1)) await to.beginAtAnchor(checkpoint, first)
}

function compactedDuringCopy(cause: KonorError): KonorError {
  const message = 'central dropped old history during the copy, so the copy is incomplete'
  return new KonorError('KONOR_JOURNAL_COMPACTED', message, { cause, help: 'Run the same command again.' })
}

async function copyRecords(from: Journal, to: Journal, afterSeq: number, toSeq: number): Promise<void> {
  let expectedSeq = afterSeq
  let batch: RecordDraft[] = []
  let sizeBytes = 0
  const write = async (): Promise<void> => {
    if (batch.length === 0) return
    expectedSeq = (await to.append({ expectedSeq, records: batch, blobs: [] })).seq
    batch = []
    sizeBytes = 0
  }
  for await (const record of from.read(afterSeq + 1, toSeq)) {
    batch.push(draftOf(record))
    sizeBytes += record.payload.length + record.outputs.length
    if (batch.length === BATCH_RECORDS_MAX || sizeBytes > BATCH_BYTES_MAX) await write()
  }
  await write()
}

/** Record-to-blob references are unknown here, so all blobs are retained until the whole copied history is dropped. */
async function copyBlobs(
  { journal, blobDigests, isCollected }: CopySource,
  to: CopyableJournal,
  { wanted, targetHead }: CopyBounds,
): Promise<number> {
  const keep = async (digests: readonly Digest[]): Promise<readonly Digest[]> =>
    (await to.keepBlobs?.(digests, wanted.seq + 1)) ?? digests
  let count = 0
  let batch: Blob[] = []
  let sizeBytes = 0
  const write = async (): Promise<void> => {
    if (batch.length === 0) return
    await to.append({ expectedSeq: targetHead.seq, records: [], blobs: batch })
    await keep(batch.map(({ digest }) => digest))
    count += batch.length
    batch = []
    sizeBytes = 0
  }
  for await (const digest of missingOf(blobDigests(), keep)) {
    const bytes = await journal.getBlob(digest)
    if (bytes === undefined && (await isCollected?.(digest)) === true) continue
    if (bytes === undefined) throw await missingBlobError(journal, digest)
    batch.push({ digest, bytes })
    sizeBytes += bytes.length
    if (sizeBytes > BATCH_BYTES_MAX) await write()
  }
  await write()
  return count
}

/** Only a journal that drops history removes blobs. Otherwise a missing blob means corruption. */
async function missingBlobError(journal: CopyableJournal, digest: Digest): Promise<KonorError> {
  const anchorSeq = await journal.anchorSeq()
  if (anchorSeq > 0) return compacted(anchorSeq)
  return corruptJournal(`blob ${digest} is missing`, { digest })
}

async function* missingOf(
  all: ReturnType<CopySource['blobDigests']>,
  keep: (digests: readonly Digest[]) => Promise<readonly Digest[]>,
): AsyncGenerator<Digest> {
  let batch: Digest[] = []
  for await (const digest of all) {
    batch.push(digest)
    if (batch.length < BATCH_DIGESTS_MAX) continue
    yield* await keep(batch)
    batch = []
  }
  if (batch.length > 0) yield* await keep(batch)
}

function draftOf({ id, timeline, epoch, timeMs, wallMs, payload, outputs }: JournalRecord): RecordDraft {
  return { id, timeline, epoch, timeMs, wallMs, payload, outputs }
}
