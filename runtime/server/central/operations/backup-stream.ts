// A backup as one stream: the SQLite file of the backup, followed by its keys as JSON (ADR 44).
import { createHash, type Hash } from 'node:crypto'
import { type FileHandle, open } from 'node:fs/promises'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { isMap } from '../../../../actors/domain/is-map.ts'

/** Key files by name, each in base64. */
export type BackupKeys = Readonly<Record<string, string>>

const KEYS_BYTES_MAX = 4 * 1024 * 1024
/** See "The Database Header" in https://www.sqlite.org/fileformat.html. */
const SQLITE = { magic: 'SQLite format 3\0', headerBytes: 100, pageSizeAt: 16, pageCountAt: 28 }

/** Yields the stream for an open backup file. */
export async function* encodeBackupStream(backup: FileHandle, keys: BackupKeys): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  for await (const chunk of backup.createReadStream({ autoClose: false }) as AsyncIterable<Buffer>) {
    hash.update(chunk)
    yield chunk
  }
  yield Buffer.from(`${JSON.stringify({ ...keys, sha256: checksumOf(hash, keys) })}\n`)
}

/**
 * Writes the backup in a stream to a new file, if given, and returns the keys with their `sha256`. Throws
 * `KONOR_JOURNAL_CORRUPT` if the stream is not a backup, is truncated or fails its checksum.
 */
export async function decodeBackupStream(stream: AsyncIterable<Buffer>, file?: string): Promise<BackupKeys> {
  const hash = createHash('sha256')
  const backup = file === undefined ? undefined : await open(file, 'wx', 0o600)
  // Holds the start of the stream until the header is complete, and later the keys.
  let rest: Buffer = Buffer.alloc(0)
  let missingBytes: number | undefined
  try {
    for await (const chunk of stream) {
      rest = Buffer.concat([rest, chunk])
      if (missingBytes === undefined && rest.length < SQLITE.headerBytes) continue
      missingBytes ??= databaseBytes(rest)
      if (missingBytes === undefined) throw notABackup()
      const part = rest.subarray(0, missingBytes)
      hash.update(part)
      await backup?.writeFile(part)
      missingBytes -= part.length
      rest = rest.subarray(part.length)
      if (rest.length > KEYS_BYTES_MAX) throw damaged('other data follows the backup')
    }
  } finally {
    await backup?.close()
  }
  if (missingBytes === undefined) throw rest.length === 0 ? damaged('the input is empty') : notABackup()
  if (missingBytes > 0) throw damaged(`the backup is truncated: at least ${missingBytes} bytes are missing`)
  if (rest.length === 0) throw damaged('the backup ends before its keys')
  const { sha256, ...keys } = parseKeys(rest) ?? fail('the keys after the journal are truncated or damaged')
  // A `FILE.keys` file has no checksum.
  if (sha256 === undefined) return keys
  if (sha256 !== checksumOf(hash, keys)) throw damaged('the backup fails its checksum')
  return { ...keys, sha256 }
}

/** Whether a file holds a saved stream. No SQLite page starts with a brace. */
export async function isBackupStream(file: string): Promise<boolean> {
  const handle = await open(file, 'r')
  try {
    const header = Buffer.alloc(SQLITE.headerBytes)
    await handle.read(header, 0, header.length, 0)
    const end = databaseBytes(header)
    if (end === undefined) return false
    return (await handle.read(Buffer.alloc(1), 0, 1, end)).buffer.toString() === '{'
  } finally {
    await handle.close()
  }
}

/** Undefined unless the bytes are a JSON object of strings. */
export function parseKeys(bytes: Buffer): BackupKeys | undefined {
  try {
    const keys: unknown = JSON.parse(bytes.toString('utf8'))
    if (!isMap(keys)) return undefined
    return Object.values(keys).every(key => typeof key === 'string') ? (keys as BackupKeys) : undefined
  } catch {
    // The parser's message would quote the keys.
    return undefined
  }
}

function databaseBytes(header: Buffer): number | undefined {
  if (header.toString('latin1', 0, SQLITE.magic.length) !== SQLITE.magic) return undefined
  const pageSize = header.readUInt16BE(SQLITE.pageSizeAt)
  return (pageSize === 1 ? 65_536 : pageSize) * header.readUInt32BE(SQLITE.pageCountAt)
}

function checksumOf(database: Hash, keys: BackupKeys): string {
  return database.update(JSON.stringify(keys)).digest('hex')
}

function notABackup(): KonorError {
  return damaged('the input is not a backup (decompress or decrypt it first)')
}

function fail(why: string): never {
  throw damaged(why)
}

function damaged(why: string): KonorError {
  return new KonorError('KONOR_JOURNAL_CORRUPT', `cannot restore: ${why}`, {
    help: 'Pass the complete output of `konor backup -`, or `cat FILE FILE.keys` for a backup in two files. With kubectl exec, use -i and not -t.',
  })
}
