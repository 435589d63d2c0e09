import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { CopySource } from './copy-journal.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { digestIn, numberIn } from './sqlite/connection.ts'
import { journalPaths } from './journal-paths.ts'
import { readBlob, scanBlobs } from './sqlite/blobs.ts'
import { isAbandoned, markNewCopy } from './sqlite/copy-mark.ts'
import { blobStreamBytes } from './stream/stream-size.ts'

const PAGE_ROWS = 1_000

/** Opens the journal of a data directory whose central is stopped. Throws like `SqliteJournal.open`. */
export async function openSqliteToCopy(dataDir: string, create: boolean): Promise<CopySource> {
  if (create) await markNewCopy(journalPaths(dataDir))
  const journal = await (create
    ? SqliteJournal.open(dataDir, { mayBeUnfinished: true })
    : SqliteJournal.openToRead(dataDir))
  const { connection, turns } = journal.store
  return {
    journal,
    isOutdated: await isAbandoned(journal.store.paths),
    async *streamSizes() {
      for await (const { line = [] } of scanBlobs(journal.store)) yield blobStreamBytes(line)
    },
    async readWithBases(digest) {
      // A base is an older row, so it was listed earlier.
      const blob = await turns.run(() => readBlob(connection, digest))
      return blob === undefined ? [] : [blob]
    },
    async *blobDigests(): AsyncGenerator<Digest> {
      const sql = `SELECT key, digest FROM blob WHERE key > ? ORDER BY key LIMIT ${PAGE_ROWS}`
      for (let afterKey = 0; ;) {
        const rows = await turns.run(() => connection.all(sql, [afterKey]))
        for (const row of rows) yield digestIn(row, 'digest')
        const last = rows.at(-1)
        if (last === undefined) return
        afterKey = numberIn(last, 'key')
      }
    },
  }
}
