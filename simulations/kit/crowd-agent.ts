import type { Desire } from '../../actors/vocabulary/desire.ts'
import type { GroupReport } from '../../actors/vocabulary/report.ts'
import type { Token } from '../../actors/vocabulary/token.ts'
import { createHeartbeat, type Heartbeat } from '../../runtime/links/heartbeat.ts'
import type { Link, LinkHandler } from '../../runtime/links/link.ts'
import { decodeCentralMessage, encodeAgentMessage } from '../../runtime/links/link-codec.ts'
import { type AgentMessage, LINK_PROTOCOL, type Welcome } from '../../runtime/links/protocol.ts'
import { createKeyPair } from '../../runtime/links/secret-stream.ts'
import { createTcpTransport } from '../../runtime/links/tcp-link.ts'
import { nodeClock } from '../../runtime/ports/node/node-clock.ts'
import { platformFacts } from '../../runtime/ports/node/platform-facts.ts'

const DIAL_TIMEOUT_MS = 30_000

/** One node of a crowd: what it says of itself, and how it answers what central wants. */
export interface CrowdNode {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly version: string
  onDesire(desire: Desire, report: (report: GroupReport) => void): void
}

/**
 * An agent as central sees it, without disk, gossip or programs, so that thousands fit into one process. It has its own
 * key and link, redeems a token, says hello and answers heartbeats.
 */
export class CrowdAgent implements LinkHandler {
  /** Resolves when central has recorded its first report. */
  readonly reported: Promise<void>
  readonly #token: Token
  readonly #link: Link
  readonly #node: CrowdNode
  #resolveReported: () => void = () => {}
  #heartbeat: Heartbeat | undefined
  #seq = 0

  constructor(link: Link, token: Token, node: CrowdNode) {
    this.#link = link
    this.#token = token
    this.#node = node
    this.reported = new Promise(resolve => (this.#resolveReported = resolve))
    this.#send({ t: 'redeem', token: token.id, secret: token.secret, name: node.name })
  }

  onMessage(bytes: Uint8Array): void {
    this.#heartbeat?.heard()
    const message = decodeCentralMessage(bytes)
    switch (message?.t) {
      case 'redeemed':
        return this.#hello()
      case 'welcome':
        return this.#watch(message)
      case 'desire':
        return this.#node.onDesire(message.desire, report =>
          this.#send({ t: 'report', seq: ++this.#seq, groups: [report] }),
        )
      case 'recorded':
        return this.#resolveReported()
      case 'ping':
        return this.#send({ t: 'pong', n: message.n })
      case 'pong':
        return this.#heartbeat?.pong(message.n)
      case 'refused':
        throw new Error(`${this.#node.name} was refused: ${message.code} ${message.message}`)
      default:
    }
  }

  /** Goes away without a farewell, as a machine does that loses its power. */
  close(): void {
    this.#heartbeat?.stop()
    this.#link.close()
  }

  #hello(): void {
    const { name, labels, version } = this.#node
    this.#send({
      t: 'hello',
      protocol: [LINK_PROTOCOL.min, LINK_PROTOCOL.max],
      cluster: this.#token.cluster,
      name,
      timeline: 0,
      epoch: 0,
      labels,
      platform: platformFacts(),
      version,
      opens: true,
    })
  }

  #watch({ heartbeatMs }: Welcome): void {
    this.#heartbeat = createHeartbeat({
      clock: nodeClock,
      intervalMs: heartbeatMs,
      timeoutMs: heartbeatMs * 10,
      ping: n => this.#send({ t: 'ping', n }),
      onSilent: () => this.#link.close(),
    })
  }

  #send(message: AgentMessage): void {
    this.#link.send(encodeAgentMessage(message))
  }
}

/** Resolves with the agents by name when each of them has reported; `atOnce` of them join side by side. */
export async function joinCrowd(
  token: Token,
  nodes: readonly CrowdNode[],
  atOnce = 16,
): Promise<ReadonlyMap<string, CrowdAgent>> {
  const agents = new Map<string, CrowdAgent>()
  const waiting = nodes.values()
  const join = async (): Promise<void> => {
    for (const node of waiting) {
      await createTcpTransport().dial({
        address: token.address,
        keyPair: createKeyPair(),
        remotePublicKey: token.key,
        timeoutMs: DIAL_TIMEOUT_MS,
        handler(link) {
          const agent = new CrowdAgent(link, token, node)
          agents.set(node.name, agent)
          return agent
        },
      })
      await agents.get(node.name)?.reported
    }
  }
  await Promise.all(Array.from({ length: atOnce }, join))
  return agents
}
