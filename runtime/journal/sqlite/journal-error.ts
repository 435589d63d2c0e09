import type { ErrorCode } from '../../../actors/domain/errors/index.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { hasErrorCode } from '../../lib/io/system-error.ts'

const STATEMENT_CHARS_SHOWN = 80
const WRONG_PATH_HELP =
  'Check the path, and create any missing parent directory. A backup is a file. To get a data directory from it, run `konor restore FILE --data DIR`.'

const codes: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  SQLITE_BUSY: ['KONOR_JOURNAL_LOCKED', 'another process has locked the journal: stop it first'],
  SQLITE_LOCKED: ['KONOR_JOURNAL_LOCKED', 'another process has locked the journal: stop it first'],
  SQLITE_FULL: ['KONOR_JOURNAL_FULL', 'no disk space left for the journal: free some and try again'],
  SQLITE_NOTADB: ['KONOR_JOURNAL_FOREIGN', 'the file is not a journal, or its first page is damaged'],
  SQLITE_CORRUPT: ['KONOR_JOURNAL_CORRUPT', 'the journal is damaged: restore a backup'],
  // The statements are constant, so one that does not fit the file indicates a damaged schema.
  SQLITE_ERROR: ['KONOR_JOURNAL_CORRUPT', 'the journal does not have the expected tables'],
  SQLITE_CONSTRAINT: ['KONOR_JOURNAL_CONFLICT', 'the record already exists in the journal'],
  SQLITE_MISMATCH: ['KONOR_JOURNAL_CORRUPT', 'the journal does not have the expected columns'],
  SQLITE_TOOBIG: ['KONOR_JOURNAL_CORRUPT', 'the journal contains a value that exceeds the size limit'],
  SQLITE_NOMEM: ['KONOR_JOURNAL_IO', 'not enough memory to read or write the journal'],
}

/** Wraps a SQLite error in a journal error. Unknown codes count as disk errors. */
export function journalError(cause: Error, doing: string): KonorError {
  const sqliteCode =
    'primaryCode' in cause && typeof cause.primaryCode === 'string' ? cause.primaryCode : 'SQLITE_IOERR'
  const [code, advice] = codes[sqliteCode] ?? [
    'KONOR_JOURNAL_IO',
    'disk I/O error: check the disk and the kernel log',
  ]
  const statement = doing.length > STATEMENT_CHARS_SHOWN ? `${doing.slice(0, STATEMENT_CHARS_SHOWN)}…` : doing
  return new KonorError(code, `${advice} (${cause.message})`, { cause, details: { sqliteCode, statement } })
}

/** Whether a file operation failed because of a full disk, a quota or a file size limit. */
export function isOutOfSpace(error: unknown): boolean {
  return hasErrorCode(error, 'ENOSPC', 'EDQUOT', 'EFBIG')
}

/** Runs `work` and converts file system errors to coded journal errors. */
export async function withCodedErrors<T>(doing: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (cause) {
    if (isKonorError(cause) || !(cause instanceof Error) || !('syscall' in cause)) throw cause
    const code = isOutOfSpace(cause) ? 'KONOR_JOURNAL_FULL' : 'KONOR_JOURNAL_IO'
    const advice = hasErrorCode(cause, 'ENOENT', 'ENOTDIR', 'EISDIR') ? { help: WRONG_PATH_HELP } : {}
    throw new KonorError(code, `cannot ${doing}: ${cause.message}`, { cause, ...advice })
  }
}
