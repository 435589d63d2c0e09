import type { Logger } from '../../../lib/ports/logger.ts'
import type { LinkTransport, PublicKey } from '../link.ts'
import { createTcpTransport } from '../tcp-link.ts'
import { type DhtOptions, loadHyperswarm } from './load-hyperswarm.ts'
import { openSwarmDoor, topicOfCluster } from './swarm-door.ts'
import { SwarmDialler } from './swarm-dialler.ts'

export interface SwarmTransportOptions extends DhtOptions {
  readonly logger: Logger
  /** Where the server of that key is met; its address is the one of its TCP port. */
  topicOf?(server: { readonly key: PublicKey; readonly address: string }): Uint8Array
}

export interface SwarmTransport extends LinkTransport {
  /** Leaves the swarm, after all links. */
  close(): Promise<void>
}

/**
 * Links that find each other through hyperswarm, by a topic and whatever lies between them. Below, the swarm encrypts
 * for any peer that came; the link on it is the one that TCP has, and proves the same keys.
 * Throws `KONOR_LINK_SWARM_MISSING`.
 */
export function createSwarmTransport(options: SwarmTransportOptions): SwarmTransport {
  const { topicOf = ({ key }) => topicOfCluster(key) } = options
  // At once: a dial that fails is tried again for ever, and no retry installs a package.
  loadHyperswarm()
  const tcp = createTcpTransport()
  let dialler: SwarmDialler | undefined
  return {
    async listen(listening) {
      const server = await tcp.listen(listening)
      const { address } = server
      const topic = topicOf({ key: listening.keyPair.publicKey, address })
      const door = openSwarmDoor({ ...options, topic, link: address })
      await door.announced
      return {
        address,
        get connections() {
          return server.connections
        },
        close: () => Promise.all([server.close(), door.close()]).then(() => {}),
      }
    },
    dial(dialling) {
      dialler ??= new SwarmDialler(options)
      const { remotePublicKey: key, address } = dialling
      return dialler.dial(topicOf({ key, address }), dialling)
    },
    async close() {
      await dialler?.close()
    },
  }
}
