import { stat } from 'node:fs/promises'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { Connection, numberIn, type ReadMode, textIn } from './connection.ts'
import { NEW_META, writeMeta } from './meta.ts'

export const PAGE_BYTES = 4096
/** Pages of the write-ahead log after which a commit also copies them into the database file. */
export const WAL_PAGES = 1_000
/** Two processes that start at once each hold a shared lock for a moment; one of them must outlast it. */
const BUSY_TIMEOUT_MS = 200

export interface DatabaseOptions {
  /** Make the database when there is none; otherwise that is `KONOR_JOURNAL_MISSING`. */
  readonly create: boolean
  /** Beyond this the file does not grow: `KONOR_JOURNAL_FULL`. Default: as far as its file system allows. */
  readonly sizeBytesMax?: number
  /** Opens it for reading only. */
  readonly reading?: ReadMode
}

/**
 * Opens a journal's database as its only user, in any process, until it is closed; another one is
 * `KONOR_JOURNAL_LOCKED`. Tells a journal from a foreign file before it changes anything.
 */
export async function openDatabase(file: string, options: DatabaseOptions): Promise<Connection> {
  if (!options.create && !(await isThere(file))) {
    throw new KonorError('KONOR_JOURNAL_MISSING', `no journal found at ${file}`)
  }
  const connection = await Connection.open(file, options)
  try {
    connection.setBusyTimeout(BUSY_TIMEOUT_MS)
    await connection.exec('PRAGMA locking_mode = EXCLUSIVE')
    const isNew = await identify(connection, file)
    if (isNew && !options.create) {
      throw new KonorError(
        'KONOR_JOURNAL_CORRUPT',
        `${file} is empty but used to contain a journal: restore a backup`,
      )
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

/** Whether the file is empty still. Throws unless it is that, or a journal of a format that we know. */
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
 * Makes a journal of an older format one of ours, before the first thing is written that an older program would
 * misread: from then on it refuses the file by name.
 */
export async function upgradeDatabase(connection: Connection): Promise<void> {
  if ((await pragma(connection, 'user_version')) === FORMAT_VERSION) return
  await connection.transaction(() => connection.exec(UPGRADE))
}

/** The header and the schema hold what we wrote: a flipped bit there would make SQLite misread sound pages. */
async function assertSchema(connection: Connection): Promise<void> {
  const rows = await connection.all('SELECT name, sql FROM sqlite_schema')
  const found = new Map(rows.map(row => [textIn(row, 'name'), textIn(row, 'sql')]))
  const expected = Object.entries(schemaOf(await pragma(connection, 'user_version')))
  const same = found.size === expected.length && expected.every(([name, sql]) => found.get(name) === sql)
  const vacuum = await pragma(connection, 'auto_vacuum')
  const pageBytes = await pragma(connection, 'page_size')
  if (same && vacuum === 0 && pageBytes === PAGE_BYTES) return
  throw new KonorError('KONOR_JOURNAL_CORRUPT', 'the journal is damaged: its schema was modified')
}

async function pragma(connection: Connection, name: string): Promise<number> {
  const row = await connection.get(`PRAGMA ${name}`)
  return row === undefined ? 0 : numberIn(row, name)
}

function foreign(file: string, why: string): KonorError {
  return new KonorError('KONOR_JOURNAL_FOREIGN', `${file} is not a journal: ${why}`)
}

export async function isThere(file: string): Promise<boolean> {
  try {
    await stat(file)
    return true
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return false
    throw error
  }
}

/** 'KNRJ' in the database header: what tells a journal from any other SQLite file. */
const APPLICATION_ID = 0x4b4e524a
/**
 * In the header as `user_version`. A change of any table, or of the record hash, is a new format. The second one
 * stores blobs as differences, and checkpoints packed (ADR 16).
 */
export const FORMAT_VERSION = 2

/**
 * The tables, by name, exactly as they stand in `sqlite_schema`: an opened file is compared with this text,
 * so that a damaged schema is found before it is used.
 *
 * `record.prev_hash` is not stored: it is the hash of the row before, or the anchor's. `blob.named_seq` is
 * the last sequence whose append named the blob, and `blob.base` says what `bytes` is: null, the blob as it is;
 * 0, the blob packed; otherwise a packed difference to the blob of that key. `checkpoint.packed` is 1 when
 * `state` is. `segment` lists the archive files in use, whose records are no rows any more; `archive` holds
 * those files' bytes, in a backup only. `meta` has one row; `seal` is a digest of what stands before it,
 * `settled` counts the ambiguous commits that were settled.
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

/** What the second format added, as SQLite writes it into the schema: a comma before the last bracket. */
const ADDED: Readonly<Record<string, string>> = { blob: ', base INTEGER', checkpoint: ', packed INTEGER' }

/** The tables of a journal of this format or an older one. */
export function schemaOf(formatVersion: number): Readonly<Record<string, string>> {
  if (formatVersion === FORMAT_VERSION) return SCHEMA
  return Object.fromEntries(
    Object.entries(SCHEMA).map(([name, sql]) => [name, sql.replace(ADDED[name] ?? '', '')]),
  )
}

/** Makes a journal of the first format one of the second; what it holds stays as it is. */
const UPGRADE = [
  ...Object.entries(ADDED).map(([table, column]) => `ALTER TABLE ${table} ADD COLUMN ${column.slice(2)}`),
  `PRAGMA user_version = ${FORMAT_VERSION}`,
].join('; ')
