import { dirname, join } from 'node:path'

export const COPIED_FILE = 'copied'
export const ABANDONED_FILE = 'abandoned'

export interface JournalPaths {
  readonly database: string
  /** SQLite's write-ahead log. It exists while the database is open and after a crash. */
  readonly writeAheadLog: string
  readonly segments: string
}

/** Paths of a journal's files in a data directory. */
export interface DataPaths extends JournalPaths {
  readonly directory: string
  /** Records the last acknowledged append (see `HeadWitness`). A backup takes no appends and has no witness. */
  readonly witness: string
  /** The Unix socket on which a running central lets other processes read a snapshot of its journal. */
  readonly snapshotSocket: string
  /** Exists from the end of a copy into this journal until a central has recorded the copy. */
  readonly copied: string
  /** Exists from a start on NATS until a central starts on this journal again, or a copy has updated it. */
  readonly abandoned: string
}

export function journalPaths(dataDir: string): DataPaths {
  const directory = join(dataDir, 'journal')
  return {
    directory,
    database: join(directory, 'journal.db'),
    writeAheadLog: join(directory, 'journal.db-wal'),
    witness: join(directory, 'head'),
    snapshotSocket: join(directory, 'door'),
    copied: join(directory, COPIED_FILE),
    abandoned: join(directory, ABANDONED_FILE),
    segments: join(directory, 'segments'),
  }
}

/** Returns the paths of a backup. Its archived segments are inside the file, or else in a sibling directory. */
export function backupPaths(file: string): JournalPaths {
  return { database: file, writeAheadLog: `${file}-wal`, segments: join(dirname(file), 'segments') }
}
