import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { unlessMissing } from '../lib/io/system-error.ts'
import type { JournalRecord } from './journal.ts'
import { LIVE_RECORDS_MIN } from './retention.ts'
import {
  SEGMENT_BYTES_MAX,
  SEGMENT_RECORDS_MAX,
  type Segment,
  segmentFileName,
  writeSegment,
} from './segment-file.ts'
import type { SqliteJournal } from './sqlite-journal.ts'
import { withCodedErrors } from './sqlite/journal-error.ts'
import { writeMeta } from './sqlite/meta.ts'
import { readChain, firstRowSeq } from './sqlite/read-chain.ts'
import { insertSegment } from './sqlite/segments.ts'
import type { SqliteStore } from './sqlite/store.ts'
import { syncDirectory } from './sync-directory.ts'

/** Rows deleted per batch, so that appends can run between batches. */
const DELETED_ROWS_MAX = 4_096

export interface CompactOptions {
  /** Archives only up to the newest checkpoint at or below this sequence number. Default: the newest checkpoint. */
  readonly belowSeq?: number
  /**
   * Drops all history up to the newest checkpoint below this sequence number, which becomes the new anchor. Only a
   * backup can recover it. Default: nothing is dropped.
   */
  readonly retainFromSeq?: number
  /** Records per segment. The maximum and default is `SEGMENT_RECORDS_MAX`. Only full segments are archived. */
  readonly segmentRecords?: number
  /** Awaited after each unit of work. It may throw to abort the compaction, which a later run resumes. */
  between?(): Promise<void>
}

export interface CompactReport {
  readonly archivedSegments: number
  readonly archivedRecords: number
  /** The anchor after compaction. Records at or below it have been dropped. 0 if none ever were. */
  readonly anchorSeq: number
}

/**
 * Moves records below a checkpoint from the database into verified, compressed archive files, preserving the hash
 * chain. Optionally drops the oldest history. Each step is idempotent and durable before the next starts, so the
 * journal is intact after a crash and the next run resumes. Appends and reads continue meanwhile.
 */
export async function compactJournal(
  journal: SqliteJournal,
  options: CompactOptions = {},
): Promise<CompactReport> {
  const { store } = journal
  const between = options.between ?? (async () => undefined)
  if (options.retainFromSeq !== undefined) await dropBelow(journal, options.retainFromSeq, between)
  await deleteDroppedRows(store)
  await withCodedErrors('remove archive files', () => removeStrayFiles(store))
  const lastSeq = await checkpointSeqAt(journal, options.belowSeq ?? Number.MAX_SAFE_INTEGER)
  let [archivedSegments, archivedRecords] = [0, 0]
  for await (const records of fullSegments(store, lastSeq, options.segmentRecords ?? SEGMENT_RECORDS_MAX)) {
    const write = () => writeSegment(store.paths.segments, records)
    await archive(store, await withCodedErrors('archive records', write))
    archivedSegments++
    archivedRecords += records.length
    await between()
  }
  return { archivedSegments, archivedRecords, anchorSeq: store.meta.anchor.seq }
}

/**
 * Returns the sequence number of the newest checkpoint at or below `seq` that leaves enough rows, or else the
 * anchor's.
 */
async function checkpointSeqAt(journal: SqliteJournal, seq: number): Promise<number> {
  const { seq: headSeq } = await journal.head()
  const anchorSeq = journal.store.meta.anchor.seq
  const limit = Math.min(seq, headSeq - LIVE_RECORDS_MIN)
  if (limit <= anchorSeq) return anchorSeq
  const checkpoint = await journal.getCheckpoint(limit)
  return checkpoint?.seq ?? anchorSeq
}

async function* fullSegments(
  store: SqliteStore,
  lastSeq: number,
  segmentRecords: number,
): AsyncGenerator<JournalRecord[]> {
  const recordsMax = Math.min(segmentRecords, SEGMENT_RECORDS_MAX)
  let records: JournalRecord[] = []
  let sizeBytes = 0
  for await (const record of readChain(store, firstRowSeq(store), lastSeq)) {
    records.push(record)
    sizeBytes += record.payload.length + record.outputs.length
    if (records.length < recordsMax && sizeBytes < SEGMENT_BYTES_MAX) continue
    yield records
    records = []
    sizeBytes = 0
  }
}

/** Replaces the rows of a written segment with the segment, in one transaction. */
async function archive(store: SqliteStore, segment: Segment): Promise<void> {
  const { connection } = store
  await store.turns.run(async () => {
    await connection.transaction(async () => {
      await insertSegment(connection, segment)
      await connection.run('DELETE FROM record WHERE seq BETWEEN ? AND ?', [segment.fromSeq, segment.toSeq])
    })
    store.segments = [...store.segments, segment]
  })
}

async function dropBelow(
  journal: SqliteJournal,
  retainFromSeq: number,
  between: () => Promise<void>,
): Promise<void> {
  const { store } = journal
  const anchorSeq = await checkpointSeqAt(journal, retainFromSeq - 1)
  if (anchorSeq <= store.meta.anchor.seq) return
  let hash = store.meta.anchor.hash
  // Reading verifies the chain, so damage is reported while the history can still be compared with a backup.
  for await (const record of readChain(store, store.meta.anchor.seq + 1, anchorSeq)) {
    hash = record.hash
    if (record.seq % SEGMENT_RECORDS_MAX === 0) await between()
  }
  const meta = { ...store.meta, anchor: { seq: anchorSeq, hash } }
  await store.turns.run(async () => {
    // Another process is reading the database file and needs the archives that it references. The next run drops them.
    if (store.snapshot !== undefined) return
    await store.connection.transaction(async () => {
      await writeMeta(store.connection, meta)
      await store.connection.run('DELETE FROM segment WHERE to_seq <= ?', [anchorSeq])
      await store.connection.run('DELETE FROM checkpoint WHERE seq < ?', [anchorSeq])
    })
    store.meta = meta
    store.segments = store.segments.filter(({ toSeq }) => toSeq > anchorSeq)
  })
}

/** Deletes rows at or below the anchor, including those left by an interrupted compaction. */
async function deleteDroppedRows(store: SqliteStore): Promise<void> {
  const { connection, meta } = store
  for (;;) {
    const oldest = await store.turns.run(() => connection.get('SELECT min(seq) AS seq FROM record'))
    const seq = oldest?.['seq']
    if (typeof seq !== 'number' || seq > meta.anchor.seq) return
    const lastSeq = Math.min(seq + DELETED_ROWS_MAX - 1, meta.anchor.seq)
    await store.turns.run(() => connection.run('DELETE FROM record WHERE seq <= ?', [lastSeq]))
  }
}

/** Removes unreferenced archive files, left by dropped history or by an interrupted compaction. */
async function removeStrayFiles(store: SqliteStore): Promise<void> {
  const inUse = new Set(store.segments.map(segmentFileName))
  const { segments: directory } = store.paths
  let removed = false
  for (const name of (await unlessMissing(readdir(directory))) ?? []) {
    if (inUse.has(name)) continue
    await rm(join(directory, name))
    removed = true
  }
  if (removed) await syncDirectory(directory)
}
