import { bindBoth } from '../../../network/gossip/udp/bind-both.ts'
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

/** The member of gossip that uses the port now; all empty while this central follows. */
interface User {
  streams?: StreamHandlers | undefined
  onDatagram?: ((datagram: Uint8Array, from: GossipAddress) => void) | undefined
  onSendError?: (() => void) | undefined
}

/** The gossip port of one of several centrals. */
export interface HeldGossipPort {
  /** What was bound. */
  readonly address: string
  /** For the member of gossip that this central is while it leads. Closing them leaves the port bound. */
  readonly sockets: GossipSockets
  close(): Promise<void>
}

/**
 * Binds UDP and TCP for as long as the central runs. Only a leader is a member of gossip, but a port that is free while
 * the central follows may be taken by another program, and then the central could never lead. What arrives while it
 * follows is dropped. Throws `KONOR_GOSSIP_BIND`; with `mayMove` it takes a free port instead.
 */
export async function holdGossipPort(bind: string, mayMove = false): Promise<HeldGossipPort> {
  const user: User = {}
  const place = parseGossipAddress(bind)
  const handlers: StreamHandlers = {
    onStream: stream => (user.streams === undefined ? stream.destroy() : user.streams.onStream(stream)),
    onError: () => user.streams?.onError(),
  }
  const bindAt = (at: GossipAddress) =>
    bindBoth(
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

function lendDatagrams(held: DatagramPort, user: User): DatagramPort {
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

function lendStreams(port: number, handlers: StreamHandlers, user: User): StreamListener {
  user.streams = handlers
  return { port, close: async () => void (user.streams = undefined) }
}
