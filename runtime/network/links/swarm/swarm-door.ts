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

/** Past it a new connection is closed; the links that are there go on. */
const SWARM_CONNECTIONS_MAX = 10_000
const AGAIN_MS = 5_000
const WILDCARDS = new Map([
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
])

export interface SwarmDoorOptions extends DhtOptions {
  readonly topic: Uint8Array
  /** The TCP address of this machine that serves links. */
  readonly link: string
  readonly logger: Logger
}

export interface SwarmDoor {
  /** Resolves when agents can find it: never while no node of the swarm answers. */
  readonly announced: Promise<void>
  close(): Promise<void>
}

/**
 * Lets a server of links be found by a topic, where nobody can reach its address: each connection that comes through
 * the swarm is carried on to it, byte for byte. What a link must prove, and all its bounds, are the server's own.
 */
export function openSwarmDoor(options: SwarmDoorOptions): SwarmDoor {
  const library = loadHyperswarm()
  const closing = new AbortController()
  let swarm: Hyperswarm | undefined
  const announce = async (): Promise<void> => {
    for (let tries = 1; !closing.signal.aborted; tries++) {
      swarm = enterSwarm(library, options)
      await swarm.join(options.topic, { server: true, client: false }).flushed()
      if (closing.signal.aborted) return
      if (swarm.server.relayAddresses.length > 0)
        return options.logger.info({}, 'agents can find this central through the swarm')
      if (tries === 1)
        options.logger.warn(
          {},
          'no swarm node is reachable; agents cannot find this central through the swarm yet',
        )
      // By itself the swarm would try again only after ten minutes, and without the nodes that introduce central to
      // agents.
      await swarm.destroy()
      await sleep(AGAIN_MS, undefined, { signal: closing.signal }).catch(() => {})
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

function enterSwarm(library: SwarmLibrary, options: SwarmDoorOptions): Hyperswarm {
  const swarm = new library.Hyperswarm({ dht: createDht(library, options) })
  let connections = 0
  swarm.on('connection', stream => {
    if (connections >= SWARM_CONNECTIONS_MAX) {
      stream.on('error', () => {})
      return stream.destroy()
    }
    connections++
    stream.on('close', () => connections--)
    carryOn(stream, options.link)
  })
  return swarm
}

function carryOn(stream: SwarmStream, link: string): void {
  const { host, port } = parseLinkAddress(link)
  const remote = new SwarmSocket(stream, { localHost: host, localPort: port })
  const server = connect({ host: WILDCARDS.get(host) ?? host, port, allowHalfOpen: true, noDelay: true })
  server.on('error', () => server.destroy())
  remote.pipe(server).pipe(remote)
  remote.once('close', () => server.destroy())
  server.once('close', () => remote.destroySoon())
}

/**
 * Where agents and centrals of a cluster meet. It follows from the cluster's key, which every token holds and no link
 * shows, so that nobody else knows where to look; a peer that comes there has to prove its key nevertheless.
 */
export function topicOfCluster(key: PublicKey): Uint8Array {
  return createHash('sha256').update('konorkestra/swarm/1').update(key).digest()
}
