import { chmod, rename, rm } from 'node:fs/promises'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import {
  Connection,
  type PreparedStatement,
  type SqlRow,
  type SqlValue,
} from '../../../journal/sqlite/connection.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import {
  HEALTH_COLUMN_NAMES,
  HEALTH_COLUMNS,
  type HealthColumn,
  type HealthMeasures,
  type HealthStore,
  type NodeMeasures,
  type Resolution,
  RESOLUTION_MS,
  RESOLUTIONS,
  type Retention,
  RETENTION_MS,
  ROWS_MAX,
  bucketStartOf,
} from '../health-store.ts'
import { createMemoryHealthStore } from '../memory-health-store.ts'

/** Size of the write-ahead log, in pages, at which a commit triggers a WAL checkpoint. */
const WAL_PAGES = 2_000
/** A row this far in the future was written with a wrong clock. */
const AHEAD_MS_MAX = 86_400_000

export interface SqliteHealthStoreOptions {
  readonly file: string
  readonly logger: Logger
  readonly retention?: Retention
  readonly rowsMax?: number
  /** Called when a damaged file has been moved aside. */
  onRecreated?(): void
}

/** How long startup waits for a lock that another process holds, such as a nightly backup. */
const BUSY_MS_MAX = 5_000
/** Errors that mean that the file is intact but temporarily unavailable. */
const UNAVAILABLE: ReadonlySet<string> = new Set([
  'KONOR_JOURNAL_LOCKED',
  'KONOR_JOURNAL_FULL',
  'KONOR_JOURNAL_IO',
])

/**
 * Opens or creates the health history database. If it is locked or the disk is full, logs a warning and uses an
 * in-memory store until the next start. If it is damaged, logs a warning, renames it to `FILE.damaged` (replacing an
 * earlier one) and creates a new one. Throws `KONOR_ANALYTICS_STORE` if that also fails.
 */
export async function openSqliteHealthStore(options: SqliteHealthStoreOptions): Promise<HealthStore> {
  const { file, logger } = options
  try {
    return new SqliteHealthStore(await openVerified(file), options)
  } catch (err) {
    if (isKonorError(err) && UNAVAILABLE.has(err.code)) {
      logger.warn(
        { err, file },
        'health history database is locked or full; keeping history in memory until restart',
      )
      return createMemoryHealthStore(options.retention)
    }
    logger.warn(
      { err, file },
      'cannot read the health history database; moving it aside and creating a new one',
    )
  }
  try {
    for (const suffix of ['-wal', '-shm']) await rm(`${file}${suffix}`, { force: true })
    await rename(file, `${file}.damaged`)
    options.onRecreated?.()
    return new SqliteHealthStore(await openVerified(file), options)
  } catch (cause) {
    throw new KonorError('KONOR_ANALYTICS_STORE', `cannot write ${file}: check the disk and permissions`, {
      cause,
    })
  }
}

class SqliteHealthStore implements HealthStore {
  readonly #connection: Connection
  readonly #options: SqliteHealthStoreOptions
  readonly #ids = new Map<string, number>()
  readonly #inserts = new Map<number, PreparedStatement>()
  #writeQueue: Promise<void> = Promise.resolve()
  #rolledUpToMs = 0

  constructor(connection: Connection, options: SqliteHealthStoreOptions) {
    this.#connection = connection
    this.#options = options
  }

