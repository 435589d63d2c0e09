import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { damagedJournal } from '../journal-errors.ts'
import type { JournalRecord } from '../journal.ts'
import { type ChainEnd, damagedLink, GENESIS, linkProblem } from '../record-hash.ts'
import { compacted } from '../retention.ts'
import { decodeSegment, type Segment } from '../segment-file.ts'
import { type Connection, digestIn, numberIn, type SqlRow } from './connection.ts'
import { isInline, loadRecord, readHashAt, readPage, recordIn } from './record-reader.ts'
import { readSegmentBytes } from './segments.ts'
import type { SqliteStore } from './store.ts'

/**
 * Yields records `fromSeq` to `toSeq` in verified batches, first from archived segments and then from rows. Each batch
 * is a separate queued operation, so appends and compaction can run in between. `toSeq` never exceeds the head, so new
 * appends are not seen. Rows archived meanwhile are read from their segment.
 */
export async function* readBatches(
  store: SqliteStore,
  fromSeq: number,
  toSeq: number,
): AsyncGenerator<readonly JournalRecord[]> {
  assertRetained(store, fromSeq)
  if (fromSeq > toSeq) return
  let end = await chainEndBefore(store, fromSeq)
  while (end.seq < toSeq) {
    const batch = await batchAfter(store, end, toSeq)
    if (batch.length === 0) throw missing(end.seq + 1)
    const verified: JournalRecord[] = []
    let problem: string | undefined
    for (const record of batch) {
      problem = linkProblem(end, record)
      if (problem !== undefined || record.seq > toSeq) break
      if (record.seq >= fromSeq) verified.push(record)
      end = record
    }
    // Yield the intact records that precede the damage.
    yield verified
    if (problem !== undefined) throw damagedLink(end, problem)
    if ((batch.at(-1)?.seq ?? 0) > toSeq) return
  }
}

/** Like `readBatches`, but record by record. */
export async function* readChain(
  store: SqliteStore,
  fromSeq: number,
  toSeq: number,
): AsyncGenerator<JournalRecord> {
  for await (const batch of readBatches(store, fromSeq, toSeq)) for (const record of batch) yield record
}

/** Returns the segment that contains `seq`, if it is archived. */
function segmentOf(store: SqliteStore, seq: number): Segment | undefined {
  return store.segments.find(segment => segment.fromSeq <= seq && seq <= segment.toSeq)
}

/**
 * Returns the next records after `end`: one segment, one page of rows up to a large record, or only that record. At
 * most one large record is in memory. The result is empty if no record follows.
 */
async function batchAfter(store: SqliteStore, end: ChainEnd, toSeq: number): Promise<JournalRecord[]> {
  const { connection, paths, turns } = store
  const seq = end.seq + 1
  // Locate the record within the queued operation, because compaction changes rows and segments together.
  const found = await turns.run(async () => {
    assertRetained(store, seq)
    const segment = segmentOf(store, seq)
    if (segment !== undefined)
      return { segment, bytes: await readSegmentBytes(connection, paths.segments, segment) }
    return { records: await rowsAfter(connection, end, toSeq) }
  })
  if (found.records !== undefined) return found.records
  const records = await decodeSegment(found.segment, found.bytes)
  return records.filter(record => record.seq >= seq)
}

async function rowsAfter(connection: Connection, end: ChainEnd, toSeq: number): Promise<JournalRecord[]> {
  const rows = await readPage(connection, end.seq + 1, toSeq)
  const [first] = rows
  if (first === undefined) return []
  if (!isInline(first)) return [{ ...(await loadRecord(connection, first)), prevHash: end.hash }]
  return inlineRecords(rows, end.hash)
}

function inlineRecords(rows: readonly SqlRow[], hashBefore: Digest): JournalRecord[] {
  let prevHash = hashBefore
  const records: JournalRecord[] = []
  for (const row of rows) {
    if (!isInline(row)) break
    const stored = recordIn(row)
    const { seq, id, timeline, epoch, timeMs, wallMs, payload, outputs, hash } = stored
    records.push({ seq, id, timeline, epoch, timeMs, wallMs, payload, outputs, prevHash, hash })
    prevHash = stored.hash
  }
  return records
}

/** Returns where verification starts for a read from `fromSeq`: the previous record, or the start of its segment. */
async function chainEndBefore(store: SqliteStore, fromSeq: number): Promise<ChainEnd> {
  const { anchor } = store.meta
  const seq = Math.max((segmentOf(store, fromSeq)?.fromSeq ?? fromSeq) - 1, anchor.seq)
  if (seq === 0) return GENESIS
  // Unknown fields of the previous record get their minimum values, which every successor satisfies.
  if (seq === anchor.seq) return { ...GENESIS, seq, hash: anchor.hash }
  const archived = store.segments.find(segment => segment.toSeq === seq)
  if (archived !== undefined) return { ...GENESIS, seq, hash: archived.lastHash }
  const row = await store.turns.run(() => readHashAt(store.connection, seq))
  // The record was archived while the operation was queued, so retry.
  if (row === undefined && segmentOf(store, seq) !== undefined) return chainEndBefore(store, fromSeq)
  if (row === undefined) throw missing(seq)
  return {
    seq,
    hash: digestIn(row, 'hash'),
    timeline: numberIn(row, 'timeline'),
    epoch: numberIn(row, 'epoch'),
    timeMs: numberIn(row, 'time_ms'),
  }
}

function assertRetained({ meta: { anchor } }: SqliteStore, seq: number): void {
  if (seq <= anchor.seq) throw compacted(anchor.seq)
}

function missing(seq: number): KonorError {
  return damagedJournal(`record ${seq} is missing`, { seq })
}

/** Number of trailing records verified on every open. `verifyJournal` verifies all records. */
const TAIL_RECORDS = 64

/** Verifies the tail of the chain, and the link at the newest checkpoint, where the reader will start. */
export async function verifyTail(store: SqliteStore): Promise<void> {
  const { connection, head, turns } = store
  const first = firstRowSeq(store)
  await drain(readChain(store, Math.max(first, head.seq - TAIL_RECORDS + 1), head.seq))
  const row = await turns.run(() =>
    connection.get('SELECT max(seq) AS seq FROM checkpoint WHERE seq >= ?', [first]),
  )
  if (row === undefined || row['seq'] === null) return
  const checkpointSeq = numberIn(row, 'seq')
  await drain(readChain(store, Math.min(checkpointSeq, head.seq), Math.min(checkpointSeq + 1, head.seq)))
}

async function drain(records: AsyncIterable<unknown>): Promise<void> {
  // Reading verifies the chain.
  for await (const record of records) void record
}

/** Returns the first record that is neither dropped nor archived. */
export function firstRowSeq(store: SqliteStore): number {
  return Math.max(store.meta.anchor.seq, store.segments.at(-1)?.toSeq ?? 0) + 1
}
