import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { MemberEvent } from '../../runtime/network/gossip/core/step.ts'
import type { OwnNetwork } from '../../runtime/network/gossip/udp/own-addresses.ts'
import { UdpHost } from '../../runtime/network/gossip/udp/udp-host.ts'
import {
  createMemberIdentity,
  type MemberIdentity,
} from '../../runtime/network/gossip/wire/member-identity.ts'
import type { GossipInvitation, Welcome } from '../../runtime/network/links/protocol.ts'
import { type Backoff, backoffMs } from '../../runtime/lib/io/backoff.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { AgentStore } from '../store/agent-store.ts'
import type { BundleKey, StoredGossip, NodeState } from '../store/node-state.ts'
import {
  syncKeyring,
  type GossipHost,
  hostOf,
  type StartGossipHost,
  startMember,
  bindCandidates,
} from './gossip-host.ts'
import { groupTagsOf } from './seen-members.ts'
import { HeartbeatSource } from './heartbeat-source.ts'
import { KnownMembers, selectSeeds } from './known-members.ts'

/** Timeout for a graceful leave. After it, the other members detect this node as failed instead. */
export const LEAVE_TIMEOUT_MS = 3_000
/** Backoff after a failed bind or disk write. */
export const RETRIES: Backoff = { minMs: 1_000, maxMs: 60_000 }
/** Interval between join attempts, each with new seeds, while no member has been found. */
export const REJOIN_MS = 30_000

export interface MembershipOptions {
  readonly store: AgentStore
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** The bind address from `--gossip`, as `IP:PORT`. */
  readonly bind?: string
  /** Returns this node's statistics for other members. Called every `HEARTBEAT_POLL_MS`. */
  readonly heartbeat?: () => Uint8Array | undefined
  /** Called when a probe of a peer completes. */
  onProbed?(reached: boolean, roundTripMs: number | undefined): void
  /** Called when a member answers a probe itself, and not through a helper. */
  onAnswered?(member: string): void
  /** Called when a member becomes suspect or dead, or leaves. */
  onSuspected?(member: string): void
  /** Defaults to real sockets. */
  readonly startHost?: StartGossipHost
  /** Returns the machine's current interfaces. */
  readonly ownNetwork?: () => OwnNetwork
}

/** The gossip configuration that central wants for this node. */
interface WantedGossip {
  readonly invitation: GossipInvitation | null
  readonly bundleKeys: readonly BundleKey[]
}

/** Shorter event loop stalls are normal on a busy machine. */
const STALL_WARN_MS = 1_000

/**
 * Logs gossip events. Events about other members use debug level because there may be thousands. Events about this
 * node use higher levels.
 */
class MembershipLog {
  readonly #logger: Logger
  #stalls = 0
  #refutations = 0

  constructor(logger: Logger) {
    this.#logger = logger
  }

  logEvent(event: MemberEvent): void {
    const logger = this.#logger
    switch (event.type) {
      case 'MEMBER_JOINED':
      case 'MEMBER_ALIVE':
      case 'MEMBER_SUSPECT':
      case 'MEMBER_DEAD':
      case 'MEMBER_LEFT': {
        const { id, epoch, address } = event.member
        return logger.debug({ event: event.type, member: id, epoch, address }, 'gossip member event')
      }
      case 'MEMBER_CONFLICT': {
        const { id, reason, address } = event
        return logger.warn({ member: id, reason, address }, conflictAdvice(reason))
      }
      case 'SELF_WELCOMED':
        return logger.info({ by: event.by }, 'joined gossip through a member')
      case 'SELF_REFUTED': {
        const fields = { incarnation: event.incarnation, refutations: ++this.#refutations }
        return logger.warn(fields, 'refuted a suspicion about this node')
      }
      case 'SELF_STALLED': {
        const fields = { lagMs: Math.round(event.lagMs), stalls: ++this.#stalls }
        const text = 'this process stalled; not suspecting members for probes missed during the stall'
        return event.lagMs < STALL_WARN_MS ? logger.debug(fields, text) : logger.warn(fields, text)
      }
      default:
    }
  }
}

/**
 * Manages the node's gossip membership. It is level-triggered: it compares the desired state, the stored state and the
 * running member, and takes the next step. Failures are logged and retried, and never stop the agent. Central's
 * instructions are persisted before they take effect.
 */
export class Membership {
  readonly #options: MembershipOptions
  readonly #identity: MemberIdentity
  readonly #heartbeats: HeartbeatSource | undefined
  readonly #log: MembershipLog
  #wanted: WantedGossip = { invitation: null, bundleKeys: [] }
  readonly #members: KnownMembers
  #localHost: string | undefined
  #host: GossipHost | undefined
  /** The invitation that the running member uses. */
  #activeInvitation: GossipInvitation | undefined
  #epoch = 0
  /** Whether central recognizes this agent as the node. Undefined until central responds. */
  #isServed: boolean | undefined
  /** Other members know a later epoch of this node than the running member's. */
  #isEpochBehind = false
  #reconciling: Promise<void> | undefined
  #needsReconcile = false
  #isStopped = false
  #failures = 0
  #cancelRetry: CancelTimer = () => {}
  #onLeft: () => void = () => {}
  readonly #hostListeners = new Set<(host: GossipHost) => void>()

  constructor(options: MembershipOptions) {
    const { store, clock, random, logger, heartbeat } = options
    this.#options = options
    this.#identity = createMemberIdentity(store.identity.secretKey)
    this.#log = new MembershipLog(logger)
    this.#members = new KnownMembers({
      clock,
      random,
      host: () => this.#host,
      onChange: () => this.#reconcile(),
    })
    if (heartbeat === undefined) return
    const onRead = (bytes: Uint8Array): void => this.#host?.describe({ heartbeat: bytes })
    this.#heartbeats = new HeartbeatSource({ clock, logger, read: heartbeat, onRead })
  }

