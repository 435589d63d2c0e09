// One simulated agent's side of a link. It applies each desired revision at once.

import type { DesiredState } from '../../../actors/domain/desired-state.ts'
import type { GroupReport } from '../../../actors/domain/report.ts'
import {
  DURATION_MINUTES_MAX,
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
} from '../../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../../actors/domain/request-reports.ts'
import type { Token } from '../../../actors/domain/token.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { platformFacts } from '../../../runtime/lib/ports/node/platform-facts.ts'
import { createHeartbeat, type Heartbeat } from '../../../runtime/network/links/heartbeat.ts'
import { decodeCentralMessage, encodeAgentMessage } from '../../../runtime/network/links/link-codec.ts'
import type { KeyPair, Link, LinkHandler } from '../../../runtime/network/links/link.ts'
import {
  type AgentMessage,
  LINK_PROTOCOL,
  type RequestsQuery,
  type Welcome,
} from '../../../runtime/network/links/protocol.ts'

/** Ten requests a second, none of which fails. */
const SLOT = { total: REQUEST_SLOT_MS / 100, failed: 0 }
/** Fifty answers between 5 and 150 ms. */
const DURATIONS = [
  ...Array.from({ length: 10 }, () => 0),
  1,
  1,
  2,
  3,
  4,
  6,
  7,
  6,
  5,
  4,
  3,
  2,
  2,
  1,
  1,
  0,
  1,
  0,
  0,
  1,
]
const MINUTES = Array.from({ length: DURATION_MINUTES_MAX }, () => DURATIONS.map(count => 12 * count))
const PLATFORM = platformFacts()

/** The state that an agent keeps across links. */
export interface CrowdNode {
  readonly name: string
  readonly keyPair: KeyPair
  /** The tokens that are not redeemed yet. */
  readonly tokens: Token[]
  readonly cluster: string
  /** Whether it reports a named process, and counts that process's requests. */
  readonly servesRequests: boolean
  readonly groups: Map<string, { readonly report: GroupReport; readonly sinceMs: number }>
  /** Called whenever the node applies another revision. */
  readonly onApplied?: (group: string) => void
  seq: number
}

/** Like a real agent, it reports all groups after each welcome, and then only the changes. */
export class CrowdAgent implements LinkHandler {
  readonly #link: Link
  readonly #node: CrowdNode
  readonly #onRecorded: () => void
  readonly #unreported = new Set<string>()
  #heartbeat: Heartbeat | undefined

  constructor(link: Link, node: CrowdNode, onRecorded: () => void) {
    this.#link = link
    this.#node = node
    this.#onRecorded = onRecorded
    void link.closed.then(() => this.#heartbeat?.stop())
    this.#joinOrGreet()
  }

  onMessage(bytes: Uint8Array): void {
    this.#heartbeat?.markAlive()
    const message = decodeCentralMessage(bytes)
    switch (message?.t) {
      case 'redeemed':
        this.#node.tokens.shift()
        return this.#joinOrGreet()
      case 'survey':
        return this.#send({ t: 'runs', groups: [], isLast: true })
      case 'welcome':
        return this.#welcomed(message)
      case 'desire':
        return this.#apply(message.desire)
      case 'recorded':
        return this.#onRecorded()
      case 'ask-requests':
        return this.#send({ t: 'requests', n: message.n, ...this.#requests(message) })
      case 'ping':
        return this.#send({ t: 'pong', n: message.n })
      case 'pong':
        return this.#heartbeat?.pong(message.n, message.restMs)
      case 'refused':
        if (this.#node.tokens.length === 0) return this.#link.close()
        throw new Error(`${this.#node.name} was rejected: ${message.code} ${message.message}`)
      default:
    }
  }

  #joinOrGreet(): void {
    const { name, cluster, tokens } = this.#node
    const [token] = tokens
    if (token !== undefined) return this.#send({ t: 'redeem', token: token.id, secret: token.secret, name })
    this.#send({
      t: 'hello',
      protocol: [LINK_PROTOCOL.min, LINK_PROTOCOL.max],
      cluster,
      name,
      timeline: 0,
      epoch: 0,
      labels: { zone: 'bench' },
      platform: PLATFORM,
      version: 'bench',
      history: null,
      // A baseline of an earlier release polls only such agents.
      requests: true,
    })
  }

  #welcomed({ heartbeatMs }: Welcome): void {
    this.#heartbeat = createHeartbeat({
      clock: nodeClock,
      intervalMs: heartbeatMs,
      timeoutMs: heartbeatMs * 4,
      ping: n => this.#send({ t: 'ping', n }),
      onSilent: () => this.#link.close(),
    })
    this.#report([...this.#node.groups.keys()])
  }

  #apply({ group, committed, candidate }: DesiredState): void {
    const { groups, servesRequests } = this.#node
    const wanted = candidate ?? committed
    if (wanted === null || groups.get(group)?.report.active === wanted.revision) return
    const { revision, digest } = wanted
    const report: GroupReport = {
      group,
      active: revision,
      digest,
      activation: revision,
      progress: { revision, phase: 'applied' },
      fallback: null,
      processes: servesRequests ? 1 : 2,
      ...(servesRequests && {
        programs: [{ process: 'web', instance: '1', revision, state: 'running', sinceMs: 0 }],
      }),
    }
    groups.set(group, { report, sinceMs: nodeClock.monotonicMs() })
    this.#node.onApplied?.(group)
    if (groups.size === 1) return this.#report([group])
    // The desired states that arrive together share one report.
    if (this.#unreported.size === 0) setImmediate(() => this.#report([...this.#unreported]))
    this.#unreported.add(group)
  }

  #report(names: readonly string[]): void {
    this.#unreported.clear()
    const groups = names.flatMap(name => this.#node.groups.get(name)?.report ?? [])
    if (groups.length > 0) this.#send({ t: 'report', seq: ++this.#node.seq, groups })
  }

  #requests({ group, revision }: RequestsQuery): NodeRequests {
    const running = this.#node.groups.get(group)
    const hasCandidate = running?.report.active === revision
    const candidateMs = hasCandidate ? Math.floor(nodeClock.monotonicMs() - running.sinceMs) : null
    const length = Math.min(REQUEST_SLOTS_MAX, Math.ceil((candidateMs ?? Infinity) / REQUEST_SLOT_MS))
    const listsOf = <Slot>(slot: Slot) => ({
      recent: Array.from({ length }, () => slot),
      baseline: Array.from({ length: hasCandidate ? REQUEST_SLOTS_MAX : 0 }, () => slot),
    })
    const durations = { ...listsOf(DURATIONS), ...(!hasCandidate && { minutes: MINUTES }) }
    return {
      candidateMs,
      processes: [{ process: 'web', ...listsOf(SLOT), durations }],
      work: [{ process: 'web', names: [] }],
    }
  }

  #send(message: AgentMessage): void {
    this.#link.send(encodeAgentMessage(message))
  }
}
