import { createHmac } from 'node:crypto'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import type { LogService } from '../../../journal/stream/log-service.ts'
import type { Centrals, UnsentReason } from '../../api/api-context.ts'
import { Replica, type ReplicaOptions, type ReplicaRole } from '../compose-replica.ts'
import { WriteWatch } from '../operations/write-watch.ts'
import type { HealthCheck } from '../reads/health-view.ts'
import { betterLeader } from './better-leader.ts'
import {
  CentralsRegistry,
  type CentralStatus,
  centralViews,
  leaderCheck,
  linkOf,
} from './centrals-registry.ts'
import { failFastOnLostLog } from './fail-fast-on-lost-log.ts'
import { HandOver } from './hand-over.ts'
import { LogHealth, type LogHealthOptions, type MonitoredLog } from './log-health.ts'
import { LostCentrals } from './lost-centrals.ts'
import { PeerProbes, type ProbePort } from './peer-probes.ts'
import { SwitchingControl } from './switching-control.ts'

/**
 * A central that became the leader this recently stays the leader, even if others cannot reach it. This limits the rate
 * of handovers on an unstable network, and lets all centrals finish their probes after a fault.
 */
const TERM_MS_MIN = 20_000
/** The centrals detect one fault at different times, so the leader acts only on a choice that has lasted this long. */
const PREFERRED_LEADER_MS_MIN = 2_500
/**
 * An overloaded leader also misses probes, but its successor would inherit the load. After a timer that is `LAG_MS`
 * late, the leader therefore waits for `LAG_HOLD_MS`, and at most until the choice has lasted
 * `PREFERRED_LEADER_MS_MAX`.
 */
const LAG_MS = 500
const LAG_HOLD_MS = 10_000
const PREFERRED_LEADER_MS_MAX = 45_000

export interface CentralRolesOptions extends Omit<LogHealthOptions, 'onDenied'> {
  readonly service: MonitoredLog & Pick<LogService, 'broadcast' | 'listen'>
  /** The cluster secret. */
  readonly secret: Uint8Array
  readonly version: string
  readonly probe: ProbePort
}

/** The addresses that a central broadcasts. The host and port of `url` are its name. */
export type CentralAddresses = Pick<CentralStatus, 'url' | 'link' | 'ownLink'>

interface Started {
  readonly name: string
  readonly addresses: CentralAddresses
  readonly replica: Replica
  readonly handOver: HandOver
}

/**
 * Makes the decisions of one of several centrals: whether it may claim leadership, when it steps down, where it sends
 * writes and agents, and whether it is ready. All I/O is injected, so the simulator runs the same code.
 */
export class CentralRoles {
  /** The `Control` of the current role. */
  readonly control: Control
  readonly centrals: Centrals
  readonly #options: CentralRolesOptions
  readonly #log: LogHealth
  readonly #writes: WriteWatch
  readonly #registry: CentralsRegistry
  readonly #switching: SwitchingControl
  readonly #probes: PeerProbes
  readonly #lostCentrals: LostCentrals
  #started: Started | undefined
  #roleSinceMs = 0
  /** In monotonic time. */
  #termFromMs = 0
  /** The central that should lead instead of this one, and since when. */
  #preferredLeader: { readonly name: string; readonly sinceMs: number } | undefined
  /** The last epoch after which it left the claim to a central that more centrals reach. */
  #deferredEpoch: number | undefined
  #laggedAtMs = -Infinity
  #wasStale = false
  #isAbandoned = false
  #isLeaving = false

