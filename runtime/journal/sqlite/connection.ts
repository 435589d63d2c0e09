import { pathToFileURL } from 'node:url'
import sqlite3, { type Database, type Statement } from 'sqlite3'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { damagedJournal } from '../journal-errors.ts'
import { journalError } from './journal-error.ts'

export type SqlValue = number | string | Uint8Array | null
export type SqlRow = Readonly<Record<string, unknown>>

/** The read-only open modes, as URI parameters. */
const READ_MODES = {
  /** The file does not change, so it is read without its lock or log. */
  still: '?immutable=1',
  /** Reads the log without locks. Reading a log normally needs a write lock, which a read-only file denies. */
  'with-log': '?vfs=unix-none',
  locked: '',
} as const

export type ReadMode = keyof typeof READ_MODES

/**
 * A promise-based connection of the `sqlite3` npm client. Statements run on the thread pool. Every failure is a coded
 * journal error with SQLite's error as its cause.
 */
export class Connection {
  readonly #database: Database
  readonly #kept = new Map<string, PreparedStatement>()

  private constructor(database: Database) {
    this.#database = database
  }

  /** Opens `file`, or creates it if `create` is set. Does not read from it yet. */
  static open(
    file: string,
    { create, reading }: { readonly create: boolean; readonly reading?: ReadMode },
  ): Promise<Connection> {
    const access = reading === undefined ? sqlite3.OPEN_READWRITE : sqlite3.OPEN_READONLY | sqlite3.OPEN_URI
    const mode = access | sqlite3.OPEN_FULLMUTEX | (create ? sqlite3.OPEN_CREATE : 0)
    const name = reading === undefined ? file : `${pathToFileURL(file).href}${READ_MODES[reading]}`
    return call(`open ${file}`, done => {
      const database = new sqlite3.Database(name, mode, error => done(error, new Connection(database)))
      // Damage can produce a huge integer. `numberIn` must report it, and not the client as a failed read.
      database.configure('integerMode', 'mixed')
    })
  }

  /** Sets how long a statement waits for another process's lock before failing. */
  setBusyTimeout(timeoutMs: number): void {
    this.#database.configure('busyTimeout', timeoutMs)
  }

