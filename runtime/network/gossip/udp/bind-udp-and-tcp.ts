import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { GossipAddress } from './gossip-address.ts'
import type { DatagramSocket } from './datagram-socket.ts'
import type { GossipStreams } from './gossip-streams.ts'
import type { StreamListener } from './gossip-sockets.ts'

/** Maximum attempts if any port is acceptable. */
const ATTEMPTS_MAX = 16

export interface BoundSockets<Streams = GossipStreams, Datagrams = DatagramSocket> {
  readonly datagrams: Datagrams
  readonly streams: Streams
  readonly port: number
}

/**
 * Binds UDP and TCP to one port, so that a member has a single address. With port 0, the system picks the TCP port,
 * and picks again while that UDP port is taken. Throws `KONOR_GOSSIP_BIND`.
 */
export async function bindUdpAndTcp<Streams extends StreamListener, Datagrams>(
  address: GossipAddress,
  bindStreams: (address: GossipAddress) => Promise<Streams>,
  bindDatagrams: (address: GossipAddress) => Promise<Datagrams>,
): Promise<BoundSockets<Streams, Datagrams>> {
  for (let attempt = 1; ; attempt++) {
    const streams = await bindStreams(address)
    const { port } = streams
    try {
      return { streams, datagrams: await bindDatagrams({ ...address, port }), port }
    } catch (thrown) {
      await streams.close()
      const again = address.port === 0 && attempt < ATTEMPTS_MAX && isKonorError(thrown, 'KONOR_GOSSIP_BIND')
      if (!again) throw thrown
    }
  }
}
