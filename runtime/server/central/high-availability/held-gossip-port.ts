import { bindUdpAndTcp } from '../../../network/gossip/udp/bind-udp-and-tcp.ts'
import {
  formatGossipAddress,
  type GossipAddress,
  parseGossipAddress,
} from '../../../network/gossip/udp/gossip-address.ts'
import type {
  DatagramPort,
  GossipSockets,
  StreamHandlers,
  StreamListener,
} from '../../../network/gossip/udp/gossip-sockets.ts'
import { nodeSockets } from '../../../network/gossip/udp/node-sockets.ts'

/** Handlers of the gossip member that uses the port. All unset while this central is a follower. */
interface PortUser {
  streams?: StreamHandlers | undefined
  onDatagram?: ((datagram: Uint8Array, from: GossipAddress) => void) | undefined
  onSendError?: (() => void) | undefined
}

/** The gossip port of a central in a high availability cluster. */
export interface HeldGossipPort {
  /** The bound address. */
  readonly address: string
  /** Sockets for this central's gossip member while it leads. Closing them leaves the port bound. */
  readonly sockets: GossipSockets
  close(): Promise<void>
}

/**
 * Binds UDP and TCP for central's lifetime. Only the leader gossips, but if a follower released the port, another
 * program could bind it and prevent this central from leading. A follower drops incoming traffic. Throws
 * `KONOR_GOSSIP_BIND`, or falls back to a free port if `mayMove` is set.
 */
export async function holdGossipPort(bind: string, mayMove = false): Promise<HeldGossipPort> {
  const user: PortUser = {}
  const place = parseGossipAddress(bind)
  const handlers: StreamHandlers = {
    onStream: stream => (user.streams === undefined ? stream.destroy() : user.streams.onStream(stream)),
    onError: () => user.streams?.onError(),
  }
  const bindAt = (at: GossipAddress) =>
    bindUdpAndTcp(
      at,
      address => nodeSockets.listen(address, handlers),
      address => nodeSockets.bindDatagrams(address),
    )
  const { streams, datagrams, port } = await bindAt(place).catch((cause: unknown) => {
    if (!mayMove) throw cause
    return bindAt({ ...place, port: 0 })
  })
  datagrams.onDatagram((datagram, from) => user.onDatagram?.(datagram, from))
  datagrams.onError(() => user.onSendError?.())
  return {
    address: formatGossipAddress({ ...place, port }),
    sockets: {
      ...nodeSockets,
      bindDatagrams: async () => lendDatagrams(datagrams, user),
      listen: async (_, own) => lendStreams(port, own, user),
    },
    async close() {
      await datagrams.close()
      await streams.close()
    },
  }
}

function lendDatagrams(held: DatagramPort, user: PortUser): DatagramPort {
  return {
    receiveBufferBytes: held.receiveBufferBytes,
    onDatagram: handle => void (user.onDatagram = handle),
    onError: handle => void (user.onSendError = handle),
    send: (datagram, to, done) => held.send(datagram, to, done),
    async close() {
      user.onDatagram = undefined
      user.onSendError = undefined
    },
  }
}

function lendStreams(port: number, handlers: StreamHandlers, user: PortUser): StreamListener {
  user.streams = handlers
  return { port, close: async () => void (user.streams = undefined) }
}
