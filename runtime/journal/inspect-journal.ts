import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { closeAfter } from '../lib/io/close-after.ts'
import { journalPaths } from './journal-paths.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { requestSnapshot } from './sqlite/snapshot-socket.ts'
import { HeadWitness } from './sqlite/head-witness.ts'

/**
 * Calls `read` with a read-only snapshot of the journal in a data directory. A central running on it continues to
 * write. If none is running, `open` opens the journal, by default for inspection. Throws `KONOR_JOURNAL_LOCKED` if the
 * process that holds the journal offers no snapshots, and `KONOR_JOURNAL_BUSY` if central could not hold the snapshot
 * to the end.
 */
export async function inspectJournal<Result>(
  dataDir: string,
  read: (journal: SqliteJournal) => Promise<Result>,
  open: () => Promise<SqliteJournal> = () => SqliteJournal.inspect(journalPaths(dataDir)),
): Promise<Result> {
  try {
    return await closeAfter(await open(), read)
  } catch (locked) {
    if (!isKonorError(locked, 'KONOR_JOURNAL_LOCKED')) throw locked
    const snapshot = { acknowledgedSeq: HeadWitness.read(journalPaths(dataDir).witness)?.seq ?? 0 }
    const finish = await requestSnapshot(journalPaths(dataDir).snapshotSocket)
    if (finish === undefined) throw locked
    try {
      return await closeAfter(await SqliteJournal.inspect(journalPaths(dataDir), { snapshot }), read)
    } finally {
      // An error here overrides any result, including damage. A result is valid only if the file did not change.
      await finish()
    }
  }
}
