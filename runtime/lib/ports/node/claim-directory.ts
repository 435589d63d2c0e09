import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { rm, stat } from 'node:fs/promises'
import { type Server, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasErrorCode } from '../../io/system-error.ts'

/** Releases the lock. Idempotent. */
export type ReleaseDirectory = () => Promise<void>

/**
 * Locks a directory for the lifetime of this process. Returns `undefined` if another live process holds the lock.
 *
 * The lock is a bound Unix socket named after the directory's device and inode, so all paths to a directory share one
 * lock, and the kernel releases it however the process exits. On Linux the socket is abstract: it leaves no file, and
 * is scoped to one network namespace. On Windows it is a named pipe, which leaves no file either.
 */
export async function claimDirectory(path: string): Promise<ReleaseDirectory | undefined> {
  const { dev, ino } = await stat(path)
  const name = `konor-${createHash('sha256').update(`${dev}:${ino}`).digest('hex').slice(0, 32)}`
  if (process.platform === 'linux') return releaseOf(await bind(`\0${name}`))
  if (process.platform === 'win32') return releaseOf(await bind(`\\\\.\\pipe\\${name}`))
  const file = join(tmpdir(), name)
  const bound = await bind(file)
  if (bound !== undefined || (await isAlive(file))) return releaseOf(bound)
  await rm(file, { force: true })
  return releaseOf(await bind(file))
}

async function bind(name: string): Promise<Server | undefined> {
  const server = createServer(socket => socket.destroy())
  server.unref()
  server.listen(name)
  try {
    await once(server, 'listening')
    return server
  } catch (error) {
    if (hasErrorCode(error, 'EADDRINUSE')) return undefined
    throw error
  }
}

async function isAlive(file: string): Promise<boolean> {
  const socket = connect(file)
  try {
    await once(socket, 'connect')
    return true
  } catch {
    // No process is listening, so a crashed process left the file.
    return false
  } finally {
    socket.destroy()
  }
}

function releaseOf(server: Server | undefined): ReleaseDirectory | undefined {
  if (server === undefined) return undefined
  return async () => {
    if (!server.listening) return
    server.close()
    await once(server, 'close')
  }
}
