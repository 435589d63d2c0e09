import { type Digest, digestOf, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { damagedJournal } from './journal-errors.ts'
import type { JournalRecord, RecordDraft, JournalHead } from './journal.ts'

/** The `prevHash` of the first record. */
export const GENESIS_HASH = '0'.repeat(64) as Digest

/** The current end of a chain, with everything needed to verify or create the next link. */
export type ChainEnd = JournalHead

/** The end of an empty chain. Timelines start at 1, so 0 is never a valid one. */
export const GENESIS: ChainEnd = { seq: 0, hash: GENESIS_HASH, timeline: 1, epoch: 0, timeMs: 0 }

/** Computes a record's hash as `JournalRecord` defines it. */
export function recordHash(
  record: RecordDraft & { readonly seq: number; readonly prevHash: Digest },
): Digest {
  return digestOf([
    record.prevHash,
    record.seq,
    record.timeline,
    record.epoch,
    record.timeMs,
    record.wallMs,
    record.id,
    digestOfBytes(record.payload),
    digestOfBytes(record.outputs),
  ])
}

/** Links drafts to the end of a chain, in order. */
export function chainRecords(end: ChainEnd, drafts: readonly RecordDraft[]): JournalRecord[] {
  let { seq, hash: prevHash } = end
  return drafts.map(draft => {
    const { id, timeline, epoch, timeMs, wallMs, payload, outputs } = draft
    const unsealed = { id, timeline, epoch, timeMs, wallMs, payload, outputs, seq: ++seq, prevHash }
    const hash = recordHash(unsealed)
    const record = { id, timeline, epoch, timeMs, wallMs, payload, outputs, seq, prevHash, hash }
    prevHash = hash
    return record
  })
}

/** Describes why `record` is not a valid successor of `end`, or returns undefined if it is. */
export function linkProblem(end: ChainEnd, record: JournalRecord): string | undefined {
  if (record.seq !== end.seq + 1) return `record ${end.seq + 1} is missing: ${record.seq} follows ${end.seq}`
  if (record.prevHash !== end.hash)
    return `record ${record.seq} does not link to the hash of record ${end.seq}`
  if (record.timeline < end.timeline)
    return `record ${record.seq} has the earlier timeline ${record.timeline}`
  if (record.epoch < end.epoch) return `record ${record.seq} has the earlier epoch ${record.epoch}`
  if (record.timeMs < end.timeMs)
    return `record ${record.seq} has an earlier journal time than the previous record`
  if (recordHash(record) !== record.hash) return `record ${record.seq} does not match its hash`
  return undefined
}

/** Creates the `KONOR_JOURNAL_CORRUPT` error for a broken link, with the sequence number that should follow `end`. */
export function damagedLink(end: ChainEnd, problem: string): KonorError {
  return damagedJournal(problem, { seq: end.seq + 1 })
}

/** Throws `damagedLink` unless `record` is the successor of `end`. */
export function assertLink(end: ChainEnd, record: JournalRecord): void {
  const problem = linkProblem(end, record)
  if (problem !== undefined) throw damagedLink(end, problem)
}