  write(atMs: number, rows: readonly NodeMeasures[], pause?: () => Promise<void>): Promise<void> {
    const written = this.#writeQueue.then(() =>
      this.#connection.transaction(() => this.#write(atMs, rows, pause)),
    )
    this.#writeQueue = written.catch(() => this.#ids.clear())
    return written
  }

  async history(
    node: string,
    resolution: Resolution,
    { fromMs, toMs, limit }: { readonly fromMs: number; readonly toMs: number; readonly limit: number },
  ) {
    const known = await this.#connection.get('SELECT id FROM node WHERE name = ?', [node])
    if (known === undefined) return []
    const lengthMs = RESOLUTION_MS[resolution]
    const lastMs = bucketStartOf(toMs - 1, resolution)
    const firstMs = Math.max(Math.ceil(fromMs / lengthMs) * lengthMs, lastMs - (limit - 1) * lengthMs)
    const wanted: number[] = []
    for (let atMs = firstMs; atMs <= lastMs; atMs += lengthMs) wanted.push(atMs / 1_000)
    const sql = selectHistory(resolution)
    const rows = await this.#connection.all(sql, [JSON.stringify(wanted), Number(known['id'])])
    return rows.map(row => ({ atMs: Number(row['at']) * 1_000, measures: measuresIn(row) }))
  }

  async close(): Promise<void> {
    await this.#writeQueue
    for (const insert of this.#inserts.values()) await insert.finalize()
    await this.#connection.close()
  }

  async #write(atMs: number, rows: readonly NodeMeasures[], pause?: () => Promise<void>): Promise<void> {
    const at = bucketStartOf(atMs, '10s') / 1_000
    await this.#nameNodes(at, rows)
    for (let from = 0; from < rows.length; from += ROWS_PER_STATEMENT) {
      await pause?.()
      const part = rows.slice(from, from + ROWS_PER_STATEMENT)
      await (await this.#insert(part.length)).run(part.flatMap(row => this.#values(at, row)))
    }
    await this.#connection.run(countRows('10s'), [at, at + 1])
    const minuteMs = bucketStartOf(atMs, '1m')
    if (minuteMs === this.#rolledUpToMs) return
    await this.#rollUp('10s', '1m', minuteMs)
    await this.#rollUp('1m', '1h', bucketStartOf(atMs, '1h'))
    await this.#expire(atMs)
    this.#rolledUpToMs = minuteMs
  }

  /** Looks up or assigns the ID of each node that is not cached, and updates its last-seen time. */
  async #nameNodes(at: number, rows: readonly NodeMeasures[]): Promise<void> {
    const unknown = rows.filter(({ node }) => !this.#ids.has(node)).map(({ node }) => node)
    if (unknown.length === 0) return
    await this.#connection.run(
      'INSERT INTO node (name, last) SELECT value, ? FROM json_each(?) WHERE true ON CONFLICT (name) DO UPDATE SET last = excluded.last',
      [at, JSON.stringify(unknown)],
    )
    const ids = await this.#connection.all(
      'SELECT id, name FROM node WHERE name IN (SELECT value FROM json_each(?))',
      [JSON.stringify(unknown)],
    )
    for (const { id, name } of ids) this.#ids.set(String(name), Number(id))
  }

  #values(at: number, { node, measures }: NodeMeasures): SqlValue[] {
    const id = this.#ids.get(node) ?? null
    return [at, id, ...HEALTH_COLUMN_NAMES.map(name => rounded(measures[name]))]
  }

  /** Caches the prepared statement for full batches, and for the most recent partial batch. */
  async #insert(rows: number): Promise<PreparedStatement> {
    const kept = this.#inserts.get(rows)
    if (kept !== undefined) return kept
    for (const [length, statement] of this.#inserts) {
      if (length === ROWS_PER_STATEMENT) continue
      this.#inserts.delete(length)
      await statement.finalize()
    }
    const prepared = await this.#connection.prepare(insertRows(rows))
    this.#inserts.set(rows, prepared)
    return prepared
  }

  /**
   * Rolls up the buckets that are complete before `untilMs`. After a restart, recomputes the newest coarse bucket from
   * all of its rows.
   */
  async #rollUp(from: Resolution, to: Resolution, untilMs: number): Promise<void> {
    const newest = await this.#connection.get(`SELECT max(at) AS at FROM ${TABLE[to]} WHERE at < ?`, [
      untilMs / 1_000,
    ])
    const oldest = await this.#connection.get(`SELECT min(at) AS at FROM ${TABLE[from]}`)
    const startS = newest?.['at'] ?? oldest?.['at']
    if (startS === null || startS === undefined) return
    const fromS = bucketStartOf(Number(startS) * 1_000, to) / 1_000
    // The newest coarse row may lack its last fine rows, but never its first. Those expire long after the rollup.
    if (Number(oldest?.['at'] ?? 0) > fromS && newest?.['at'] !== null) {
      return this.#rollUpRange(from, to, fromS + RESOLUTION_MS[to] / 1_000, untilMs / 1_000)
    }
    return this.#rollUpRange(from, to, fromS, untilMs / 1_000)
  }

  async #rollUpRange(from: Resolution, to: Resolution, fromS: number, untilS: number): Promise<void> {
    if (fromS >= untilS) return
    await this.#connection.run(rollUp(from, to), [fromS, untilS])
    await this.#connection.run(countRows(to), [fromS, untilS])
  }

  async #expire(nowMs: number): Promise<void> {
    const { retention = RETENTION_MS, rowsMax = ROWS_MAX } = this.#options
    for (const resolution of RESOLUTIONS) {
      const beforeS = (nowMs - retention[resolution]) / 1_000
      const bound = await this.#connection.get(
        `SELECT at FROM (SELECT at, sum(rows) OVER (ORDER BY at DESC) AS total FROM stretch WHERE resolution = ?)
         WHERE total > ? ORDER BY at DESC LIMIT 1`,
        [resolution, rowsMax],
      )
      const untilS = Math.max(beforeS, Number(bound?.['at'] ?? -1) + 1)
      const aheadS = (nowMs + AHEAD_MS_MAX) / 1_000
      await this.#connection.run(`DELETE FROM ${TABLE[resolution]} WHERE at < ? OR at > ?`, [untilS, aheadS])
      await this.#connection.run('DELETE FROM stretch WHERE resolution = ? AND (at < ? OR at > ?)', [
        resolution,
        untilS,
        aheadS,
      ])
    }
    await this.#expireNodes(nowMs, Math.max(...Object.values(retention)))
  }

  /** Clears the ID cache every hour, so that `#nameNodes` refreshes last-seen times, and deletes expired nodes. */
  async #expireNodes(nowMs: number, retentionMs: number): Promise<void> {
    if (bucketStartOf(nowMs, '1h') === bucketStartOf(this.#rolledUpToMs, '1h')) return
    this.#ids.clear()
    await this.#connection.run('DELETE FROM node WHERE last < ?', [(nowMs - retentionMs) / 1_000 - 7_200])
  }
}

