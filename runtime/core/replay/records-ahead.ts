import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import type { Journal, JournalRecord } from '../../journal/journal.ts'
import { decodeOutputs } from '../kernel/record-codec.ts'

/** Maximum distance, in records, between a state and the record that contains its hash. */
export const READ_AHEAD_RECORDS = 1_024
/** Maximum size of buffered records. One large record may exceed it. */
const READ_AHEAD_BYTES = 16 * 1024 * 1024

/** A record, and the state hash after it if a later record contains one. */
export interface RecordAhead {
  readonly record: JournalRecord
  readonly stateHash: Digest | undefined
}

/**
 * Yields the records `fromSeq` to `toSeq` in order, reading ahead of the fold. A checkpoint's record follows the state
 * that it attests, so the replay must know in advance which states to hash. Ignores corruption after `toSeq`. For
 * earlier corruption, yields all intact records and then throws as `Journal.read` does.
 */
export async function* recordsAhead(
  journal: Pick<Journal, 'read'>,
  fromSeq: number,
  toSeq: number,
): AsyncGenerator<RecordAhead> {
  const waiting: JournalRecord[] = []
  const hashes = new Map<number, Digest>()
  let waitingBytes = 0
  let lastSeq = fromSeq - 1
  let damage: unknown
  const takeFirst = (): RecordAhead | undefined => {
    const record = waiting.shift()
    if (record === undefined) return undefined
    waitingBytes -= sizeBytes(record)
    const stateHash = hashes.get(record.seq)
    hashes.delete(record.seq)
    return { record, stateHash }
  }
  try {
    for await (const record of journal.read(fromSeq, toSeq + READ_AHEAD_RECORDS)) {
      lastSeq = record.seq
      for (const { seq, stateHash } of recordedHashes(record)) if (seq >= fromSeq) hashes.set(seq, stateHash)
      if (record.seq <= toSeq) {
        waiting.push(record)
        waitingBytes += sizeBytes(record)
      } else if (waiting.length === 0) return
      const isFull = waiting.length > READ_AHEAD_RECORDS || waitingBytes > READ_AHEAD_BYTES
      const first = isFull ? takeFirst() : undefined
      if (first !== undefined) yield first
    }
  } catch (thrown) {
    damage = thrown
  }
  for (let first = takeFirst(); first !== undefined; first = takeFirst()) yield first
  if (damage !== undefined && lastSeq < toSeq) throw damage
}

function sizeBytes({ payload, outputs }: JournalRecord): number {
  return payload.length + outputs.length
}

/** The event that records the state hash at an earlier sequence number. */
const CHECKPOINT_EVENT = 'journal.checkpoint'
const MARK = Buffer.from(CHECKPOINT_EVENT)

/** A state hash that the hash chain attests. */
export interface RecordedHash {
  readonly seq: number
  readonly stateHash: Digest
}

/** Returns the state hashes in a record: usually none, and at most a few. */
export function recordedHashes({ outputs }: Pick<JournalRecord, 'outputs'>): readonly RecordedHash[] {
  // Few records contain one, and searching the bytes is much cheaper than decoding them.
  if (!Buffer.from(outputs.buffer, outputs.byteOffset, outputs.byteLength).includes(MARK)) return []
  return decodeOutputs(outputs).flatMap(({ type, data }) =>
    type === CHECKPOINT_EVENT ? [{ seq: Number(data['seq']), stateHash: data['stateHash'] as Digest }] : [],
  )
}
