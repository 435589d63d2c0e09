import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { isDigest } from '../../actors/domain/canonical/digest.ts'
import type { JournalHead, JournalRecord } from './journal.ts'

/** Converts records to the rows of archive files and stream messages, omitting the fields that the chain implies. */
export function rowsOf(records: readonly JournalRecord[]): CborValue {
  return records.map(({ id, timeline, epoch, timeMs, wallMs, payload, outputs, hash }) => {
    return [id, timeline, epoch, timeMs, wallMs, payload, outputs, hash]
  })
}

/** Reads the record that follows `end`, or returns undefined if the row is malformed. Does not verify its hash. */
export function recordInRow(
  row: CborValue,
  end: Pick<JournalHead, 'seq' | 'hash'>,
): JournalRecord | undefined {
  const [id, timeline, epoch, timeMs, wallMs, payload, outputs, hash] = arrayOf(row)
  if (typeof id !== 'string' || typeof hash !== 'string' || !isDigest(hash)) return undefined
  if (typeof timeline !== 'number' || typeof epoch !== 'number') return undefined
  if (typeof timeMs !== 'number' || typeof wallMs !== 'number') return undefined
  if (!(payload instanceof Uint8Array) || !(outputs instanceof Uint8Array)) return undefined
  return { seq: end.seq + 1, id, timeline, epoch, timeMs, wallMs, payload, outputs, prevHash: end.hash, hash }
}

/** Returns the items of an array, and none for any other value. */
export function arrayOf(value: CborValue | undefined): readonly CborValue[] {
  return Array.isArray(value) ? (value as readonly CborValue[]) : []
}
