import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { compactJournal } from './compact.ts'
import type { History, SweepResult } from './retention.ts'
import type { SqliteJournal } from './sqlite-journal.ts'
import { digestIn, numberIn } from './sqlite/connection.ts'

/** Records archived per batch. A queued append waits on the order of ten milliseconds. */
const SEGMENT_RECORDS = 1_024

/** Returns the `History` of the embedded journal, which moves retained old records into compressed archives. */
export function sqliteHistory(journal: SqliteJournal): History {
  const { store } = journal
  return {
    journal,
    async checkpointSeqs() {
      const sql = 'SELECT seq FROM checkpoint WHERE seq > ? ORDER BY seq'
      const rows = await store.turns.run(() => store.connection.all(sql, [store.meta.anchor.seq]))
      return rows.map(row => numberIn(row, 'seq'))
    },
    compact(cutSeq, between) {
      const retained = cutSeq === undefined ? {} : { retainFromSeq: cutSeq + 1 }
      return compactJournal(journal, { ...retained, segmentRecords: SEGMENT_RECORDS, between })
    },
    collectBlobs: (liveDigests, anchorSeq, between) => collectBlobs(journal, liveDigests, anchorSeq, between),
  }
}

/** Blobs examined per page. */
const PAGE_ROWS = 256
const PAGE_SQL = `SELECT key, named_seq, digest, base, length(bytes) AS size_bytes
  FROM blob WHERE key < ? ORDER BY key DESC LIMIT ${PAGE_ROWS}`

/**
 * The sweep phase of mark-and-sweep. Removes each blob that is not in `liveDigests`, was last referenced at or below
 * `markedAtSeq`, and is not the delta base of a retained blob. `liveDigests` holds the references of the state at
 * `markedAtSeq` and of the retained history. Blobs referenced since then are retained, so appends may continue during
 * both phases. `between` is awaited between pages and may throw to abort.
 */
export async function collectBlobs(
  journal: SqliteJournal,
  liveDigests: ReadonlySet<Digest>,
  markedAtSeq: number,
  between: () => Promise<void> = async () => undefined,
): Promise<SweepResult & { readonly kept: number }> {
  const { connection, turns } = journal.store
  const report = { kept: 0, removed: 0, removedBytes: 0 }
  const bases = new Set<unknown>()
  // Scan from newest to oldest, because a delta base is older than the blobs derived from it.
  let beforeKey = Number.MAX_SAFE_INTEGER
  let newestKey = beforeKey
  while (beforeKey > 0) {
    await between()
    beforeKey = await turns.run(async () => {
      // Appends since the last page may have derived new blobs from old ones.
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
      // Read this after the deletion, because SQLite reuses the keys of deleted newest rows.
      newestKey = numberIn((await connection.get('SELECT ifnull(max(key), 0) AS key FROM blob')) ?? {}, 'key')
      report.kept += rows.length - dead.length
      report.removed += dead.length
      const last = rows.at(-1)
      return last === undefined ? 0 : numberIn(last, 'key')
    })
  }
  return report
}
