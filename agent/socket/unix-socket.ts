import { chmodSync, chownSync, lstatSync, mkdirSync, renameSync, type Stats, unlinkSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { dirname } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { DialLocal, ListenLocal } from '../../runtime/lib/ports/local-stream.ts'
import { defaultSocketPath, thisSocketHost } from './default-socket-path.ts'

const SOCKET_MODE = 0o660
const OWNER_ONLY = 0o700
/** The listen backlog. Beyond it, connecting fails (EAGAIN on Linux). */
const BACKLOG = 4_096

export const dialUnixSocket: DialLocal = path => connect(path)

/** Controls which users may use the socket. */
export interface SocketAccess {
  /** Default: 0660. */
  readonly mode?: number
  /** The ID of the owning group. Default: the agent's own. */
  readonly gid?: number
}

/**
 * Listens on a Unix socket, and removes its file on close. Throws `KONOR_SOCKET_IN_USE` if a live agent serves the
 * path, and `KONOR_SOCKET_PATH_INVALID` if the socket cannot be created there or assigned to the group.
 */
export function unixSocketListener({ mode = SOCKET_MODE, gid }: SocketAccess): ListenLocal {
  return async ({ path, onStream, onError }) => {
    await claimSocketPath(path)
    const server = createServer(onStream)
    await new Promise<void>((resolve, reject) => {
      server.once('error', cause => reject(listenFailure(path, cause)))
      // The socket belongs to another group until `chown` below, and that group may not use it.
      const first = gid === undefined ? mode : mode & OWNER_ONLY
      bindWithMode(first, () => server.listen({ path, backlog: BACKLOG }, resolve))
    })
    try {
      if (gid !== undefined) chownSync(path, -1, gid)
    } catch (cause) {
      server.close()
      throw pathInvalid(path, `cannot be assigned to group ${gid}: the agent's user is not a member`, cause)
    }
    chmodSync(path, mode)
    server.on('error', onError)
    return () => new Promise<void>(resolve => server.close(() => resolve()))
  }
}

/** Listens on a Unix socket with mode 0660. */
export const listenUnixSocket: ListenLocal = unixSocketListener({})

/**
 * Sets the umask during the synchronous bind, so that the socket is never more permissive than `mode`, even before
 * `chmod`.
 */
function bindWithMode(mode: number, bind: () => void): void {
  let before: number | undefined
  try {
    before = process.umask(0o777 & ~mode)
  } catch {
    // A worker thread cannot change the umask. `chmod` sets the mode right after the bind.
  }
  try {
    bind()
  } finally {
    if (before !== undefined) process.umask(before)
  }
}

function listenFailure(path: string, cause: NodeJS.ErrnoException): KonorError {
  if (cause.code === 'EADDRINUSE') return inUse(path, cause)
  return pathInvalid(
    path,
    `cannot be used as a socket (${cause.code ?? cause.message}): use a different --socket`,
    cause,
  )
}

/** The smallest `sockaddr_un` path on common systems, excluding the NUL. */
export const PATH_MAX_BYTES = 103
const FOLDER_MODE = 0o755

/**
 * Prepares `path` for binding: creates the default path's folder and removes a stale socket file. Throws
 * `KONOR_SOCKET_IN_USE` if a process is listening there, and `KONOR_SOCKET_PATH_INVALID` for a file that is not a
 * socket, which it leaves untouched.
 */
async function claimSocketPath(path: string): Promise<void> {
  if (Buffer.byteLength(path) > PATH_MAX_BYTES) {
    throw pathInvalid(path, `exceeds the limit of ${PATH_MAX_BYTES} bytes for a socket path`)
  }
  if (path === defaultSocketPath(thisSocketHost())) makeFolder(path)
  const found = statOf(path)
  if (found === undefined) return
  if (!found.isSocket()) throw pathInvalid(path, 'is not a socket')
  if (await isListening(path)) throw inUse(path)
  removeStaleSocket(path, found)
}

export function inUse(path: string, cause?: unknown): KonorError {
  const message = `another agent is listening on ${path}: stop it, or use a different --socket`
  return new KonorError('KONOR_SOCKET_IN_USE', message, { cause, details: { path } })
}

function pathInvalid(path: string, why: string, cause?: unknown): KonorError {
  return new KonorError('KONOR_SOCKET_PATH_INVALID', `${path} ${why}`, { cause, details: { path } })
}

/**
 * Guards against a TOCTOU race in which another agent binds the path between the check and the removal. It renames the
 * file first, and deletes it only if it is still the stale inode. Otherwise it restores the file.
 */
function removeStaleSocket(path: string, dead: Stats): void {
  const stalePath = `${path}.${process.pid}.dead`
  renameSync(path, stalePath)
  const moved = lstatSync(stalePath)
  if (moved.ino !== dead.ino || moved.dev !== dead.dev) {
    renameSync(stalePath, path)
    throw inUse(path)
  }
  unlinkSync(stalePath)
}

function makeFolder(path: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE })
  } catch (cause) {
    throw pathInvalid(path, 'is in a directory that cannot be created: use a different --socket', cause)
  }
}

function statOf(path: string): Stats | undefined {
  try {
    return lstatSync(path)
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'ENOENT') return undefined
    throw pathInvalid(path, 'cannot be accessed', cause)
  }
}

/** Whether a process is listening at the path. A full backlog or a permission error also counts as live. */
function isListening(path: string): Promise<boolean> {
  return new Promise(resolve => {
    const probe = connect(path)
    probe.once('connect', () => {
      probe.destroy()
      resolve(true)
    })
    probe.once('error', error => {
      const code = 'code' in error ? error.code : undefined
      resolve(code !== 'ECONNREFUSED' && code !== 'ENOENT')
    })
  })
}
