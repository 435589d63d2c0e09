import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { corruptJournal } from './journal-errors.ts'
import type { Checkpoint, Journal, JournalHead, JournalRecord, RecordDraft } from './journal.ts'
import { anchorMissing } from './retention.ts'
import type { CheckOptions } from './blob-references.ts'
import { type BlobSource, type BlobTarget, copyBlobs } from './copy-blobs.ts'
import { recordStreamBytes, type StreamSize } from './stream/stream-size.ts'

/** Batch limits, in records and in bytes. */
const BATCH_RECORDS_MAX = 256
const BATCH_BYTES_MAX = 16 * 1024 * 1024

/** A journal that can be the target of a copy. */
export interface CopyableJournal extends BlobTarget {
  /**
   * Marks the journal, which must end at `expectedSeq`, as an unfinished copy. The mark survives a crash. Centrals get
   * `KONOR_JOURNAL_UNFINISHED_COPY` until `endCopy`.
   */
  beginCopy(expectedSeq: number): Promise<void>
  endCopy(isOutdated?: boolean): Promise<void>
  /** Returns the sequence number of the last dropped record, or 0 if the history is complete. */
  anchorSeq(): Promise<number>
  /** Initializes an empty journal in mid-history, from an anchor checkpoint and the record after it. */
  beginAtAnchor(checkpoint: Checkpoint, first: JournalRecord): Promise<void>
  /** Starts a timeline for all further appends. It must be later than the head's. */
  beginTimeline(timeline: number): Promise<void>
}

export interface CopySource extends BlobSource {
  readonly journal: CopyableJournal
  /** Whether a leader is still writing to the journal. Omitted if none can. */
  hasLeader?(): Promise<boolean>
  /** Central has moved to NATS, so this journal lacks all later changes. */
  readonly isOutdated?: boolean
  /** Lists the estimated sizes of the blobs on a log service. */
  streamSizes?(): AsyncIterable<number>
  /** As a target, throws `KONOR_JOURNAL_FULL` if a copy does not fit. Returns a warning if that is unknown. */
  readonly checkSpace?: (size: StreamSize) => Promise<string | undefined>
}

export interface CopyOptions extends CheckOptions {
  /** Runs before the first write. It throws to refuse the copy. */
  readonly checkSize?: ((size: StreamSize) => Promise<void>) | undefined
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
export async function copyJournal(
  from: CopySource,
  to: CopyableJournal,
  options: CopyOptions = {},
): Promise<CopyReport> {
  const anchorSeq = await from.journal.anchorSeq()
  const wanted = await from.journal.head()
  const targetHead = await to.head()
  await checkTargetIsPrefix(from.journal, { anchorSeq, wanted, targetHead })
  const explain = async (thrown: unknown): Promise<never> => {
    throw await explainLoss(thrown, from.journal, anchorSeq)
  }
  await options.checkSize?.(
    await measureCopy(from, { anchorSeq, wanted, targetHead }, options).catch(explain),
  )
  await to.beginCopy(targetHead.seq)
  const copied = await copyContent(from, to, { anchorSeq, wanted, targetHead }, options).catch(explain)
  const head = await to.head()
  if (head.hash !== wanted.hash || head.timeline !== wanted.timeline) {
    const what = `the copy ends at ${head.timeline}-${head.seq} with hash ${head.hash}, which differs from the source journal`
    throw corruptJournal(what, { seq: head.seq })
  }
  // The copy is complete, so a central may now start on it.
  await to.endCopy(from.isOutdated)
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

async function measureCopy(
  from: CopySource,
  { anchorSeq, wanted, targetHead }: CopyBounds,
  { onProgress }: CheckOptions,
): Promise<StreamSize> {
  const { journal } = from
  const newest = await journal.getCheckpoint(wanted.seq)
  const anchor =
    anchorSeq === 0 || anchorSeq === newest?.seq ? undefined : await journal.getCheckpoint(anchorSeq)
  const size = { recordBytes: 0, valueBytes: (newest?.state.length ?? 0) + (anchor?.state.length ?? 0) }
  let count = 0
  for await (const bytes of from.streamSizes?.() ?? []) {
    size.valueBytes += bytes
    onProgress?.('items measured', ++count)
  }
  for await (const record of journal.read(Math.max(anchorSeq, targetHead.seq) + 1, wanted.seq)) {
    size.recordBytes += recordStreamBytes(record)
    onProgress?.('items measured', ++count)
  }
  return size
}

/** Copies blobs first, so that after an interruption every copied record has the blobs that it references. */
async function copyContent(
  from: CopySource,
  to: CopyableJournal,
  ends: CopyBounds,
  options: CheckOptions,
): Promise<Omit<CopyReport, 'head'>> {
  const { anchorSeq, wanted, targetHead } = ends
  const range = { fromSeq: Math.max(anchorSeq, targetHead.seq), toSeq: wanted.seq }
  const blobs = await copyBlobs(from, to, range, options)
  const isAnchored = targetHead.seq < anchorSeq
  if (isAnchored) await copyAnchor(from.journal, to, anchorSeq)
  await copyRecords(from.journal, to, isAnchored ? anchorSeq + 1 : targetHead.seq, wanted.seq, options)
  const checkpoint = await from.journal.getCheckpoint(wanted.seq)
  if (checkpoint !== undefined) await to.putCheckpoint(checkpoint)
  // A timeline that a restore has just started has no record yet.
  if ((await to.head()).timeline < wanted.timeline) await to.beginTimeline(wanted.timeline)
  return { records: wanted.seq - range.fromSeq, blobs }
}

async function copyAnchor(from: Journal, to: CopyableJournal, anchorSeq: number): Promise<void> {
  const checkpoint = await from.getCheckpoint(anchorSeq)
  if (checkpoint?.seq !== anchorSeq) throw anchorMissing(anchorSeq)
  for await (const first of from.read(anchorSeq + 1, anchorSeq + 1)) await to.beginAtAnchor(checkpoint, first)
}

/** Retention explains missing data only if the anchor has moved. */
async function explainLoss(cause: unknown, from: CopyableJournal, anchorSeq: number): Promise<unknown> {
  const isCompacted = isKonorError(cause, 'KONOR_JOURNAL_COMPACTED')
  if (!isCompacted && !isKonorError(cause, 'KONOR_JOURNAL_CORRUPT')) return cause
  if ((await from.anchorSeq()) === anchorSeq)
    return isCompacted
      ? corruptJournal('the source lacks its first records, and a checkpoint that replaces them', {}, cause)
      : cause
  const message = 'central dropped old history during the copy, so the copy is incomplete'
  return new KonorError('KONOR_JOURNAL_COMPACTED', message, { cause, help: 'Run the same command again.' })
}

async function copyRecords(
  from: Journal,
  to: Journal,
  afterSeq: number,
  toSeq: number,
  { onProgress }: CheckOptions,
): Promise<void> {
  let expectedSeq = afterSeq
  let batch: RecordDraft[] = []
  let sizeBytes = 0
  const write = async (): Promise<void> => {
    if (batch.length === 0) return
    expectedSeq = (await to.append({ expectedSeq, records: batch, blobs: [] })).seq
    onProgress?.('records copied', expectedSeq - afterSeq)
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

function draftOf({ id, timeline, epoch, timeMs, wallMs, payload, outputs }: JournalRecord): RecordDraft {
  return { id, timeline, epoch, timeMs, wallMs, payload, outputs }
}
