import { chmodSync, chownSync, lstatSync, mkdirSync, renameSync, type Stats, unlinkSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { dirname } from 'node:path'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { DialLocal, ListenLocal } from '../../runtime/lib/ports/local-stream.ts'
import { defaultSocketPath, thisSocketHost } from './default-socket-path.ts'

const SOCKET_MODE = 0o660
const OWNER_ONLY = 0o700
/** Connections that the kernel may hold until they are accepted; beyond it connecting fails (EAGAIN on Linux). */
const BACKLOG = 4_096

export const dialUnixSocket: DialLocal = path => connect(path)

/** Which users may use the socket. */
export interface SocketAccess {
  /** Default 0660. */
  readonly mode?: number
  /** The number of the group that it belongs to; default: the agent's own. */
  readonly gid?: number
}

/**
 * Listens on a Unix socket; its file goes away with it. Throws `KONOR_SOCKET_IN_USE` when a living agent serves the
 * path, `KONOR_SOCKET_PATH_INVALID` when nothing can be made there, or not for this group.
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

/** The socket file is never wider than its mode, not even between bind and chmod: bind happens inside the call. */
function bindWithMode(mode: number, bind: () => void): void {
  let before: number | undefined
  try {
    before = process.umask(0o777 & ~mode)
  } catch {
    // A worker thread may not change it; the mode is set right after binding there.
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

/** What `sockaddr_un` holds on the smallest of the usual systems, without its NUL. */
const PATH_MAX_BYTES = 103
const FOLDER_MODE = 0o755

/**
 * Makes `path` free to be bound: creates the folder of the default path, removes the socket file of an agent that is
 * dead, and refuses with `KONOR_SOCKET_IN_USE` when somebody answers there. Anything that is not a socket is left
 * alone (`KONOR_SOCKET_PATH_INVALID`).
 */
async function claimSocketPath(path: string): Promise<void> {
  if (Buffer.byteLength(path) > PATH_MAX_BYTES) {
    throw pathInvalid(path, `exceeds the limit of ${PATH_MAX_BYTES} bytes for a socket path`)
  }
  if (path === defaultSocketPath(thisSocketHost())) makeFolder(path)
  const found = statOf(path)
  if (found === undefined) return
  if (!found.isSocket()) throw pathInvalid(path, 'is not a socket')
  if (await answers(path)) throw inUse(path)
  removeDead(path, found)
}

/** Refusal for a path that another agent serves. */
export function inUse(path: string, cause?: unknown): KonorError {
  const message = `another agent is listening on ${path}: stop it, or use a different --socket`
  return new KonorError('KONOR_SOCKET_IN_USE', message, { cause, details: { path } })
}

/** Refusal for a path that cannot hold a socket. */
function pathInvalid(path: string, why: string, cause?: unknown): KonorError {
  return new KonorError('KONOR_SOCKET_PATH_INVALID', `${path} ${why}`, { cause, details: { path } })
}

/**
 * Between the look and the removal another agent may have put its own live socket there. The file is moved aside first
 * and only removed when it is the one that was found dead; otherwise it goes back.
 */
function removeDead(path: string, dead: Stats): void {
  const aside = `${path}.${process.pid}.dead`
  renameSync(path, aside)
  const moved = lstatSync(aside)
  if (moved.ino !== dead.ino || moved.dev !== dead.dev) {
    renameSync(aside, path)
    throw inUse(path)
  }
  unlinkSync(aside)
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

/** Whether somebody accepts connections there. A full backlog or a refused permission is a living one too. */
function answers(path: string): Promise<boolean> {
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
