import { collectBlobs } from './collect-blobs.ts'
import { compactJournal } from './compact.ts'
import type { History } from './retention.ts'
import type { SqliteJournal } from './sqlite-journal.ts'
import { numberIn } from './sqlite/row.ts'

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
