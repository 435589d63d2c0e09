import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { createHash } from 'node:crypto'
import type { Logger } from '../../../lib/ports/logger.ts'
import { parseLinkAddress, type PublicKey } from '../link.ts'
import {
  createDht,
  type DhtOptions,
  type Hyperswarm,
  loadHyperswarm,
  type SwarmLibrary,
  type SwarmStream,
} from './load-hyperswarm.ts'
import { SwarmSocket } from './swarm-socket.ts'

/** Beyond this limit, new connections are closed. Existing links are unaffected. */
const SWARM_CONNECTIONS_MAX = 10_000
const RETRY_MS = 5_000
const WILDCARDS = new Map([
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
])

export interface SwarmListenerOptions extends DhtOptions {
  readonly topic: Uint8Array
  /** The local TCP address that serves links. */
  readonly link: string
  readonly logger: Logger
}

export interface SwarmListener {
  /** Resolves when agents can find the listener. Stays pending while no swarm node responds. */
  readonly announced: Promise<void>
  close(): Promise<void>
}

/**
 * Makes a link server without a reachable address discoverable by topic. Each swarm connection is proxied to the
 * server unchanged, so the server still enforces authentication and limits.
 */
export function openSwarmListener(options: SwarmListenerOptions): SwarmListener {
  const library = loadHyperswarm()
  const closing = new AbortController()
  let swarm: Hyperswarm | undefined
  const announce = async (): Promise<void> => {
    for (let tries = 1; !closing.signal.aborted; tries++) {
      swarm = createSwarm(library, options)
      await swarm.join(options.topic, { server: true, client: false }).flushed()
      if (closing.signal.aborted) return
      if (swarm.server.relayAddresses.length > 0)
        return options.logger.info({}, 'agents can find this central through the swarm')
      if (tries === 1)
        options.logger.warn(
          {},
          'no swarm node is reachable; agents cannot find this central through the swarm yet',
        )
      // The swarm's own retry comes only after ten minutes, and without the nodes that introduce central to agents.
      await swarm.destroy()
      await sleep(RETRY_MS, undefined, { signal: closing.signal }).catch(() => {})
    }
  }
  return {
    announced: announce(),
    async close() {
      closing.abort()
      await swarm?.destroy()
    },
  }
}

function createSwarm(library: SwarmLibrary, options: SwarmListenerOptions): Hyperswarm {
  const swarm = new library.Hyperswarm({ dht: createDht(library, options) })
  let connections = 0
  swarm.on('connection', stream => {
    if (connections >= SWARM_CONNECTIONS_MAX) {
      stream.on('error', () => {})
      return stream.destroy()
    }
    connections++
    stream.on('close', () => connections--)
    proxyToServer(stream, options.link)
  })
  return swarm
}

function proxyToServer(stream: SwarmStream, link: string): void {
  const { host, port } = parseLinkAddress(link)
  const remote = new SwarmSocket(stream, { localHost: host, localPort: port })
  const server = connect({ host: WILDCARDS.get(host) ?? host, port, allowHalfOpen: true, noDelay: true })
  server.on('error', () => server.destroy())
  remote.pipe(server).pipe(remote)
  remote.once('close', () => server.destroy())
  server.once('close', () => remote.destroySoon())
}

/**
 * Returns the topic at which a cluster's agents and centrals meet. It derives from the cluster key, which is in every
 * token and is never exposed on a link, so outsiders cannot compute it. A peer must still prove its key.
 */
export function topicOfCluster(key: PublicKey): Uint8Array {
  return createHash('sha256').update('konorkestra/swarm/1').update(key).digest()
}
