import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer, isIPv4 } from 'node:net'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { formatGossipAddress, type GossipAddress } from './gossip-address.ts'
import type { DatagramPort, GossipSockets, StreamHandlers, StreamListener } from './gossip-sockets.ts'
import { RECEIVE_BUFFER_BYTES, STREAM_BACKLOG } from './udp-limits.ts'

/** UDP, TCP and the event loop of this process. */
export const nodeSockets: GossipSockets = {
  bindDatagrams,
  listen,
  dial: ({ host, port }) => connect({ host, port, noDelay: true }),
  nextTurn(act) {
    const turn = setImmediate(act)
    return () => clearImmediate(turn)
  },
}

/** `host` must be an IP address. Avoids Node's `isIPv6`, whose first calls take milliseconds and slow the start. */
function isIPv6Host(host: string): boolean {
  return host.includes(':')
}

async function bindDatagrams(address: GossipAddress): Promise<DatagramPort> {
  const socket = createSocket({
    type: isIPv6Host(address.host) ? 'udp6' : 'udp4',
    recvBufferSize: RECEIVE_BUFFER_BYTES,
    // All addresses are numeric, so bypass the system resolver and its thread pool.
    lookup: (host, _options, done) => done(null, host, isIPv6Host(host) ? 6 : 4),
  })
  try {
    // Subscribe before binding, because with this `lookup` the socket listens immediately.
    const listening = once(socket, 'listening')
    socket.bind(address.port, address.host)
    await listening
  } catch (cause) {
    socket.close()
    throw new KonorError('KONOR_GOSSIP_BIND', `cannot bind UDP ${formatGossipAddress(address)}`, { cause })
  }
  return datagramPort(socket, isIPv6Host(address.host) ? dualStackMapping : identityMapping)
}

const MAPPED_PREFIX = '::ffff:'

/** Translates between the socket's and the members' notation of a host. */
interface HostMapping {
  toSocketHost(host: string): string
  toMemberHost(host: string): string
}

const identityMapping: HostMapping = { toSocketHost: host => host, toMemberHost: host => host }

/**
 * A socket on `::` also reaches IPv4 members, through IPv4-mapped addresses (RFC 4291, 2.5.5.2) that other members do
 * not use.
 */
const dualStackMapping: HostMapping = {
  toSocketHost: host => (isIPv4(host) ? `${MAPPED_PREFIX}${host}` : host),
  toMemberHost(host) {
    const rest = host.slice(MAPPED_PREFIX.length)
    return host.startsWith(MAPPED_PREFIX) && isIPv4(rest) ? rest : host
  },
}

function datagramPort(socket: Socket, { toSocketHost, toMemberHost }: HostMapping): DatagramPort {
  return {
    get receiveBufferBytes() {
      return socket.getRecvBufferSize()
    },
    onDatagram(handle) {
      socket.on('message', (datagram, { address, port }) =>
        handle(datagram, { host: toMemberHost(address), port }),
      )
    },
    onError: handle => void socket.on('error', handle),
    send: (datagram, { host, port }, done) => socket.send(datagram, port, toSocketHost(host), done),
    async close() {
      const closed = once(socket, 'close')
      socket.close()
      await closed
    },
  }
}

async function listen(
  address: GossipAddress,
  { onStream, onError }: StreamHandlers,
): Promise<StreamListener> {
  const server = createServer({ pauseOnConnect: true, noDelay: true })
  try {
    server.listen({ ...address, backlog: STREAM_BACKLOG })
    await once(server, 'listening')
  } catch (cause) {
    throw new KonorError('KONOR_GOSSIP_BIND', `cannot bind TCP ${formatGossipAddress(address)}`, { cause })
  }
  // Accept failures, usually from running out of file descriptors.
  server.on('error', onError)
  server.on('connection', onStream)
  const bound = server.address()
  return {
    port: bound === null || typeof bound === 'string' ? 0 : bound.port,
    async close() {
      const closed = once(server, 'close')
      server.close()
      await closed
    },
  }
}
