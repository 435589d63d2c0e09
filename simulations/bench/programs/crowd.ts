import { CENTRAL_BACKOFF, DIAL_TIMEOUT_MS } from '../../../agent/central-link/central-link.ts'
import type { DesiredState } from '../../../actors/domain/desired-state.ts'
import { decodeToken, type Token } from '../../../actors/domain/token.ts'
import { createHeartbeat, type Heartbeat } from '../../../runtime/network/links/heartbeat.ts'
import type { KeyPair, Link, LinkHandler } from '../../../runtime/network/links/link.ts'
import { decodeCentralMessage, encodeAgentMessage } from '../../../runtime/network/links/link-codec.ts'
import { type AgentMessage, LINK_PROTOCOL, type Welcome } from '../../../runtime/network/links/protocol.ts'
import { createKeyPair } from '../../../runtime/network/links/secret-stream.ts'
import { createTcpTransport } from '../../../runtime/network/links/tcp-link.ts'
import { createReconnectingLink } from '../../../runtime/network/links/reconnecting-link.ts'
import { nodeRandom } from '../../../runtime/lib/ports/node/node-random.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { platformFacts } from '../../../runtime/lib/ports/node/platform-facts.ts'

// crowd PREFIX COUNT TOKEN
//
// Simulates COUNT agents in one process, each with its own key and link. Each redeems the token, sends `hello`,
// responds to heartbeats and reports every desired revision as applied. It reconnects with an agent's backoff.
// Prints `up` whenever all have reported on their current link, and `lost` for each link that closes after that report.

/** Maximum number of concurrent joins. */
const JOINING_MAX = 16

/** The state that an agent keeps across links. */
interface CrowdNode {
  readonly name: string
  readonly keyPair: KeyPair
  hasJoined: boolean
  seq: number
}

class CrowdAgent implements LinkHandler {
  readonly #token: Token
  readonly #link: Link
  readonly #node: CrowdNode
  readonly #onRecorded: () => void
  #heartbeat: Heartbeat | undefined

  constructor(link: Link, token: Token, node: CrowdNode, onRecorded: () => void) {
    this.#link = link
    this.#token = token
    this.#node = node
    this.#onRecorded = onRecorded
    void link.closed.then(() => this.#heartbeat?.stop())
    if (node.hasJoined) this.#hello()
    else this.#send({ t: 'redeem', token: token.id, secret: token.secret, name: node.name })
  }

  onMessage(bytes: Uint8Array): void {
    this.#heartbeat?.markAlive()
    const message = decodeCentralMessage(bytes)
    switch (message?.t) {
      case 'redeemed':
        this.#node.hasJoined = true
        return this.#hello()
      case 'welcome':
        return this.#watch(message)
      case 'desire':
        return this.#report(message.desire)
      case 'recorded':
        return this.#onRecorded()
      case 'ping':
        return this.#send({ t: 'pong', n: message.n })
      case 'pong':
        return this.#heartbeat?.pong(message.n, message.restMs)
      case 'refused':
        if (this.#node.hasJoined) return this.#link.close()
        throw new Error(`${this.#node.name} was rejected: ${message.code} ${message.message}`)
      default:
    }
  }

  #hello(): void {
    this.#send({
      t: 'hello',
      protocol: [LINK_PROTOCOL.min, LINK_PROTOCOL.max],
      cluster: this.#token.cluster,
      name: this.#node.name,
      timeline: 0,
      epoch: 0,
      labels: { zone: 'bench' },
      platform: platformFacts(),
      version: 'bench',
    })
  }

  #watch({ heartbeatMs }: Welcome): void {
    this.#heartbeat = createHeartbeat({
      clock: nodeClock,
      intervalMs: heartbeatMs,
      timeoutMs: heartbeatMs * 4,
      ping: n => this.#send({ t: 'ping', n }),
      onSilent: () => this.#link.close(),
    })
  }

  #report({ group, committed, candidate }: DesiredState): void {
    const wanted = candidate ?? committed
    if (wanted === null) return
    const { revision, digest } = wanted
    const progress = { revision, phase: 'applied' } as const
    const report = {
      group,
      active: revision,
      digest,
      activation: revision,
      progress,
      fallback: null,
      processes: 2,
    }
    this.#send({ t: 'report', seq: ++this.#node.seq, groups: [report] })
  }

  #send(message: AgentMessage): void {
    this.#link.send(encodeAgentMessage(message))
  }
}

const [, , prefix = '', count = '0', text = ''] = process.argv
const token = decodeToken(text)
let next = 0
let linked = 0

/** Keeps one agent connected. */
function stayLinked(name: string, onLinked: () => void): void {
  const node = { name, keyPair: createKeyPair(), hasJoined: false, seq: 0 }
  let isLinked = false
  const onRecorded = (): void => {
    if (isLinked) return
    isLinked = true
    if (++linked === Number(count)) process.stdout.write('up\n')
    onLinked()
  }
  createReconnectingLink({
    transport: createTcpTransport(),
    dial: {
      address: token.address,
      keyPair: node.keyPair,
      remotePublicKey: token.key,
      timeoutMs: DIAL_TIMEOUT_MS,
    },
    clock: nodeClock,
    random: nodeRandom,
    backoff: CENTRAL_BACKOFF,
    onLink: link => new CrowdAgent(link, token, node, onRecorded),
    onDown() {
      if (!isLinked) return
      isLinked = false
      linked--
      process.stdout.write('lost\n')
    },
  })
}

async function join(): Promise<void> {
  while (next < Number(count)) await new Promise<void>(resolve => stayLinked(`${prefix}-${next++}`, resolve))
}

await Promise.all(Array.from({ length: JOINING_MAX }, join))
