import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { nodeClock } from './node-clock.ts'

/** A client that has just connected gets this long to send its request. */
const FIRST_REQUEST_MS = 250

export interface Connections {
  /** Waits for the server to close. Ends all connections once no request is pending, or else after `limitMs`. */
  drain(limitMs: number): Promise<void>
  /** Ends all connections at once. */
  destroy(): void
}

/**
 * Tracks the connections of an HTTP server. Node's `close` waits forever for a client that has sent no request, and
 * `closeAllConnections` misses one that has not finished its TLS handshake.
 */
export function trackConnections(server: Server): Connections {
  const sockets = new Set<Socket>()
  const closed = new Promise(resolve => server.once('close', resolve))
  let pending = 0
  server.on('connection', socket => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  server.on('request', (_, response) => {
    pending++
    response.once('close', () => pending--)
  })
  const destroy = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  return {
    destroy,
    async drain(limitMs) {
      const dueMs = nodeClock.monotonicMs() + limitMs
      const check = (): void => {
        if (pending === 0 || nodeClock.monotonicMs() >= dueMs) destroy()
        cancel = nodeClock.startTimer(FIRST_REQUEST_MS, check)
      }
      let cancel = nodeClock.startTimer(FIRST_REQUEST_MS, check)
      await closed.finally(() => cancel())
    },
  }
}
