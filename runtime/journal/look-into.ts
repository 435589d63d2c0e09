import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { journalPaths } from './journal-paths.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { askStill } from './sqlite/still-door.ts'

/**
 * Lets `look` read the journal of a data directory, also while a central runs on it: that goes on with its writes,
 * and what is seen is the journal as it was when the look began. Nothing can be appended. Without a central the
 * journal is opened by `open`, by default for inspection. Throws `KONOR_JOURNAL_LOCKED` when another process holds
 * the journal that lets nobody look, and `KONOR_JOURNAL_BUSY` when the central could not wait for the end.
 */
export async function lookInto<Seen>(
  dataDir: string,
  look: (journal: SqliteJournal) => Promise<Seen>,
  open: () => Promise<SqliteJournal> = () => SqliteJournal.inspect(journalPaths(dataDir)),
): Promise<Seen> {
  try {
    return await lookAndClose(await open(), look)
  } catch (locked) {
    if (!isKonorError(locked, 'KONOR_JOURNAL_LOCKED')) throw locked
    const finish = await askStill(journalPaths(dataDir).door)
    if (finish === undefined) throw locked
    try {
      return await lookAndClose(await SqliteJournal.inspect(journalPaths(dataDir), { isStill: true }), look)
    } finally {
      // Before anything that was found, damage too: it counts only when the file was still.
      await finish()
    }
  }
}

async function lookAndClose<Seen>(
  journal: SqliteJournal,
  look: (journal: SqliteJournal) => Promise<Seen>,
): Promise<Seen> {
  try {
    return await look(journal)
  } finally {
    await journal.close()
  }
}
