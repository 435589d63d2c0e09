import { chmod, rm } from 'node:fs/promises'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { once } from 'node:events'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Connection } from './connection.ts'
import { WAL_PAGES } from './open-database.ts'
import type { SqliteStore } from './store.ts'
import { drainWriteAheadLog, shortenWriteAheadLog } from './write-ahead-log.ts'

/**
 * Maximum lifetime of a snapshot. Writes to the database file then resume, so that the write-ahead log cannot grow
 * forever.
 */
const SNAPSHOT_MS_MAX = 6 * 60 * 60 * 1_000

/** The socket protocol, with one line per message. */
const SNAPSHOT_READY = 'still\n'
export const BUSY = 'busy\n'
const READ_DONE = 'looked\n'
const SNAPSHOT_VALID = 'was still\n'

/**
 * Lets other local processes read the journal while this one writes it. While a reader is connected, the database file
 * is complete and unchanged, and appends go only to the write-ahead log. At the end, the reader learns whether the
 * file stayed unchanged throughout. Serves one reader at a time. Resolves to a function that closes the socket.
 */
export async function openSnapshotSocket(
  store: SqliteStore,
  socketPath: string,
): Promise<() => Promise<void>> {
  // This process holds the journal lock, so any existing socket is stale.
  await rm(socketPath, { force: true })
  const readers = new Set<Socket>()
  const server = createServer(socket => {
    readers.add(socket)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => readers.delete(socket))
    serveSnapshot(store, socket).catch(() => socket.destroy())
  })
  await listen(server, socketPath)
  await chmod(socketPath, 0o600)
  return async () => {
    const closed = once(server, 'close')
    server.close()
    for (const socket of readers) socket.destroy()
    await closed
  }
}

async function listen(server: Server, path: string): Promise<void> {
  server.listen(path)
  // Rejects if the server fails before it listens.
  await once(server, 'listening')
}

async function serveSnapshot(store: SqliteStore, socket: Socket): Promise<void> {
  const left = new Promise<void>(resolve => void socket.once('close', () => resolve()))
  const mine = { isValid: true }
  const isFirst = await store.turns.run(async () => {
    if (store.snapshot !== undefined) return false
    await drainWriteAheadLog(store.connection)
    await setCheckpointPages(store.connection, 0)
    store.snapshot = mine
    return true
  })
  if (!isFirst) {
    socket.end(BUSY)
    return
  }
  socket.setTimeout(SNAPSHOT_MS_MAX, () => socket.destroy())
  socket.once('data', () => socket.end(mine.isValid ? SNAPSHOT_VALID : BUSY))
  socket.write(SNAPSHOT_READY)
  await left
  await store.turns.run(async () => {
    store.snapshot = undefined
    await setCheckpointPages(store.connection, WAL_PAGES)
    await shortenWriteAheadLog(store.connection, store.paths.writeAheadLog)
  })
}

async function setCheckpointPages(connection: Connection, pages: number): Promise<void> {
  await connection.exec(`PRAGMA wal_autocheckpoint = ${pages}`)
}

/** A central that does not respond within this time counts as hung. */
const RESPONSE_TIMEOUT_MS = 60_000

/**
 * Asks the journal's writer to hold its database file unchanged. Returns undefined if nothing listens on the socket,
 * which means that the holder is not a central or is an older version. The returned function releases the snapshot,
 * and throws `KONOR_JOURNAL_BUSY` if the file changed meanwhile, which invalidates the read.
 */
export async function requestSnapshot(socketPath: string): Promise<(() => Promise<void>) | undefined> {
  const socket = connect(socketPath)
  // Errors surface as missing response lines.
  socket.on('error', () => socket.destroy())
  const opened = await new Promise<boolean>(resolve => {
    socket.once('connect', () => resolve(true))
    socket.once('close', () => resolve(false))
  })
  if (!opened) return undefined
  if ((await nextLine(socket)) !== SNAPSHOT_READY)
    throw busy('another reader is using it, or central is busy')
  return async () => {
    socket.write(READ_DONE)
    const answer = await nextLine(socket)
    socket.destroy()
    if (answer !== SNAPSHOT_VALID) throw busy('central resumed writing or exited')
  }
}

async function nextLine(socket: Socket): Promise<string> {
  if (socket.destroyed) return ''
  socket.setTimeout(RESPONSE_TIMEOUT_MS, () => socket.destroy())
  const line = await new Promise<string>(resolve => {
    socket.once('data', data => resolve(data.toString('latin1')))
    socket.once('close', () => resolve(''))
  })
  socket.setTimeout(0)
  return line
}

function busy(why: string): KonorError {
  return new KonorError(
    'KONOR_JOURNAL_BUSY',
    `cannot read the journal of the running central: ${why}. Try again`,
  )
}