  run(sql: string, values: readonly SqlValue[] = []): Promise<void> {
    return call(sql, done => this.#database.run(sql, values as SqlValue[], error => done(error)))
  }

  all(sql: string, values: readonly SqlValue[] = []): Promise<SqlRow[]> {
    return call(sql, done => this.#database.all<SqlRow>(sql, values as SqlValue[], done))
  }

  async get(sql: string, values: readonly SqlValue[] = []): Promise<SqlRow | undefined> {
    const rows = await this.all(sql, values)
    return rows[0]
  }

  /** Runs several statements without parameters in order, as one job. */
  exec(sql: string): Promise<void> {
    return call(sql, done => this.#database.exec(sql, done))
  }

  prepare(sql: string): Promise<PreparedStatement> {
    return call(sql, done => {
      const statement = this.#database.prepare(sql, error =>
        done(error, new PreparedStatement(statement, sql)),
      )
    })
  }

  /**
   * Returns a statement that stays compiled until the connection closes. Running it takes one thread pool job, where
   * `run` and `all` take two. Use it only for a bounded set of SQL texts, inside a queued operation.
   */
  async cached(sql: string): Promise<PreparedStatement> {
    const statement = this.#kept.get(sql) ?? (await this.prepare(sql))
    this.#kept.set(sql, statement)
    return statement
  }

  /** Runs `work` in a transaction, which commits if it resolves and rolls back if it rejects. */
  async transaction<T>(work: () => Promise<T>): Promise<T> {
    await this.exec('BEGIN IMMEDIATE')
    try {
      const result = await work()
      await this.exec('COMMIT')
      return result
    } catch (error) {
      await this.#rollBack(error)
      throw error
    }
  }

  /** Starts copying this database into a new file, including writes made during the copy. */
  startCopy(file: string): Promise<DatabaseCopy> {
    // The client has this method, but its types omit it.
    const source = this.#database as Database & CopySource
    return call(`copy to ${file}`, done => {
      const copy = source.backup(file, error => done(error, new DatabaseCopy(copy)))
    })
  }

  async close(): Promise<void> {
    for (const statement of this.#kept.values()) await statement.finalize()
    this.#kept.clear()
    return call('close', done => this.#database.close(done))
  }

  async #rollBack(cause: unknown): Promise<void> {
    try {
      await this.exec('ROLLBACK')
    } catch (error) {
      // SQLite rolls back automatically after a full disk or a failed write.
      const { message } = error instanceof Error ? error : new Error(String(error))
      if (message.includes('no transaction is active')) return
      throw new KonorError('KONOR_JOURNAL_IO', 'cannot roll back a failed transaction: restart central', {
        cause: new AggregateError([cause, error], message, { cause: error }),
      })
    }
  }
}

interface CopySource {
  backup(file: string, opened: (error: Error | null) => void): NativeCopy
}

interface NativeCopy {
  step(pages: number, stepped: (error: Error | null, done: boolean) => void): void
  finish(finished: () => void): void
}

/** A SQLite online backup in progress. It includes pages that the source writes between steps. */
class DatabaseCopy {
  readonly #copy: NativeCopy

  constructor(copy: NativeCopy) {
    this.#copy = copy
  }

  /** Copies up to `pages` more pages. Resolves to true when none remain. */
  step(pages: number): Promise<boolean> {
    return call('copy', done => this.#copy.step(pages, done))
  }

  finish(): Promise<void> {
    return new Promise(resolve => {
      this.#copy.finish(() => resolve())
    })
  }
}

export class PreparedStatement {
  readonly #statement: Statement
  readonly #sql: string

  constructor(statement: Statement, sql: string) {
    this.#statement = statement
    this.#sql = sql
  }

  run(values: readonly SqlValue[]): Promise<void> {
    return call(this.#sql, done => this.#statement.run(values as SqlValue[], error => done(error)))
  }

  all(values: readonly SqlValue[]): Promise<SqlRow[]> {
    return call(this.#sql, done => this.#statement.all(values as SqlValue[], done))
  }

  finalize(): Promise<void> {
    // The callback only repeats the last run's error, which its caller already has.
    return new Promise(resolve => {
      this.#statement.finalize(() => resolve())
    })
  }
}

/** Turns a call of the callback-based client into a promise. `doing` describes the call in the journal error. */
function call<Result = void>(
  doing: string,
  start: (done: (error: Error | null, result: Result) => void) => void,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    start((error, result) => (error === null ? resolve(result) : reject(journalError(error, doing))))
  })
}

const DIGEST_BYTES = 32

// SQLite stores a type with each value, so damage can turn a number into text. Every column is checked.

export function numberIn(row: SqlRow, column: string): number {
  const value = row[column]
  if (typeof value === 'number') return value
  throw damaged(column, 'a number')
}

export function textIn(row: SqlRow, column: string): string {
  const value = row[column]
  if (typeof value === 'string') return value
  throw damaged(column, 'text')
}

/** Returns the column's bytes as a plain `Uint8Array` over the same memory. */
export function bytesIn(row: SqlRow, column: string): Uint8Array {
  const value = row[column]
  if (!(value instanceof Uint8Array)) throw damaged(column, 'bytes')
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
}

export function digestIn(row: SqlRow, column: string): Digest {
  const value = row[column]
  if (!Buffer.isBuffer(value) || value.length !== DIGEST_BYTES) throw damaged(column, 'a digest')
  return value.toString('hex') as Digest
}

/** Returns a digest in its stored form of 32 bytes. */
export function digestBytes(digest: Digest): Buffer {
  return Buffer.from(digest, 'hex')
}

function damaged(column: string, expected: string): KonorError {
  return damagedJournal(`column ${column} does not contain ${expected}`, { column })
}