async function openVerified(file: string): Promise<Connection> {
  const connection = await Connection.open(file, { create: true })
  try {
    connection.setBusyTimeout(BUSY_MS_MAX)
    await chmod(file, 0o600)
    await connection.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL;')
    await connection.exec(`PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = ${WAL_PAGES};`)
    const id = (await connection.get('PRAGMA application_id'))?.['application_id']
    const format = (await connection.get('PRAGMA user_version'))?.['user_version']
    const tables = await connection.all('SELECT name FROM sqlite_schema LIMIT 1')
    if (tables.length === 0) await connection.exec(`BEGIN; ${createTables()} COMMIT;`)
    else if (id !== HEALTH_APPLICATION_ID || format !== HEALTH_FORMAT)
      throw new KonorError('KONOR_ANALYTICS_STORE', `${file} is not a supported health history database`)
    // Reads only the first and last page of each table. A full integrity check of a gigabyte file would delay startup
    // by minutes.
    for (const resolution of RESOLUTIONS)
      await connection.get(`SELECT min(at), max(at) FROM ${TABLE[resolution]}`)
    return connection
  } catch (error) {
    await connection.close()
    throw error
  }
}

function measuresIn(row: SqlRow): HealthMeasures {
  const measures: HealthMeasures = {}
  for (const name of HEALTH_COLUMN_NAMES) {
    const value = row[name]
    if (typeof value === 'number') measures[name] = value
  }
  return measures
}

