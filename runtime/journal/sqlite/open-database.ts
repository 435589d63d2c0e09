import { stat } from 'node:fs/promises'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unlessMissing } from '../../lib/io/system-error.ts'
import { corruptJournal, damagedJournal } from '../journal-errors.ts'
import { Connection, numberIn, type ReadMode, textIn } from './connection.ts'
import { NEW_META, writeMeta } from './meta.ts'

export const PAGE_BYTES = 4096
/** Write-ahead log size, in pages, at which a commit also checkpoints into the database file. */
export const WAL_PAGES = 1_000
/** Two processes that start together each hold a shared lock briefly, and one must outwait the other. */
const BUSY_TIMEOUT_MS = 200

export interface DatabaseOptions {
  /** Creates a missing database instead of throwing `KONOR_JOURNAL_MISSING`. */
  readonly create: boolean
  /** Maximum file size, beyond which writes fail with `KONOR_JOURNAL_FULL`. Default: the file system's limit. */
  readonly sizeBytesMax?: number
  /** Opens the database read-only. */
  readonly reading?: ReadMode
}

/**
 * Opens a journal's database exclusively across all processes. A second open throws `KONOR_JOURNAL_LOCKED`. Recognizes
 * a foreign file before changing anything.
 */
export async function openDatabase(file: string, options: DatabaseOptions): Promise<Connection> {
  if (!options.create && !(await pathExists(file))) {
    throw new KonorError('KONOR_JOURNAL_MISSING', `no journal found at ${file}`)
  }
  const connection = await Connection.open(file, options)
  try {
    connection.setBusyTimeout(BUSY_TIMEOUT_MS)
    await connection.exec('PRAGMA locking_mode = EXCLUSIVE')
    const isNew = await identify(connection, file)
    if (isNew && !options.create) {
      throw corruptJournal(`${file} is empty but used to contain a journal: restore a backup`)
    }
    if (options.reading === undefined) await setPragmas(connection, options)
    if (isNew) await createTables(connection)
    await assertSchema(connection)
    return connection
  } catch (error) {
    await connection.close()
    throw error
  }
}

/** Returns whether the file is still empty. Throws unless it is empty or a journal in a known format. */
async function identify(connection: Connection, file: string): Promise<boolean> {
  const applicationId = await pragma(connection, 'application_id')
  const formatVersion = await pragma(connection, 'user_version')
  if (applicationId === 0 && formatVersion === 0) {
    const tables = await connection.all('SELECT name FROM sqlite_schema LIMIT 1')
    if (tables.length === 0) return true
  }
  if (applicationId !== APPLICATION_ID) throw foreign(file, 'it is a database of another application')
  if (formatVersion > FORMAT_VERSION) {
    throw new KonorError(
      'KONOR_JOURNAL_NEWER_FORMAT',
      `${file} has format ${formatVersion}, but this version supports up to ${FORMAT_VERSION}`,
    )
  }
  if (formatVersion < 1) throw foreign(file, 'it has no format version')
  return false
}

async function setPragmas(connection: Connection, { sizeBytesMax }: DatabaseOptions): Promise<void> {
  // On macOS, a plain fsync leaves the data in the drive's cache. This also covers checkpoints.
  await connection.exec('PRAGMA fullfsync = ON')
  await connection.exec(`PRAGMA page_size = ${PAGE_BYTES}`)
  const mode = await connection.get('PRAGMA journal_mode = WAL')
  if (mode === undefined || textIn(mode, 'journal_mode') !== 'wal') {
    throw new KonorError('KONOR_JOURNAL_IO', "the journal's file system does not support a write-ahead log")
  }
  await connection.exec(`
    PRAGMA synchronous = FULL;
    PRAGMA wal_autocheckpoint = ${WAL_PAGES};
    PRAGMA temp_store = MEMORY;
    PRAGMA cell_size_check = ON;
    PRAGMA trusted_schema = OFF;
  `)
  if (sizeBytesMax !== undefined) {
    await connection.exec(`PRAGMA max_page_count = ${Math.max(1, Math.floor(sizeBytesMax / PAGE_BYTES))}`)
  }
}

async function createTables(connection: Connection): Promise<void> {
  await connection.transaction(async () => {
    for (const sql of Object.values(SCHEMA)) await connection.exec(sql)
    await writeMeta(connection, NEW_META)
    await connection.exec(
      `PRAGMA application_id = ${APPLICATION_ID}; PRAGMA user_version = ${FORMAT_VERSION}`,
    )
  })
}

/**
 * Upgrades a journal to the current format. Call it before writing anything that an older release would misread. Older
 * releases then reject the file with an explicit error.
 */
export async function upgradeDatabase(connection: Connection): Promise<void> {
  if ((await pragma(connection, 'user_version')) === FORMAT_VERSION) return
  await connection.transaction(() => connection.exec(UPGRADE))
}

