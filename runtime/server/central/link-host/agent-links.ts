import { kindOf, pathAfterKind } from '../../../../actors/domain/address.ts'
import { CLUSTER, identityAddress } from '../../../../actors/domain/addresses.ts'
import type { FoldedRecord, Leader } from '../../../core/leader/leader.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { SendRequestsQuery } from '../../../monitoring/checks/requests/request-poll.ts'
import { createBlobServer } from '../../../network/links/blob-transfer.ts'
import { encodeCentralMessage } from '../../../network/links/link-codec.ts'
import type { Link } from '../../../network/links/link.ts'
import { LINK_CENTRALS_MAX } from '../../../../actors/domain/message-bounds.ts'
import type { CentralMessage } from '../../../network/links/protocol.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Faults } from '../../../lib/ports/fault-points.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { HEARTBEAT_MS, OFFLINE_AFTER_MS, SUSPECT_AFTER_MS } from '../membership/detection-bound.ts'
import type { LinkMembership } from '../membership/link-membership.ts'
import { ChunkLimiter } from './chunk-limiter.ts'
import { ClonedNodes } from './cloned-nodes.ts'
import { createCommittedProofs } from './committed-proofs.ts'
import { DesiredStateFeed } from './desired-state-feed.ts'
import {
  CONNECTIONS_MAX,
  HANDSHAKE_TIMEOUT_MS,
  HELLO_TIMEOUT_MS,
  LINK_ANSWER_MS,
  type LinkHostOptions,
  type LinkHostStats,
  PING_INTERVAL_MS_MAX,
  PING_INTERVAL_PER_LINK_MS,
  SWEEP_INTERVAL_MS,
} from './link-host-options.ts'
import { LivenessMonitor, linkDetectionBoundMs } from './liveness-monitor.ts'
import { type ObservedTime, observedTimeFor } from './observed-time.ts'
import { ReconnectBatcher } from './reconnect-batcher.ts'
import { RedeemLimiter } from './redeem-limiter.ts'
import { type SessionHost, sendGroups } from './session-host.ts'
import { AgentSession } from './session.ts'
import type { HistoryGuard } from './revision-survey.ts'

/**
 * Shortens each agent's heartbeat interval by up to this fraction, so that agents that connected together do not
 * synchronize.
 */
const HEARTBEAT_JITTER_FRACTION = 0.1

/** Tracks all links of one host and which node each represents, and sweeps them with one timer. */
export class AgentLinks implements SessionHost<AgentSession> {
  readonly leader: Leader
  readonly clusterId: string
  readonly guard: HistoryGuard
  readonly logger: Logger
  readonly faults: Faults
  readonly membership: LinkMembership | undefined
  readonly hooks: LinkHostOptions
  readonly clock: Clock
  readonly time: ObservedTime
  readonly feed: DesiredStateFeed
  readonly redeems: RedeemLimiter
  readonly chunks: ChunkLimiter
  readonly facts: ReconnectBatcher
  readonly clones: ClonedNodes
  readonly counters = { refused: 0, reports: 0 }
  readonly #options: LinkHostOptions
  /** Every open link with its sequence number, oldest first. */
  readonly #sessions = new Map<AgentSession, number>()
  /** Links whose agent has not sent `hello` yet. */
  readonly #awaitingHello = new Set<AgentSession>()
  readonly #welcomed = new Map<string, AgentSession>()
  /** The run ID that each agent reported, which identifies one start. */
  readonly #runs = new WeakMap<AgentSession, string>()
  /** The central addresses last sent to each agent. */
  readonly #sentCentrals = new WeakMap<AgentSession, string>()
  readonly #heartbeatMs: number
  #opened = 0
  #liveness: LivenessMonitor | undefined
  #cancelSweep: CancelTimer = () => {}
  #unsubscribe: readonly ((() => void) | undefined)[] = []
  #stopped = false

