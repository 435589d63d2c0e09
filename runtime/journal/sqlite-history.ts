import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import { compactJournal } from './compact.ts'
import type { History } from './retention.ts'
import type { SqliteJournal } from './sqlite-journal.ts'
import { digestIn, numberIn } from './sqlite/connection.ts'

/** Records archived at once: few enough that an append behind them waits some ten milliseconds. */
const SEGMENT_RECORDS = 1_024

/** The old history of the embedded journal: what is kept of it goes into compressed archives. */
export function sqliteHistory(journal: SqliteJournal): History {
  const { store } = journal
  return {
    journal,
    async checkpointSeqs() {
      const sql = 'SELECT seq FROM checkpoint WHERE seq > ? ORDER BY seq'
      const rows = await store.turns.take(() => store.connection.all(sql, [store.meta.anchor.seq]))
      return rows.map(row => numberIn(row, 'seq'))
    },
    compact(cutSeq, between) {
      const retained = cutSeq === undefined ? {} : { retainFromSeq: cutSeq + 1 }
      return compactJournal(journal, { ...retained, segmentRecords: SEGMENT_RECORDS, between })
    },
    collectBlobs: (liveDigests, anchorSeq, between) => collectBlobs(journal, liveDigests, anchorSeq, between),
  }
}

/** Blobs looked at in one turn. */
const PAGE_ROWS = 256
const PAGE_SQL = `SELECT key, named_seq, digest, base, length(bytes) AS size_bytes
  FROM blob WHERE key < ? ORDER BY key DESC LIMIT ${PAGE_ROWS}`

export interface CollectBlobsReport {
  readonly kept: number
  readonly removed: number
  /** As they were stored. */
  readonly removedBytes: number
}

/**
 * Removes the blobs that nothing needs: not in `liveDigests`, last named by an append at or below `markedAtSeq`, and
 * none that a kept one was made from. `liveDigests` is what the state at `markedAtSeq`, and the history that is kept,
 * name; blobs named since are spared, so appends may go on while the caller marks and this sweeps. `between` is waited
 * for after each page, and may throw to end it there.
 */
export async function collectBlobs(
  journal: SqliteJournal,
  liveDigests: ReadonlySet<Digest>,
  markedAtSeq: number,
  between: () => Promise<void> = async () => undefined,
): Promise<CollectBlobsReport> {
  const { connection, turns } = journal.store
  const report = { kept: 0, removed: 0, removedBytes: 0 }
  const bases = new Set<unknown>()
  // From the newest to the oldest: what a blob was made from is older than it.
  let beforeKey = Number.MAX_SAFE_INTEGER
  let newestKey = beforeKey
  while (beforeKey > 0) {
    await between()
    beforeKey = await turns.take(async () => {
      // Appends may have made new blobs from old ones since the last turn.
      for (const { base } of await connection.all('SELECT base FROM blob WHERE key > ?', [newestKey]))
        bases.add(base)
      const rows = await connection.all(PAGE_SQL, [beforeKey])
      const dead: number[] = []
      for (const row of rows) {
        const key = numberIn(row, 'key')
        const isNamed = numberIn(row, 'named_seq') > markedAtSeq || liveDigests.has(digestIn(row, 'digest'))
        if (isNamed || bases.has(key)) {
          bases.add(row['base'])
          continue
        }
        dead.push(key)
        report.removedBytes += numberIn(row, 'size_bytes')
      }
      if (dead.length > 0)
        await connection.run(`DELETE FROM blob WHERE key IN (${dead.map(() => '?').join(', ')})`, dead)
      // After the removal: SQLite gives the keys of removed newest rows out again.
      newestKey = numberIn((await connection.get('SELECT ifnull(max(key), 0) AS key FROM blob')) ?? {}, 'key')
      report.kept += rows.length - dead.length
      report.removed += dead.length
      const last = rows.at(-1)
      return last === undefined ? 0 : numberIn(last, 'key')
    })
  }
  return report
}
