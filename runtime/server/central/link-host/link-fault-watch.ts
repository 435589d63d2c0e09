import type { LinkFault, LivenessState } from '../../../../actors/node/statechart.ts'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { type LinkFaultChange, linkFaultsInput } from './inputs.ts'
import { LIVENESS_MESSAGES_MAX, LIVENESS_RECORD_INTERVAL_MS } from './link-host-options.ts'
import type { ObservedTime } from './observed-time.ts'

/** A node has this long to reconnect. It is twice the agent's longest backoff. */
export const LINK_LOST_AFTER_MS = 10_000
/** A link that replaces a failed one works once it has answered pings for this long. */
export const LINK_PROVEN_AFTER_MS = 15_000
/** A link stalled if it ends with a ping unanswered for this long. The agent closes it after about 8 s of silence. */
const STALLED_AFTER_MS = 4_000
/** Consecutive stalled links that make a fault. Any short outage causes one. */
const STALLS_MIN = 2
/** After this long without a link, earlier stalls no longer explain the fault. */
const STALLS_KEPT_MS = 60_000

export interface ProbedLink {
  /** The number of pongs received. */
  readonly pongs: number
  /** True while central has paused reading. Silence then does not count against the node. */
  readonly isHeld: boolean
  /** Sends a ping. */
  probe(): void
}

export interface LinkFaultWatchOptions {
  readonly leader: Leader
  readonly time: ObservedTime
  readonly logger: Logger
  readonly linkOf: (node: string) => ProbedLink | undefined
  /** Returns the journaled liveness, or undefined for a removed node. */
  readonly livenessOf: (node: string) => LivenessState | undefined
}

/** A node that has no link, or whose link is not proven yet. All times are observed time. */
interface WatchedNode {
  /** When the link opened, or since when the node has had none. */
  sinceMs: number
  /** Whether a link of the node failed. Only then must the next one be proven. */
  hasFailed: boolean
  stalls: number
  /** The latest ping, with the number of pongs before it. */
  ping?: { readonly link: ProbedLink; readonly atMs: number; readonly pongs: number } | undefined
}

/**
 * Journals the link faults of live nodes, so that every central reports them. Gossip keeps such a node alive, although
 * it can neither receive a change nor report one. A path that drops large packets (an MTU black hole) shows as links
 * that complete the handshake and then stall. Nodes with a working link cost nothing.
 */
export class LinkFaultWatch {
  readonly #options: LinkFaultWatchOptions
  readonly #watched = new Map<string, WatchedNode>()
  #recordedAtMs = -Infinity
  #isRecording = false

  constructor(options: LinkFaultWatchOptions) {
    this.#options = options
  }

  /** Starts to watch a node that has no link yet, such as a new node or any node after a change of leader. */
  expect(node: string): void {
    if (this.#watched.has(node)) return
    const stalls = this.#journaled(node) === 'stalling' ? STALLS_MIN : 0
    this.#watched.set(node, { sinceMs: this.#options.time.nowMs(), hasFailed: stalls > 0, stalls })
  }

  /** The node's link opened, closed or was replaced. */
  linkChanged(node: string): void {
    const sinceMs = this.#options.time.nowMs()
    // A node that is not watched had a working link until now.
    const { hasFailed = true, stalls = 0, ping, sinceMs: beforeMs = sinceMs } = this.#watched.get(node) ?? {}
    const hasStalled = ping !== undefined && !isAnswered(ping) && sinceMs - ping.atMs >= STALLED_AFTER_MS
    const kept = sinceMs - beforeMs < STALLS_KEPT_MS ? stalls : 0
    this.#watched.set(node, { sinceMs, hasFailed, stalls: hasStalled ? kept + 1 : kept })
  }

  /**
   * Pings the unproven links, and records the faults that changed.
   * @param mayAccuse whether all nodes have had time to connect.
   */
  check(mayAccuse: boolean): void {
    const nowMs = this.#options.time.nowMs()
    const changes: LinkFaultChange[] = []
    for (const [node, watched] of this.#watched) {
      const liveness = this.#options.livenessOf(node)
      const link = this.#options.linkOf(node)
      const isOver =
        link === undefined
          ? liveness !== 'alive' && liveness !== 'suspect'
          : this.#verifyLink(watched, link, nowMs)
      const journaled = liveness === undefined ? null : this.#journaled(node)
      const fault = isOver ? null : faultOf(watched, link === undefined ? nowMs - watched.sinceMs : 0)
      if (fault === journaled) {
        if (isOver && !this.#isRecording) this.#watched.delete(node)
      } else if (fault === null ? isOver || link !== undefined : mayAccuse && liveness === 'alive')
        changes.push({ node, fault })
    }
    if (changes.length > 0) this.#record(changes.slice(0, LIVENESS_MESSAGES_MAX), nowMs)
  }

  /** Returns whether the link works. Until it does, keeps one ping in flight. */
  #verifyLink(watched: WatchedNode, link: ProbedLink, nowMs: number): boolean {
    const { hasFailed, ping, sinceMs } = watched
    if (!hasFailed) return true
    if (ping !== undefined && !isAnswered(ping) && !link.isHeld) return false
    if (ping !== undefined && isAnswered(ping) && ping.atMs - sinceMs >= LINK_PROVEN_AFTER_MS) return true
    watched.ping = { link, atMs: nowMs, pongs: link.pongs }
    link.probe()
    return false
  }

  #journaled(node: string): LinkFault | null {
    return contextAt(this.#options.leader.view, nodeAddress(node))?.linkFault?.kind ?? null
  }

  #record(changes: readonly LinkFaultChange[], nowMs: number): void {
    const { leader, logger } = this.#options
    if (this.#isRecording || nowMs - this.#recordedAtMs < LIVENESS_RECORD_INTERVAL_MS) return
    this.#isRecording = true
    this.#recordedAtMs = nowMs
    leader
      .submitFact(linkFaultsInput(changes))
      .catch((err: unknown) => logger.warn({ err }, 'could not record link faults; will retry'))
      .finally(() => (this.#isRecording = false))
  }
}

function isAnswered({ link, pongs }: NonNullable<WatchedNode['ping']>): boolean {
  return link.pongs > pongs
}

function faultOf({ stalls }: WatchedNode, unlinkedMs: number): LinkFault | null {
  if (stalls >= STALLS_MIN && unlinkedMs < STALLS_KEPT_MS) return 'stalling'
  return unlinkedMs >= LINK_LOST_AFTER_MS ? 'lost' : null
}
