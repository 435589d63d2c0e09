// Reads which sockets a set of processes listens on. Only Linux shows that without another program.
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync, readSync } from 'node:fs'

/** A server opens its listeners before its many connections. */
const DESCRIPTORS_MAX = 1_024
const READ_BYTES = 16 * 1024
/** The address, port, owner and inode of a socket in the state LISTEN. */
const TCP_LISTENER = /^ *\d+: (\w+):(\w+) \S+ 0A \S+ \S+ \S+ +(\d+) +\d+ (\d+)/gm
const TCP_OTHER = /^ *\d+: \S+ \S+ (?!0A)\w\w /m
/** The inode and path of a socket that accepts connections. */
const UNIX_LISTENER = /^\S+ \S+ \S+ 00010000 \S+ \S+ +(\d+) (.+)$/gm

export interface Listeners {
  /** Each TCP port, and whether it is open on all addresses. */
  readonly ports: ReadonlyMap<number, boolean>
  /** The number of ports and Unix sockets. */
  readonly count: number
}

export function listenersOf(pids: readonly number[]): Listeners {
  const [inodes, hiddenOwners] = [new Set<string>(), new Set<string>()]
  for (const pid of pids)
    try {
      for (const inode of socketInodesOf(pid)) inodes.add(inode)
    } catch {
      // Root in a container cannot see the descriptors of another user. That user's sockets stand in for them.
      hiddenOwners.add(/^Uid:\s+\d+\s+(\d+)/m.exec(readOrEmpty(`/proc/${pid}/status`))?.[1] ?? '')
    }
  const ports = new Map<number, boolean>()
  if (inodes.size === 0 && hiddenOwners.size === 0) return { ports, count: 0 }
  const table = tcpListeners('/proc/net/tcp') + tcpListeners('/proc/net/tcp6')
  for (const [, address = '', hex = '', owner = '', inode = ''] of table.matchAll(TCP_LISTENER)) {
    const port = Number.parseInt(hex, 16)
    if (inodes.has(inode) || hiddenOwners.has(owner))
      ports.set(port, ports.get(port) === true || /^0+$/.test(address))
  }
  const unix = [...readOrEmpty('/proc/net/unix').matchAll(UNIX_LISTENER)]
  return { ports, count: ports.size + unix.filter(([, inode = '']) => inodes.has(inode)).length }
}

/** Throws if the process hides its descriptors, or has exited. */
function socketInodesOf(pid: number): string[] {
  const descriptors = readdirSync(`/proc/${pid}/fd`).filter(name => Number(name) < DESCRIPTORS_MAX)
  return descriptors.flatMap(name => {
    try {
      return /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${name}`))?.[1] ?? []
    } catch (thrown) {
      if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return []
      throw thrown
    }
  })
}

/** Returns the start of a table, which has the listeners. The rest can be megabytes of connections. */
function tcpListeners(path: string): string {
  let [text, file] = ['', -1]
  try {
    file = openSync(path, 'r')
    const buffer = Buffer.allocUnsafe(READ_BYTES)
    for (let size = 1; size > 0 && !TCP_OTHER.test(text.slice(-READ_BYTES));)
      text += buffer.toString('latin1', 0, (size = readSync(file, buffer)))
  } catch {
    // The system has no /proc, or no IPv6.
  } finally {
    if (file >= 0) closeSync(file)
  }
  return text
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    // The system has no /proc, or the process has exited.
    return ''
  }
}
