import { chmod, rm } from 'node:fs/promises'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { once } from 'node:events'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Connection } from './connection.ts'
import { WAL_PAGES } from './open-database.ts'
import type { SqliteStore } from './store.ts'
import { drainWriteAheadLog, shortenWriteAheadLog } from './write-ahead-log.ts'

/**
 * After so long the database file is written again, even while another process reads it: the write-ahead log must not
 * grow for ever.
 */
export const STILL_MS_MAX = 6 * 60 * 60 * 1_000

/** What is said at the door: a line each. */
const STILL = 'still\n'
export const BUSY = 'busy\n'
const LOOKED = 'looked\n'
const WAS_STILL = 'was still\n'

/**
 * Lets other processes of this machine read the journal while this one writes it. For as long as one is connected, the
 * database file is complete and does not change: appends go on in the write-ahead log alone. At the end it is told
 * whether the file was still all the time. One process at a time is let in. Resolves to what closes the door.
 */
export async function openStillDoor(store: SqliteStore, door: string): Promise<() => Promise<void>> {
  // The journal's lock is ours, so the process that left a socket here is dead.
  await rm(door, { force: true })
  const visitors = new Set<Socket>()
  const server = createServer(socket => {
    visitors.add(socket)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => visitors.delete(socket))
    receive(store, socket).catch(() => socket.destroy())
  })
  await listen(server, door)
  await chmod(door, 0o600)
  return async () => {
    const closed = once(server, 'close')
    server.close()
    for (const socket of visitors) socket.destroy()
    await closed
  }
}

async function listen(server: Server, path: string): Promise<void> {
  server.listen(path)
  // Rejects when the server fails before it listens.
  await once(server, 'listening')
}

async function receive(store: SqliteStore, socket: Socket): Promise<void> {
  const left = new Promise<void>(resolve => void socket.once('close', () => resolve()))
  const mine = { wasStill: true }
  const isFirst = await store.turns.take(async () => {
    if (store.still !== undefined) return false
    await drainWriteAheadLog(store.connection)
    await setCheckpointPages(store.connection, 0)
    store.still = mine
    return true
  })
  if (!isFirst) {
    socket.end(BUSY)
    return
  }
  socket.setTimeout(STILL_MS_MAX, () => socket.destroy())
  socket.once('data', () => socket.end(mine.wasStill ? WAS_STILL : BUSY))
  socket.write(STILL)
  await left
  await store.turns.take(async () => {
    store.still = undefined
    await setCheckpointPages(store.connection, WAL_PAGES)
    await shortenWriteAheadLog(store.connection, store.paths.writeAheadLog)
  })
}

async function setCheckpointPages(connection: Connection, pages: number): Promise<void> {
  await connection.exec(`PRAGMA wal_autocheckpoint = ${pages}`)
}

/** A central that does not answer for so long hangs. */
const ANSWER_MS_MAX = 60_000

/**
 * Asks the process that writes a journal to keep its database file still. Undefined when nobody is at the door: what
 * holds the journal then is no central, or one of an older version. What is returned ends it, and throws
 * `KONOR_JOURNAL_BUSY` when the file has moved meanwhile, so that what was read of it is worth nothing.
 */
export async function askStill(door: string): Promise<(() => Promise<void>) | undefined> {
  const socket = connect(door)
  // An answer that does not come is told by the lines that are missing.
  socket.on('error', () => socket.destroy())
  const opened = await new Promise<boolean>(resolve => {
    socket.once('connect', () => resolve(true))
    socket.once('close', () => resolve(false))
  })
  if (!opened) return undefined
  if ((await nextLine(socket)) !== STILL) throw busy('another reader is using it, or central is busy')
  return async () => {
    socket.write(LOOKED)
    const answer = await nextLine(socket)
    socket.destroy()
    if (answer !== WAS_STILL) throw busy('central resumed writing or exited')
  }
}

async function nextLine(socket: Socket): Promise<string> {
  if (socket.destroyed) return ''
  socket.setTimeout(ANSWER_MS_MAX, () => socket.destroy())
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
