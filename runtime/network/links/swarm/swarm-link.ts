import type { Logger } from '../../../lib/ports/logger.ts'
import type { LinkTransport, PublicKey } from '../link.ts'
import { createTcpTransport } from '../tcp-link.ts'
import { type DhtOptions, loadHyperswarm } from './load-hyperswarm.ts'
import { openSwarmListener, topicOfCluster } from './swarm-listener.ts'
import { SwarmDialler } from './swarm-dialler.ts'

export interface SwarmTransportOptions extends DhtOptions {
  readonly logger: Logger
  /** Returns the topic of the server with this key. `address` is its TCP address. */
  topicOf?(server: { readonly key: PublicKey; readonly address: string }): Uint8Array
}

export interface SwarmTransport extends LinkTransport {
  /** Leaves the swarm. Call it after closing all links. */
  close(): Promise<void>
}

/**
 * Creates links that find each other by topic through hyperswarm, across any network in between. The swarm's own
 * encryption accepts any peer. The link on top is the same as over TCP and authenticates the same keys. Throws
 * `KONOR_LINK_SWARM_MISSING`.
 */
export function createSwarmTransport(options: SwarmTransportOptions): SwarmTransport {
  const { topicOf = ({ key }) => topicOfCluster(key) } = options
  // Fail fast. A failed dial is retried forever, and no retry can install a package.
  loadHyperswarm()
  const tcp = createTcpTransport()
  let dialler: SwarmDialler | undefined
  return {
    async listen(listening) {
      const server = await tcp.listen(listening)
      const { address } = server
      const topic = topicOf({ key: listening.keyPair.publicKey, address })
      const listener = openSwarmListener({ ...options, topic, link: address })
      await listener.announced
      return {
        address,
        get connections() {
          return server.connections
        },
        close: () => Promise.all([server.close(), listener.close()]).then(() => {}),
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
