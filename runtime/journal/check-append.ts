import { digestOfBytes, isDigest } from '../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import {
  APPEND_BYTES_MAX,
  APPEND_RECORDS_MAX,
  type AppendRequest,
  type Blob,
  BLOB_BYTES_MAX,
  type Checkpoint,
  CHECKPOINT_BYTES_MAX,
  type JournalHead,
  RECORD_BYTES_MAX,
  RECORD_ID_CHARS_MAX,
  type RecordDraft,
} from './journal.ts'

/**
 * Validates an append for every adapter. Throws `KONOR_JOURNAL_TOO_LARGE` if it exceeds a limit,
 * `KONOR_JOURNAL_INVALID` if it is malformed, and `KONOR_JOURNAL_CONFLICT` if it does not follow `head`. The adapter's
 * index checks that record IDs are new.
 */
export function checkAppend(head: JournalHead, request: AppendRequest): void {
  checkSizes(request)
  for (const blob of request.blobs) checkBlob(blob)
  checkExpected(head, request)
  let { epoch, timeline, timeMs } = head
  const ids = new Set<string>()
  for (const draft of request.records) {
    checkShape(draft)
    if (draft.epoch < epoch) throw conflict(`epoch ${draft.epoch} is fenced by epoch ${epoch}`, head)
    if (draft.timeline < timeline) {
      throw conflict(`timeline ${draft.timeline} was superseded by timeline ${timeline}`, head)
    }
    if (draft.timeMs < timeMs)
      throw invalid(`record ${draft.id} has an earlier journal time than the previous record`)
    if (ids.has(draft.id)) throw conflict(`record id ${draft.id} occurs twice in the append`, head)
    ids.add(draft.id)
    ;({ epoch, timeline, timeMs } = draft)
  }
}

/** Creates the error for an append that does not follow the head. The details contain the current head. */
export function conflict(what: string, head: JournalHead, cause?: unknown): KonorError {
  return new KonorError('KONOR_JOURNAL_CONFLICT', `${what}; catch up to the head and retry`, {
    cause,
    details: { seq: head.seq, timeline: head.timeline, epoch: head.epoch },
  })
}

function checkExpected(head: JournalHead, request: AppendRequest): void {
  if (request.expectedSeq === head.seq) return
  throw conflict(`the journal is at sequence ${head.seq}, not ${request.expectedSeq}`, head)
}

function checkSizes(request: AppendRequest): void {
  const { records, blobs } = request
  if (records.length > APPEND_RECORDS_MAX) {
    throw tooLarge(`an append of ${records.length} records exceeds the limit of ${APPEND_RECORDS_MAX}`)
  }
  let sizeBytes = 0
  for (const { id, payload, outputs } of records) {
    sizeBytes += payload.length + outputs.length
    if (payload.length > RECORD_BYTES_MAX || outputs.length > RECORD_BYTES_MAX) {
      throw tooLarge(`record ${id} exceeds ${RECORD_BYTES_MAX} bytes: store large values as blobs`)
    }
  }
  for (const { digest, bytes } of blobs) {
    sizeBytes += bytes.length
    if (bytes.length > BLOB_BYTES_MAX) throw tooLarge(`blob ${digest} exceeds ${BLOB_BYTES_MAX} bytes`)
  }
  if (sizeBytes > APPEND_BYTES_MAX)
    throw tooLarge(`an append of ${sizeBytes} bytes exceeds the limit of ${APPEND_BYTES_MAX}`)
}

function checkShape({ id, timeline, epoch, timeMs, wallMs }: RecordDraft): void {
  if (id.length === 0 || id.length > RECORD_ID_CHARS_MAX || !id.isWellFormed() || id.includes('\0')) {
    throw invalid(
      `record id ${JSON.stringify(id.slice(0, RECORD_ID_CHARS_MAX))} is not 1 to ${RECORD_ID_CHARS_MAX} characters of text`,
    )
  }
  if (!Number.isSafeInteger(timeline) || timeline < 1)
    throw invalid(`record ${id} has an invalid timeline: ${timeline}`)
  if (!Number.isSafeInteger(epoch) || epoch < 0) throw invalid(`record ${id} has an invalid epoch: ${epoch}`)
  if (!isTime(timeMs) || !isTime(wallMs)) throw invalid(`record ${id} has an invalid time`)
}

/** Times above 2^53 have no exact representation, and -0 has no canonical one. */
function isTime(timeMs: number): boolean {
  return timeMs >= 0 && timeMs <= Number.MAX_SAFE_INTEGER && !Object.is(timeMs, -0)
}

function checkBlob({ digest, bytes }: Blob): void {
  // Otherwise a digest mismatch would surface only on a read, long after the writer has exited.
  if (digestOfBytes(bytes) !== digest)
    throw invalid(`a blob of ${bytes.length} bytes does not match its digest ${digest}`)
}

function tooLarge(what: string): KonorError {
  return new KonorError('KONOR_JOURNAL_TOO_LARGE', what)
}

/** Creates the error for a request that is invalid in any journal state. */
export function invalid(what: string): KonorError {
  return new KonorError('KONOR_JOURNAL_INVALID', what)
}

/** Rejects a checkpoint that is too large, has no digest, or is for a sequence number that was never written. */
export function checkCheckpoint(head: JournalHead, checkpoint: Checkpoint): void {
  const { seq, stateHash, state } = checkpoint
  if (!Number.isSafeInteger(seq) || seq < 1 || seq > head.seq) {
    throw invalid(`cannot checkpoint sequence ${seq}: the journal has records 1 to ${head.seq}`)
  }
  if (!isDigest(stateHash)) throw invalid(`the checkpoint's state hash is not a digest: ${String(stateHash)}`)
  if (state.length > CHECKPOINT_BYTES_MAX) {
    throw new KonorError(
      'KONOR_JOURNAL_TOO_LARGE',
      `a checkpoint of ${state.length} bytes exceeds the limit of ${CHECKPOINT_BYTES_MAX}`,
    )
  }
}
