import { createSocket } from 'node:dgram'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'

/**
 * Systems give ports above these to outgoing connections: a test that opens thousands of connections would take
 * the port of another test between its choice and its use, or while a program that had it is started again.
 */
const FROM = 20_000
const BELOW = 32_768
const TRIES_MAX = 100

/**
 * A port of 127.0.0.1 that nobody used a moment ago. Prefer port 0 and asking what was bound; this is for
 * programs that must know their port, or each other's, before they start.
 */
export async function freePort(protocol: 'tcp' | 'udp' = 'tcp'): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const port = randomInt(FROM, BELOW)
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