  constructor(options: LinkHostOptions) {
    const { leader, clock, logger, faults } = options
    this.#options = options
    this.leader = leader
    this.clusterId = options.clusterId
    this.guard = options.guard
    this.clock = clock
    this.logger = logger
    this.faults = faults
    this.membership = options.membership
    this.hooks = options
    this.#heartbeatMs = options.options.heartbeatMs ?? HEARTBEAT_MS
    this.time = observedTimeFor(clock, this.#heartbeatMs)
    const proofs = createCommittedProofs(options.clusterId, options.keyPair.secretKey)
    this.feed = new DesiredStateFeed({
      leader,
      proofs,
      faults,
      logger,
      sendGroups: one => sendGroups(this, one),
    })
    this.facts = new ReconnectBatcher(leader, clock)
    this.clones = new ClonedNodes(clock)
    this.redeems = new RedeemLimiter(clock)
    const blobs = createBlobServer({
      getBlob: digest => leader.getBlob(digest),
      onError: (error, digest) => logger.error({ err: error, digest }, 'a blob could not be read'),
    })
    this.chunks = new ChunkLimiter(blobs, clock)
  }

  get stats(): LinkHostStats {
    return {
      links: this.#sessions.size,
      connected: this.#welcomed.size,
      desires: this.feed.sent,
      disputed: this.#liveness?.disputed ?? 0,
      ...this.counters,
    }
  }

  /** Starts liveness monitoring. The listener is open now, so silence counts from here on. */
  start(): void {
    const { leader, clock, logger, membership, options } = this.#options
    if (this.guard.closed !== undefined) return this.#sweepLater()
    const heartbeatMs = this.#heartbeatMs
    const { suspectAfterMs = SUSPECT_AFTER_MS, offlineAfterMs = OFFLINE_AFTER_MS } = options
    const liveness = new LivenessMonitor({
      leader,
      clock,
      logger,
      time: this.time,
      links: () => this.#welcomed.values(),
      linkOf: node => this.#welcomed.get(node),
      isReturning: node => membership?.isReturning(node) ?? false,
      heartbeatMs,
      suspectAfterMs,
      offlineAfterMs,
      suspectsAtOnce: this.guard.hasTakenOver,
      livenessGraceMs:
        options.livenessGraceMs ?? linkDetectionBoundMs({ heartbeatMs, suspectAfterMs, offlineAfterMs }),
    })
    this.#liveness = liveness
    this.#unsubscribe = [
      leader.onFolded(folded => this.#folded(folded)),
      membership?.watch((node, sighting) => liveness.gossipUpdated(node, sighting)),
      membership?.onKeysChanged(() => this.#sendGossip()),
    ]
    this.#sweepLater()
  }

  stop(): void {
    this.#stopped = true
    this.#cancelSweep()
    this.facts.flush()
    for (const unsubscribe of this.#unsubscribe) unsubscribe?.()
    this.#liveness?.stop()
  }

  isLinked(node: string): boolean {
    return this.#welcomed.has(node)
  }

  /** Returns false if the node is not connected. */
  send(node: string, message: CentralMessage): boolean {
    const session = this.#welcomed.get(node)
    session?.send(message)
    return session !== undefined
  }

  readonly askRequests: SendRequestsQuery = (node, query) => this.send(node, query)

  /** Returns the gossip key stage that each connected node reported, or 0 if it reported none. */
  keyStages(): ReadonlyMap<string, number> {
    return new Map([...this.#welcomed].map(([node, session]) => [node, session.keyStage]))
  }

  opened(link: Link): AgentSession {
    const session = new AgentSession(link, this)
    this.#sessions.set(session, ++this.#opened)
    this.#awaitingHello.add(session)
    void link.closed.then(() => this.#closed(session))
    return session
  }

  nextHeartbeatMs(): number {
    const jitter = HEARTBEAT_JITTER_FRACTION * this.#options.random.fraction()
    return Math.ceil(this.#heartbeatMs * (1 - jitter))
  }

  grantPingDelay(node: string, intervalMs: number = this.#welcomed.size * PING_INTERVAL_PER_LINK_MS): number {
    const restMs = Math.min(intervalMs, PING_INTERVAL_MS_MAX) - this.#heartbeatMs
    return restMs > 0 && this.#liveness?.allowSilence(node, restMs) === true ? restMs : 0
  }

  async isNameInUse(node: string, session: AgentSession, run: string | undefined): Promise<boolean> {
    if (run !== undefined) this.#runs.set(session, run)
    const older = this.#welcomed.get(node)
    // An agent that reconnects after a lost link need not wait.
    if (older === undefined || this.#isSameAgent(older, session)) return false
    const askedAtMs = this.time.nowMs()
    older.probe()
    await new Promise<void>(resolve => {
      const cancel = this.clock.startTimer(LINK_ANSWER_MS, resolve)
      void older.link.closed.then(() => {
        cancel()
        resolve()
      })
    })
    // If the agent has moved, its old link closes or stays silent.
    const isTaken = this.#welcomed.get(node) === older && older.lastSeenAtMs > askedAtMs
    if (isTaken) this.clones.rejected(node, [older.remoteHost, session.remoteHost])
    return isTaken
  }

  /** The host alone does not identify an agent, because many share one behind a relay or a swarm. */
  #isSameAgent(one: AgentSession, other: AgentSession): boolean {
    const [run, otherRun] = [this.#runs.get(one), this.#runs.get(other)]
    const isOther = run !== undefined && otherRun !== undefined && run !== otherRun
    // A machine that was cloned with its memory reports the same run ID from another host.
    return !isOther && one.remoteHost === other.remoteHost
  }

  admit(session: AgentSession, node: string): boolean {
    const older = this.#welcomed.get(node)
    if (older !== undefined && this.#openedAs(older) > this.#openedAs(session)) {
      session.refuse('KONOR_LINK_REPLACED', 'this node already has a newer link')
      return false
    }
    this.#awaitingHello.delete(session)
    this.#welcomed.set(node, session)
    session.node = node
    if (older !== undefined) {
      this.feed.remove(older)
      older.refuse('KONOR_LINK_REPLACED', 'a newer link from this node replaced this link')
    }
    this.#liveness?.up(node)
    return true
  }

  left(session: AgentSession): void {
    if (this.#forget(session)) this.#liveness?.left(session.node)
  }

  #closed(session: AgentSession): void {
    session.end()
    this.#sessions.delete(session)
    this.#awaitingHello.delete(session)
    if (this.#forget(session)) this.#liveness?.down(session.node, session.lastSeenAtMs)
  }

  /** Returns false if the session no longer represented its node. */
  #forget(session: AgentSession): boolean {
    this.feed.remove(session)
    if (this.#stopped || this.#welcomed.get(session.node) !== session) return false
    this.#welcomed.delete(session.node)
    return true
  }

  #openedAs(session: AgentSession): number {
    return this.#sessions.get(session) ?? 0
  }

  #folded({ changed }: FoldedRecord): void {
    this.feed.markChanged(changed)
    let identityGone = false
    for (const address of changed) {
      const kind = kindOf(address)
      if (kind === 'node') this.#liveness?.nodeChanged(pathAfterKind(address))
      else if (kind === 'identity') identityGone ||= this.leader.view.get(address) === undefined
    }
    if (identityGone) queueMicrotask(() => this.#refuseRevoked())
  }

  #refuseRevoked(): void {
    // A removed node first learns that it lost its groups.
    this.feed.flush()
    for (const session of this.#welcomed.values())
      if (this.leader.view.get(identityAddress(session.key)) === undefined)
        session.refuse('KONOR_ENGINE_UNKNOWN_IDENTITY', 'this node was removed')
  }

  #sendGossip(): void {
    const { membership } = this
    if (membership === undefined) return
    membership.packEnvelopes(node => this.#welcomed.has(node))
    const invitation = membership.invitation()
    for (const [node, session] of this.#welcomed) {
      const gossip = { ...invitation, ...membership.envelopesFor(node) }
      session.sendGossipKeys(encodeCentralMessage({ t: 'gossip', gossip }), membership.keyStage)
    }
  }

  #sendCentrals(): void {
    const announced = contextAt(this.leader.view, CLUSTER)?.announced ?? []
    const addresses = new Set([...announced, ...(this.#options.centrals?.()?.split(',') ?? [])])
    if (addresses.size === 0) return
    const centrals = [...addresses].slice(0, LINK_CENTRALS_MAX).join()
    for (const session of this.#welcomed.values()) {
      if (this.#sentCentrals.get(session) === centrals) continue
      this.#sentCentrals.set(session, centrals)
      session.send({ t: 'centrals', addresses: centrals.split(',').toSorted() })
    }
  }

  #sweepLater(): void {
    const { clock } = this.#options
    const dueMs = clock.monotonicMs() + SWEEP_INTERVAL_MS
    this.#cancelSweep = clock.startTimer(SWEEP_INTERVAL_MS, () => {
      this.time.fired(dueMs)
      this.#sweep()
      this.#sweepLater()
    })
  }

  #sweep(): void {
    const nowMs = this.time.nowMs()
    for (const session of this.#awaitingHello)
      if (!session.isHeld && nowMs - session.waitsSinceMs >= HELLO_TIMEOUT_MS)
        session.refuse('KONOR_LINK_NO_HELLO', 'timed out waiting for hello')
    for (const session of this.#sessions.keys()) session.resetRateLimit()
    this.feed.retry()
    this.#sendCentrals()
    this.#liveness?.sweep()
  }
}

export interface LinkHost {
  /** The bound address. */
  readonly address: string
  readonly stats: LinkHostStats
  /** The alert condition for agents that share a node's key. */
  readonly clones: ClonedNodes
  readonly askRequests: SendRequestsQuery
  /** Whether the node has a welcomed link now. */
  connected(node: string): boolean
  /** Returns false if the node is not connected. */
  send(node: string, message: CentralMessage): boolean
  /** Returns the gossip key stage that each connected node reported. */
  keyStages(): ReadonlyMap<string, number>
  /** Closes every link without marking any node as failed. */
  stop(): Promise<void>
}

/**
 * Serves agents: accepts links, joins and welcomes nodes, sends desired state, records reports, serves blobs and
 * journals liveness. Throws `KONOR_LINK_LISTEN` if the address cannot be bound.
 */
export async function createLinkHost(options: LinkHostOptions): Promise<LinkHost> {
  const links = new AgentLinks(options)
  const server = await options.transport.listen({
    address: options.options.listen,
    keyPair: options.keyPair,
    connectionsMax: options.options.connectionsMax ?? CONNECTIONS_MAX,
    handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS,
    onLink: link => links.opened(link),
    onError: error => options.logger.warn({ err: error }, 'could not accept a connection'),
  })
  links.start()
  return {
    address: server.address,
    get stats() {
      return links.stats
    },
    clones: links.clones,
    askRequests: links.askRequests,
    connected: node => links.isLinked(node),
    send: (node, message) => links.send(node, message),
    keyStages: () => links.keyStages(),
    async stop() {
      links.stop()
      await server.close()
    },
  }
}