  /** The running member, with its member table, keyring and streams. Undefined while the node is not in gossip. */
  get host(): GossipHost | undefined {
    return this.#host
  }

  /** Calls `listener` for each newly started member, because handlers must be registered on each one. */
  onHost(listener: (host: GossipHost) => void): void {
    this.#hostListeners.add(listener)
  }

  /** The newest invitation, from the link or a key envelope. Null while the node is not invited. */
  get invitation(): GossipInvitation | null {
    return this.#wanted.invitation
  }

  /** The stored member addresses and central's seeds. */
  get knownAddresses(): readonly string[] {
    return [...new Set([...this.#members.addresses, ...(this.#wanted.invitation?.seeds ?? [])])]
  }

  get heartbeat(): Uint8Array | undefined {
    return this.#heartbeats?.latest
  }

  /**
   * Joins gossip with the stored configuration, even if central is unreachable. The boot counter must already be
   * durably incremented.
   */
  start(): void {
    const { gossip, bundleKeys } = this.#options.store.state
    this.#wanted = { invitation: gossip?.invitation ?? null, bundleKeys }
    this.#members.addresses = gossip?.members ?? []
    this.#heartbeats?.start()
    this.#reconcile()
  }

  /** Records the local address of a new link to central, which other members can also use. */
  linked(localAddress: string): void {
    this.#localHost = hostOf(localAddress) ?? this.#localHost
    this.#reconcile()
  }

  welcomed({ gossip, bundleKeys = [] }: Pick<Welcome, 'gossip' | 'bundleKeys'>): void {
    this.#isServed = true
    this.#updateWanted({ bundleKeys })
    if (gossip !== undefined) this.invited(gossip)
  }

  /** Applies new keys or seeds. */
  invited(invitation: GossipInvitation): void {
    if (invitation.keys.length > 0) return this.#updateWanted({ invitation })
    const code = 'KONOR_GOSSIP_KEY_INVALID'
    this.#options.logger.warn(
      { code },
      'central sent a gossip invitation without a key; using the previous invitation',
    )
  }

  removedFrom(group: string): void {
    this.#updateWanted({ bundleKeys: this.#wanted.bundleKeys.filter(one => one.group !== group) })
  }

  /** Called when the node has been removed from the cluster. */
  expelled(): void {
    this.#updateWanted({ invitation: null, bundleKeys: [] })
  }

  /**
   * Called when central serves another agent with this node's key. This agent's messages would be attributed to that
   * one, so it stops gossiping, without a graceful leave, until central welcomes it again.
   */
  displaced(): void {
    this.#isServed = false
    this.#reconcile()
  }

  /** Leaves gracefully, waiting at most `LEAVE_TIMEOUT_MS`, and stops the member. */
  async leave(): Promise<void> {
    this.#members.refresh()
    await this.#reconciling
    this.#stop()
    if (this.#host !== undefined) await this.#leaveGracefully(this.#host)
  }

  /** Stops the member immediately, as a crash would. */
  async close(): Promise<void> {
    this.#stop()
    await this.#reconciling
    if (this.#host !== undefined) await this.#closeHost(this.#host)
  }

  #stop(): void {
    this.#isStopped = true
    this.#heartbeats?.stop()
    this.#cancelRetry()
    this.#members.stop()
  }

  #updateWanted(change: Partial<WantedGossip>): void {
    this.#wanted = { ...this.#wanted, ...change }
    this.#reconcile()
  }

  #reconcile(): void {
    this.#needsReconcile = true
    this.#reconciling ??= this.#reconcileUntilStable()
  }

  async #reconcileUntilStable(): Promise<void> {
    // Coalesce further changes from this turn of the event loop.
    await Promise.resolve()
    while (this.#needsReconcile && !this.#isStopped) {
      this.#needsReconcile = false
      this.#cancelRetry()
      try {
        await this.#step()
        this.#failures = 0
        if (this.#isIsolated) this.#retryIn(REJOIN_MS)
      } catch (error) {
        const code = isKonorError(error) ? error.code : undefined
        // No jitter is needed, because the retry involves only this machine.
        const retryInMs = backoffMs(RETRIES, ++this.#failures, 1)
        const fields = { err: error, code, retryInMs }
        this.#options.logger.warn(fields, 'cannot join gossip; central monitors this node through its link')
        this.#retryIn(retryInMs)
      }
    }
    this.#reconciling = undefined
  }

  #retryIn(delayMs: number): void {
    this.#cancelRetry()
    if (!this.#isStopped) this.#cancelRetry = this.#options.clock.startTimer(delayMs, () => this.#reconcile())
  }

  async #step(): Promise<void> {
    const { invitation } = this.#wanted
    if (this.#isServed === false) return this.#host === undefined ? undefined : this.#closeHost(this.#host)
    // Install keys before persisting them. A rotation does not wait forever, and a full disk must not lock out a
    // running member. If a crash loses the keys, the next welcome has them.
    if (this.#host !== undefined && invitation !== null) this.#installKeys(this.#host, invitation)
    await this.#persist()
    const { gossip } = this.#options.store.state
    if (gossip === null) return this.#host === undefined ? undefined : this.#leaveGracefully(this.#host)
    if (this.#host !== undefined && this.#isOutdated(this.#host, gossip)) await this.#closeHost(this.#host)
    if (this.#host !== undefined) return this.#applyInvitation(this.#host, gossip)
    // The local address is unknown until there is a link to central.
    if (this.#bindingsOf(gossip).length === 0) return
    this.#applyInvitation(await this.#startHost(gossip), gossip)
    await this.#persist()
  }

  get #isIsolated(): boolean {
    return this.#host !== undefined && this.#host.member.liveCount <= 1
  }

  /**
   * Whether the running member must be replaced. No graceful leave is needed, because others see the replacement as a
   * later epoch of the same node.
   */
  #isOutdated(host: GossipHost, gossip: StoredGossip): boolean {
    // Boots were lost from the counter, so others may know this node by a later epoch than this member's.
    if (this.#isEpochBehind || this.#options.store.state.boot > this.#epoch) return true
    if (gossip.invitation.preset !== this.#activeInvitation?.preset) return true
    const [place] = this.#bindingsOf(gossip)
    return place !== undefined && hostOf(place.advertise ?? place.bind) !== hostOf(host.address)
  }

  #bindingsOf({ address }: StoredGossip): ReturnType<typeof bindCandidates> {
    const { bind: chosen, ownNetwork } = this.#options
    return bindCandidates({ chosen, last: address, localHost: this.#localHost, network: ownNetwork?.() })
  }

  /** Persists the desired configuration and the member addresses if they changed. */
  async #persist(): Promise<void> {
    const { store } = this.#options
    const next = this.#toStored(store.state)
    if (isSame(next.gossip, store.state.gossip) && isSame(next.bundleKeys, store.state.bundleKeys)) return
    await store.update(state => this.#toStored(state))
    const { gossip, bundleKeys } = store.state
    const fields = { address: gossip?.address, members: gossip?.members.length, groups: bundleKeys.length }
    this.#options.logger.debug(fields, 'stored gossip state')
  }

  #toStored(state: NodeState): NodeState {
    const { invitation, bundleKeys } = this.#wanted
    const address = this.#host?.address ?? state.gossip?.address ?? null
    const gossip = invitation === null ? null : { invitation, address, members: this.#members.addresses }
    return { ...state, gossip, bundleKeys }
  }

  async #startHost(gossip: StoredGossip): Promise<GossipHost> {
    const { store, clock, random, logger } = this.#options
    const { startHost = options => UdpHost.start(options) } = this.#options
    // A second member within one boot needs a new epoch, or others would not accept it as newer.
    if (store.state.boot <= this.#epoch) await store.update(state => ({ ...state, boot: state.boot + 1 }))
    const { boot, cluster, bundleKeys } = store.state
    const { invitation } = gossip
    const host: GossipHost = await startMember({
      startHost,
      clock,
      random,
      logger,
      invitation,
      clusterId: cluster?.id ?? '',
      identity: this.#identity,
      epoch: boot,
      metaHash: groupTagsOf(bundleKeys),
      heartbeat: this.#heartbeats?.latest,
      bindings: this.#bindingsOf(gossip),
      onEvent: event => this.#onEvent(event),
    })
    this.#epoch = boot
    this.#isEpochBehind = false
    this.#host = host
    for (const listener of this.#hostListeners) listener(host)
    logger.info({ gossip: host.address, member: this.#identity.id, epoch: boot }, 'gossip started')
    return host
  }

  #applyInvitation(host: GossipHost, { invitation, members }: StoredGossip): void {
    host.describe({ metaHash: groupTagsOf(this.#options.store.state.bundleKeys) })
    if (this.#activeInvitation === invitation && !this.#isIsolated) return
    this.#installKeys(host, invitation)
    this.#activeInvitation = invitation
    host.join(selectSeeds(invitation.seeds, members, this.#options.random))
  }

  #installKeys({ keyring }: GossipHost, { keys: [first, ...others] }: GossipInvitation): void {
    if (first !== undefined) syncKeyring(keyring, [first, ...others])
  }

  async #leaveGracefully(host: GossipHost): Promise<void> {
    const { clock } = this.#options
    await new Promise<void>(resolve => {
      const cancel = clock.startTimer(LEAVE_TIMEOUT_MS, resolve)
      this.#onLeft = () => {
        cancel()
        resolve()
      }
      host.leave()
    })
    await this.#closeHost(host)
  }

  async #closeHost(host: GossipHost): Promise<void> {
    this.#host = undefined
    this.#activeInvitation = undefined
    await host.close()
  }

  #onEvent(event: MemberEvent): void {
    this.#log.logEvent(event)
    if (event.type === 'SELF_LEFT') this.#onLeft()
    if (event.type === 'PROBE_ENDED') this.#options.onProbed?.(event.reached !== undefined, event.roundTripMs)
    if (event.type === 'PROBE_ENDED' && (event.reached === 'directly' || event.reached === 'by-stream'))
      this.#options.onAnswered?.(event.id)
    if (event.type === 'MEMBER_SUSPECT' || event.type === 'MEMBER_DEAD' || event.type === 'MEMBER_LEFT')
      this.#options.onSuspected?.(event.member.id)
    if (event.type === 'MEMBER_CONFLICT' && event.reason === 'own-epoch-behind') this.#onEpochBehind()
    if (event.type.startsWith('MEMBER_')) this.#members.refreshSoon()
  }

  /**
   * Handles a later epoch of this node that a copy of its data directory started. The agent that central serves
   * overrides it with an even later epoch.
   */
  #onEpochBehind(): void {
    if (this.#isServed !== true) return
    this.#isEpochBehind = true
    this.#reconcile()
  }
}

/** Compares two plain values by their canonical encoding. */
function isSame(one: unknown, other: unknown): boolean {
  const bytesOf = (value: unknown): Uint8Array => encodeCanonical(value as CborValue)
  return Buffer.compare(bytesOf(one), bytesOf(other)) === 0
}

function conflictAdvice(reason: Extract<MemberEvent, { type: 'MEMBER_CONFLICT' }>['reason']): string {
  switch (reason) {
    case 'own-id-in-use':
      return 'another process uses the key of this node; do not copy data directories'
    case 'own-epoch-behind':
      return 'members know a later boot of this node; its data directory was restored or is in use elsewhere'
    case 'address-differs':
    case 'address-reused':
      return "a member's address differs from the one it advertises"
    case 'forged':
      return 'a member relayed an update with an invalid signature'
  }
}