/** Verifies the header and the schema. A flipped bit there would make SQLite misread intact pages. */
async function assertSchema(connection: Connection): Promise<void> {
  const rows = await connection.all('SELECT name, sql FROM sqlite_schema')
  const found = new Map(rows.map(row => [textIn(row, 'name'), textIn(row, 'sql')]))
  const expected = Object.entries(schemaOf(await pragma(connection, 'user_version')))
  const same = found.size === expected.length && expected.every(([name, sql]) => found.get(name) === sql)
  const vacuum = await pragma(connection, 'auto_vacuum')
  const pageBytes = await pragma(connection, 'page_size')
  if (same && vacuum === 0 && pageBytes === PAGE_BYTES) return
  throw damagedJournal('its schema was modified')
}

async function pragma(connection: Connection, name: string): Promise<number> {
  const row = await connection.get(`PRAGMA ${name}`)
  return row === undefined ? 0 : numberIn(row, name)
}

function foreign(file: string, why: string): KonorError {
  return new KonorError('KONOR_JOURNAL_FOREIGN', `${file} is not a journal: ${why}`)
}

export async function pathExists(file: string): Promise<boolean> {
  return (await unlessMissing(stat(file))) !== undefined
}

/** 'KNRJ' in the database header distinguishes a journal from other SQLite files. */
const APPLICATION_ID = 0x4b4e524a
/**
 * Stored in the header as `user_version`. Any change to a table or to the record hash is a new format. Format 2 stores
 * blobs as deltas and compresses checkpoints (ADR 16).
 */
export const FORMAT_VERSION = 2

/**
 * The tables by name, exactly as they appear in `sqlite_schema`. An opened file is compared with this text to detect a
 * damaged schema before use.
 *
 * - `record.prev_hash` is not stored. It is the hash of the previous row or of the anchor.
 * - `blob.named_seq` is the last sequence number whose append referenced the blob.
 * - `blob.base` defines `bytes`: raw if null, compressed if 0, otherwise a compressed delta against the blob with that
 *   key.
 * - `checkpoint.packed` is 1 if `state` is compressed.
 * - `segment` lists the archive files in use, whose records are no longer rows. `archive` holds their bytes, only in a
 *   backup. Its row 0 holds the backup's last sequence number.
 * - `meta` has one row. `seal` is a digest of the preceding columns, and `settled` counts resolved ambiguous commits.
 */
export const SCHEMA: Readonly<Record<string, string>> = {
  record: `CREATE TABLE record (
  seq INTEGER PRIMARY KEY,
  id TEXT NOT NULL,
  timeline INTEGER NOT NULL,
  epoch INTEGER NOT NULL,
  time_ms INTEGER NOT NULL,
  wall_ms INTEGER NOT NULL,
  payload BLOB NOT NULL,
  outputs BLOB NOT NULL,
  hash BLOB NOT NULL
)`,
  record_id: 'CREATE UNIQUE INDEX record_id ON record (id)',
  blob: `CREATE TABLE blob (
  key INTEGER PRIMARY KEY,
  named_seq INTEGER NOT NULL,
  digest BLOB NOT NULL,
  bytes BLOB NOT NULL
, base INTEGER)`,
  blob_digest: 'CREATE UNIQUE INDEX blob_digest ON blob (digest)',
  checkpoint: `CREATE TABLE checkpoint (
  seq INTEGER PRIMARY KEY,
  state_hash BLOB NOT NULL,
  seal BLOB NOT NULL,
  state BLOB NOT NULL
, packed INTEGER)`,
  segment: `CREATE TABLE segment (
  from_seq INTEGER PRIMARY KEY,
  to_seq INTEGER NOT NULL,
  last_hash BLOB NOT NULL,
  digest BLOB NOT NULL,
  size_bytes INTEGER NOT NULL
)`,
  archive: `CREATE TABLE archive (
  from_seq INTEGER PRIMARY KEY,
  bytes BLOB NOT NULL
)`,
  meta: `CREATE TABLE meta (
  key INTEGER PRIMARY KEY CHECK (key = 1),
  timeline INTEGER NOT NULL,
  anchor_seq INTEGER NOT NULL,
  anchor_hash BLOB NOT NULL,
  seal BLOB NOT NULL,
  settled INTEGER NOT NULL
)`,
}

/** The columns that format 2 added, as SQLite writes them into the schema: after a comma, before the last bracket. */
const ADDED: Readonly<Record<string, string>> = { blob: ', base INTEGER', checkpoint: ', packed INTEGER' }

/** Returns the tables of the current or an older format. */
export function schemaOf(formatVersion: number): Readonly<Record<string, string>> {
  if (formatVersion === FORMAT_VERSION) return SCHEMA
  return Object.fromEntries(
    Object.entries(SCHEMA).map(([name, sql]) => [name, sql.replace(ADDED[name] ?? '', '')]),
  )
}

/** Upgrades a journal from format 1 to format 2 without changing its content. */
const UPGRADE = [
  ...Object.entries(ADDED).map(([table, column]) => `ALTER TABLE ${table} ADD COLUMN ${column.slice(2)}`),
  `PRAGMA user_version = ${FORMAT_VERSION}`,
].join('; ')