function rounded(value: number | undefined): number | null {
  return value === undefined ? null : Math.round(value)
}

/**
 * Identify the file type and format version. A file with other values is recreated, because the history is expendable.
 */
const HEALTH_APPLICATION_ID = 0x6b6f_6e68
const HEALTH_FORMAT = 1

/** Rows per INSERT. Binding their values blocks the event loop. SQLite allows 32,766 values in one statement. */
export const ROWS_PER_STATEMENT = 100

export const TABLE: Readonly<Record<Resolution, string>> = {
  '10s': 'health_10s',
  '1m': 'health_1m',
  '1h': 'health_1h',
}

const columns = HEALTH_COLUMN_NAMES.join(', ')

/**
 * The primary key starts with the time, so the rows of a bucket are contiguous. A write touches few pages, and expiry
 * deletes one range. In exchange, a node's history needs one point lookup per bucket.
 */
export function createTables(): string {
  const tables = RESOLUTIONS.map(
    resolution => `CREATE TABLE ${TABLE[resolution]} (
      at INTEGER NOT NULL, node INTEGER NOT NULL, ${HEALTH_COLUMN_NAMES.map(name => `${name} INTEGER`).join(', ')},
      PRIMARY KEY (at, node)
    ) WITHOUT ROWID;`,
  )
  return `
    ${tables.join('\n')}
    CREATE TABLE node (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, last INTEGER NOT NULL);
    CREATE TABLE stretch (
      resolution TEXT NOT NULL, at INTEGER NOT NULL, rows INTEGER NOT NULL, PRIMARY KEY (resolution, at)
    ) WITHOUT ROWID;
    PRAGMA application_id = ${HEALTH_APPLICATION_ID};
    PRAGMA user_version = ${HEALTH_FORMAT};`
}

/** Upserts the rows of one bucket, merging them with existing rows. */
function insertRows(rows: number): string {
  const values = Array.from(
    { length: rows },
    () => `(?, ?, ${HEALTH_COLUMN_NAMES.map(() => '?').join(', ')})`,
  )
  return `INSERT INTO health_10s (at, node, ${columns}) VALUES ${values.join(', ')}
    ON CONFLICT (at, node) DO UPDATE SET ${HEALTH_COLUMN_NAMES.map(merged).join(', ')}`
}

/** Rolls up the buckets `? <= at < ?` into the next coarser resolution. Idempotent. */
function rollUp(from: Resolution, to: Resolution): string {
  const lengthS = RESOLUTION_MS[to] / 1_000
  const sums = HEALTH_COLUMN_NAMES.map(name => `${HEALTH_COLUMNS[name]}(${name})`).join(', ')
  return `INSERT OR REPLACE INTO ${TABLE[to]} (at, node, ${columns})
    SELECT at / ${lengthS} * ${lengthS} AS begun, node, ${sums} FROM ${TABLE[from]}
    WHERE at >= ? AND at < ? GROUP BY begun, node`
}

/** Records the row count of each bucket `? <= at < ?`, to enforce the row limit. */
function countRows(resolution: Resolution): string {
  return `INSERT OR REPLACE INTO stretch (resolution, at, rows)
    SELECT '${resolution}', at, count(*) FROM ${TABLE[resolution]} WHERE at >= ? AND at < ? GROUP BY at`
}

/** Selects the rows of node `?` at the times in the JSON array `?`. */
function selectHistory(resolution: Resolution): string {
  return `SELECT at, ${columns} FROM json_each(?) AS wanted
    JOIN ${TABLE[resolution]} ON at = wanted.value AND node = ? ORDER BY at`
}

function merged(name: HealthColumn): string {
  const [mine, other] = [`health_10s.${name}`, `excluded.${name}`]
  const both =
    HEALTH_COLUMNS[name] === 'sum' ? `${mine} + ${other}` : `${HEALTH_COLUMNS[name]}(${mine}, ${other})`
  return `${name} = coalesce(${both}, ${mine}, ${other})`
}
