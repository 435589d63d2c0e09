import { createSocket } from 'node:dgram'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'

/**
 * Stay below the ephemeral port range. Otherwise a test with thousands of outgoing connections could take another
 * test's port before it is bound, or while its program restarts.
 */
const FROM = 20_000
const BELOW = 32_768
const TRIES_MAX = 100

/** A returned port stays free until its program binds it, so the probe alone could return it twice. */
const issued = new Set<number>()

/**
 * Returns a port on 127.0.0.1 that was free a moment ago. Prefer binding port 0. Use this only for programs that must
 * know their own or each other's ports before they start.
 */
export async function freePort(protocol: 'tcp' | 'udp' = 'tcp'): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const port = randomInt(FROM, BELOW)
    if (issued.has(port)) continue
    issued.add(port)
    if (await (protocol === 'tcp' ? isFreeTcpPort(port) : isFreeUdpPort(port))) return port
  }
  throw new Error(`${TRIES_MAX} ports between ${FROM} and ${BELOW} were taken.`)
}

async function isFreeTcpPort(port: number): Promise<boolean> {
  const server = createServer()
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening')
  } catch {
    return false
  }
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