  constructor(options: CentralRolesOptions) {
    const { service, secret, clock, metrics, version } = options
    this.#options = options
    this.#log = new LogHealth({ ...options, onDenied: () => this.#stepDownIfDenied() })
    this.#writes = new WriteWatch(options, metrics, () => this.#log.refusal() !== undefined)
    this.#probes = new PeerProbes({ ...options, peers: () => this.#peers() })
    this.#lostCentrals = new LostCentrals(clock)
    this.#registry = new CentralsRegistry({
      service,
      secret,
      clock,
      own: () => this.#status(),
      onStatus: status => this.#lostCentrals.observe(status),
      onTick: lagMs => this.#reviewLeadership(lagMs),
    })
    this.#switching = new SwitchingControl({
      current: () => this.replica?.control,
      clock,
      version,
      healthChecks: () => this.#healthChecks(),
    })
    this.control = this.#switching.control
    this.centrals = {
      list: () => centralViews(this.#registry.list(), this.#registry.leader()),
      urls: () => this.#registry.urls(),
      isLeader: () => this.#isLeader(),
      leaderUrl: () => this.#registry.leader()?.url,
      seal: text =>
        createHmac('sha256', secret).update(`konorkestra/passed-on/v1\n${text}`).digest('base64url'),
      refusal: () => this.#log.refusal(),
      whyLeaderUnreachable: () => this.#whyLeaderUnreachable(),
      isAbandoned: () => this.#isAbandoned,
      staleMs: () => this.#registry.staleMs,
      handOver: (caller, to) => this.#started?.handOver.request(caller, to) ?? Promise.reject(noRole()),
    }
  }

  /** Undefined before `start`. */
  get replica(): Replica | undefined {
    return this.#started?.replica
  }

  /** Starts to follow the journal. Call it once, when the listeners are open. */
  start(addresses: CentralAddresses, options: Omit<ReplicaOptions, 'name'>): Replica {
    const { clock } = this.#options
    const name = new URL(addresses.url).host
    const forUsers = (leader: SealingLeader): SealingLeader =>
      failFastOnLostLog(leader, {
        isLost: () => this.#isAbandoned || this.#log.refusal() !== undefined,
        clock,
      })
    const replica = new Replica({
      ...options,
      name,
      addressesFor: own => this.#registry.linkAddresses(own),
      conditions: [...this.#log.conditions, this.#lostCentrals.condition, ...(options.conditions ?? [])],
      onAppending: append => this.#writes.appending(append),
      onAppended: appended => this.#writes.appended(appended),
      onRefused: cause => this.#writes.refused(cause),
      leaderForUsers: forUsers,
      mayClaim: epoch => this.#mayClaim(name, epoch),
      healthChecks: () => this.#healthChecks(),
      onRole: role => {
        options.onRole?.(role)
        if (role !== undefined) this.#enter(role)
      },
    })
    const handOver = new HandOver({
      name,
      replica,
      registry: this.#registry,
      clock,
      forUsers,
      commands: options.registry,
    })
    this.#started = { name, addresses, replica, handOver }
    return replica
  }

  /** Returns the address to relay agents to, or undefined if no other central is the leader. */
  leaderLink(): string | undefined {
    const started = this.#started
    return started && this.#registry.leaderLinkFor({ name: started.name, link: started.addresses.link })
  }

  /** Hands over, and ends the role after `closeListener` has finished the pending requests. */
  async leave(closeListener: () => Promise<void>): Promise<void> {
    this.#isLeaving = true
    this.#registry.broadcast()
    await this.#started?.handOver.beforeShutdown()
    await closeListener()
    await this.replica?.close()
  }

  /** Fails the requests that still wait, so that a shutdown ends in time. */
  abandon(): void {
    this.#isAbandoned = true
  }

  stop(): void {
    this.#probes.stop()
    this.#writes.stop()
    this.#log.stop()
    this.#registry.stop()
  }

  #enter(role: ReplicaRole): void {
    const composed = role === 'leads' ? this.replica?.composed : undefined
    this.#roleSinceMs = this.#options.clock.wallMs()
    this.#termFromMs = this.#options.clock.monotonicMs()
    this.#writes.forget()
    if (composed !== undefined) this.#writes.follow(composed.leader)
    this.#switching.switched()
    this.#registry.broadcast()
    // A permission may have been revoked during the claim.
    this.#stepDownIfDenied()
  }

  #stepDownIfDenied(): void {
    if (this.#log.unable !== undefined) this.#stepDown()
  }

  /** A named successor claims first. So does a central that more centrals reach, but only once, as it may fail to. */
  #mayClaim(name: string, epoch: number): boolean {
    if (this.#log.unable !== undefined) return false
    const successor = this.#registry.successorAfter(epoch)
    if (successor !== undefined) return successor === name
    if (
      this.#deferredEpoch === epoch ||
      betterLeader(this.#registry.list(), name, this.#registry.lastLeader) === undefined
    )
      return true
    this.#deferredEpoch = epoch
    return false
  }

  #reviewLeadership(lagMs: number): void {
    if (lagMs > LAG_MS) this.#laggedAtMs = this.#options.clock.monotonicMs()
    const isStale = this.#registry.staleMs !== undefined
    // Event readers then reconnect, and learn of the change from the new response.
    if (isStale !== this.#wasStale) this.#switching.switched()
    this.#wasStale = isStale
    this.#handOverToBetterLeader()
    this.#started?.handOver
      .serveRequests()
      .catch((err: unknown) => this.#options.logger.warn({ err }, 'a requested handover failed'))
  }

  /** Hands over to a central that more centrals reach. */
  #handOverToBetterLeader(): void {
    const { clock, logger } = this.#options
    const nowMs = clock.monotonicMs()
    const own = this.#isLeader() ? this.#started?.name : undefined
    const name = own === undefined ? undefined : betterLeader(this.#registry.list(), own)
    if (name !== this.#preferredLeader?.name)
      this.#preferredLeader = name === undefined ? undefined : { name, sinceMs: nowMs }
    if (
      this.#preferredLeader === undefined ||
      nowMs - this.#preferredLeader.sinceMs < PREFERRED_LEADER_MS_MIN
    )
      return
    const isBusy =
      nowMs - this.#laggedAtMs < LAG_HOLD_MS &&
      nowMs - this.#preferredLeader.sinceMs < PREFERRED_LEADER_MS_MAX
    if (isBusy || nowMs - this.#termFromMs < TERM_MS_MIN) return
    logger.warn({ successor: name }, 'other centrals cannot reach this leader; handing over')
    this.#stepDown(name)
  }

  #peers() {
    const { name: own, addresses } = this.#started ?? {}
    return this.#registry
      .list()
      .filter(({ name }) => name !== own)
      .map(one => ({ name: one.name, rest: one.url, link: linkOf(one, addresses?.link ?? '') }))
  }

  #whyLeaderUnreachable(): UnsentReason | undefined {
    const leader = this.#registry.leader()
    const failure = leader && this.#probes.failure(leader.name, 'rest')
    return leader && failure && { leaderUrl: leader.url, ...failure }
  }

  #stepDown(to?: string): void {
    this.#started?.handOver
      .stepDown(to)
      .catch((err: unknown) => this.#options.logger.warn({ err }, 'could not step down gracefully'))
  }

  #isLeader(): boolean {
    return this.#started?.replica.role === 'leads' && !this.#started.handOver.isUnderWay
  }

  #status(): CentralStatus | undefined {
    const position = this.replica?.position
    if (this.#started === undefined || position === undefined) return undefined
    const { name, addresses, replica, handOver } = this.#started
    const unable = this.#log.unable ?? replica.unable ?? (handOver.isEnding ? 'it is stopping' : undefined)
    const { successor, unforwarded } = handOver
    const unreached = this.#probes.unreached.filter(one => this.#registry.has(one))
    return {
      name,
      role: this.#isLeader() ? 'leading' : 'following',
      epoch: position.epoch,
      seq: position.seq,
      ...addresses,
      sinceMs: this.#roleSinceMs,
      isLeaving: this.#isLeaving,
      ...(unable === undefined ? {} : { unable }),
      ...(successor === undefined ? {} : { successor }),
      ...(unreached.length === 0 ? {} : { unreached }),
      ...(unforwarded === undefined ? {} : { handOver: unforwarded }),
    }
  }

  #healthChecks(): readonly HealthCheck[] {
    const writes = this.#writes.check()
    return [leaderCheck(this.#registry, this.#whyLeaderUnreachable()), ...this.#log.checks(writes.ok), writes]
  }
}

export function noRole(): KonorError {
  return new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is changing its role')
}
