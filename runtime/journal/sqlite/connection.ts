import { pathToFileURL } from 'node:url'
import * as declared from 'sqlite3'
import type { Database, Statement } from 'sqlite3'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { journalError } from './journal-error.ts'

// The package exports its client as the default, and declares the members of that as exports of their own.
/** The npm client `sqlite3`. */
export const sqlite3 = (declared as unknown as { readonly default: typeof declared }).default

export type SqlValue = number | string | Uint8Array | null
export type SqlRow = Readonly<Record<string, unknown>>

/** The ways to open a file for reading only, as parameters of its URI. */
const READINGS = {
  /** Nobody changes the file: it is read without its lock and its log. */
  still: '?immutable=1',
  /** With its log and without locks: a log can be read only under a lock for writing, which such a file refuses. */
  'with-log': '?vfs=unix-none',
  locked: '',
} as const

export type ReadMode = keyof typeof READINGS

/**
 * One connection of the npm client `sqlite3` with promises in place of callbacks. Statements run on the
 * thread pool. Every failure is a coded error of the journal with SQLite's own as its cause.
 */
export class Connection {
  readonly #database: Database
  readonly #kept = new Map<string, PreparedStatement>()

  private constructor(database: Database) {
    this.#database = database
  }

  /** Opens `file`, or creates it when `create` is set. Nothing is read from it yet. */
  static open(
    file: string,
    { create, reading }: { readonly create: boolean; readonly reading?: ReadMode },
  ): Promise<Connection> {
    const access = reading === undefined ? sqlite3.OPEN_READWRITE : sqlite3.OPEN_READONLY | sqlite3.OPEN_URI
    const mode = access | sqlite3.OPEN_FULLMUTEX | (create ? sqlite3.OPEN_CREATE : 0)
    const name = reading === undefined ? file : `${pathToFileURL(file).href}${READINGS[reading]}`
    return new Promise((resolve, reject) => {
      const database = new sqlite3.Database(name, mode, error => {
        if (error === null) resolve(new Connection(database))
        else reject(journalError(error, `open ${file}`))
      })
    })
  }

  /** How long a statement waits for another process's lock before it gives up. */
  setBusyTimeout(timeoutMs: number): void {
    this.#database.configure('busyTimeout', timeoutMs)
  }

  run(sql: string, values: readonly SqlValue[] = []): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#database.run(sql, values.map(bindable), error => settle(error, sql, resolve, reject))
    })
  }

  all(sql: string, values: readonly SqlValue[] = []): Promise<SqlRow[]> {
    return new Promise((resolve, reject) => {
      this.#database.all<SqlRow>(sql, values.map(bindable), (error, rows) => {
        settle(error, sql, () => resolve(rows), reject)
      })
    })
  }

  async get(sql: string, values: readonly SqlValue[] = []): Promise<SqlRow | undefined> {
    const rows = await this.all(sql, values)
    return rows[0]
  }

  /** Several statements without parameters, one after another, as one job. */
  exec(sql: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#database.exec(sql, error => settle(error, sql, resolve, reject))
    })
  }

  prepare(sql: string): Promise<PreparedStatement> {
    return new Promise((resolve, reject) => {
      const statement = this.#database.prepare(sql, error => {
        settle(error, sql, () => resolve(new PreparedStatement(statement, sql)), reject)
      })
    })
  }

  /**
   * A statement that stays compiled until the connection is closed: running it is one job of the thread pool, where
   * `run` and `all` are two. For a bounded set of texts, and within a turn.
   */
  async kept(sql: string): Promise<PreparedStatement> {
    const statement = this.#kept.get(sql) ?? (await this.prepare(sql))
    this.#kept.set(sql, statement)
    return statement
  }

  /** Runs `work` in a transaction: committed when it resolves, rolled back when it rejects. */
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

  /** Begins to copy this database, as it is then and becomes meanwhile, into a new file. */
  startCopy(file: string): Promise<DatabaseCopy> {
    // The client has this method, its declarations do not.
    const source = this.#database as Database & CopySource
    return new Promise((resolve, reject) => {
      const copy = source.backup(file, error => {
        settle(error, `copy to ${file}`, () => resolve(new DatabaseCopy(copy)), reject)
      })
    })
  }

  async close(): Promise<void> {
    for (const statement of this.#kept.values()) await statement.finalize()
    this.#kept.clear()
    return new Promise((resolve, reject) => {
      this.#database.close(error => settle(error, 'close', resolve, reject))
    })
  }

  async #rollBack(cause: unknown): Promise<void> {
    try {
      await this.exec('ROLLBACK')
    } catch (error) {
      // SQLite rolls back by itself after a full disk or a failed write; then there is nothing left to roll back.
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

/** A copy under way (SQLite's online backup). Pages that its source writes between two steps are carried over. */
class DatabaseCopy {
  readonly #copy: NativeCopy

  constructor(copy: NativeCopy) {
    this.#copy = copy
  }

  /** Copies so many pages more; resolves to true when none is left. */
  step(pages: number): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.#copy.step(pages, (error, done) => settle(error, 'copy', () => resolve(done), reject))
    })
  }

  finish(): Promise<void> {
    return new Promise(resolve => {
      this.#copy.finish(() => resolve())
    })
  }
}

/** A statement that is compiled once and run often. */
export class PreparedStatement {
  readonly #statement: Statement
  readonly #sql: string

  constructor(statement: Statement, sql: string) {
    this.#statement = statement
    this.#sql = sql
  }

  run(values: readonly SqlValue[]): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#statement.run(values, (error: Error | null) => settle(error, this.#sql, resolve, reject))
    })
  }

  all(values: readonly SqlValue[]): Promise<SqlRow[]> {
    return new Promise((resolve, reject) => {
      this.#statement.all<SqlRow>(values, (error: Error | null, rows: SqlRow[]) => {
        settle(error, this.#sql, () => resolve(rows), reject)
      })
    })
  }

  finalize(): Promise<void> {
    // The callback carries no error of its own: it repeats the last run's, which its caller has.
    return new Promise(resolve => {
      this.#statement.finalize(() => resolve())
    })
  }
}

/** The client tells a blob by its class: a plain Uint8Array is wrapped, without a copy. */
export function bindable(value: SqlValue): SqlValue {
  if (!(value instanceof Uint8Array) || Buffer.isBuffer(value)) return value
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength)
}

function settle(error: Error | null, sql: string, resolve: () => void, reject: (error: Error) => void): void {
  if (error === null) resolve()
  else reject(journalError(error, sql))
}

const DIGEST_BYTES = 32

// SQLite stores a value's type beside the value, so damage can turn a number into a text: no column is believed.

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

/** The column's bytes as a plain Uint8Array over the same memory. */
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

/** A digest as it is stored: its 32 bytes. */
export function digestBytes(digest: Digest): Buffer {
  return Buffer.from(digest, 'hex')
}

function damaged(column: string, expected: string): KonorError {
  return new KonorError(
    'KONOR_JOURNAL_CORRUPT',
    `the journal is damaged: column ${column} does not contain ${expected}`,
    {
      details: { column },
    },
  )
}
