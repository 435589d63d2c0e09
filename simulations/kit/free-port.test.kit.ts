import { createSocket } from 'node:dgram'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/**
 * Stay below the ephemeral port range. Otherwise a test with thousands of outgoing connections could take another
 * test's port before it is bound, or while its program restarts.
 */
const FROM = 20_000
const BELOW = 32_768
const TRIES_MAX = 100

/**
 * A block has the returned port, the next one, which Vault also binds, and a lock. A returned port stays free until its
 * program binds it, so this process listens on the lock until it exits. No other test then gets the same block.
 */
const BLOCK_SIZE = 3

/**
 * Returns a port on 127.0.0.1 that was free a moment ago. Prefer binding port 0. Use this only for programs that must
 * know their own or each other's ports before they start.
 */
export async function freePort(protocol: 'tcp' | 'udp' = 'tcp'): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const port = FROM + BLOCK_SIZE * randomInt(Math.floor((BELOW - FROM) / BLOCK_SIZE))
    if ((await listenOn(port + BLOCK_SIZE - 1))?.unref() === undefined) continue
    if (await (protocol === 'tcp' ? isFreeTcpPort(port) : isFreeUdpPort(port))) return port
  }
  throw new Error(`${TRIES_MAX} ports between ${FROM} and ${BELOW} were taken.`)
}

async function listenOn(port: number): Promise<Server | undefined> {
  const server = createServer()
  return once(server.listen(port, '127.0.0.1'), 'listening').then(
    () => server,
    () => undefined,
  )
}

async function isFreeTcpPort(port: number): Promise<boolean> {
  const server = await listenOn(port)
  if (server === undefined) return false
  server.close()
  await once(server, 'close')
  return true
}

async function isFreeUdpPort(port: number): Promise<boolean> {
  const socket = createSocket('udp4')
  try {
    await once(socket.bind(port, '127.0.0.1'), 'listening')
  } catch {
    return false
  }
  socket.close()
  await once(socket, 'close')
  return true
}
