import { createHmac } from 'node:crypto'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import type { LogService } from '../../../journal/stream/log-service.ts'
import type { Centrals } from '../../api/api-context.ts'
import { Replica, type ReplicaOptions, type ReplicaRole } from '../compose-replica.ts'
import { WriteWatch } from '../operations/write-watch.ts'
import type { HealthCheck } from '../reads/health-view.ts'
import { CentralsRegistry, type CentralStatus, centralViews, leaderCheck } from './centrals-registry.ts'
import { failFastOnLostLog } from './fail-fast-on-lost-log.ts'
import { HandOver } from './hand-over.ts'
import { LogHealth, type LogHealthOptions, type MonitoredLog } from './log-health.ts'
import { SwitchingControl } from './switching-control.ts'

export interface CentralRolesOptions extends Omit<LogHealthOptions, 'onDenied'> {
  readonly service: MonitoredLog & Pick<LogService, 'broadcast' | 'listen'>
  /** The cluster secret. */
  readonly secret: Uint8Array
  readonly version: string
}

/** The addresses that a central broadcasts. The host and port of `url` are its name. */
export type CentralAddresses = Required<Pick<CentralStatus, 'url' | 'link' | 'ownLink'>>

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
  #started: Started | undefined
  #roleSinceMs = 0

  constructor(options: CentralRolesOptions) {
    const { service, secret, clock, metrics, version } = options
    this.#options = options
    this.#log = new LogHealth({ ...options, onDenied: () => this.#stepDownIfDenied() })
    this.#writes = new WriteWatch(clock, metrics, () => this.#log.refusal() !== undefined)
    this.#registry = new CentralsRegistry({ service, secret, clock, own: () => this.#status() })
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
      leads: () => this.#leads(),
      leaderUrl: () => this.#registry.leader()?.url,
      seal: text =>
        createHmac('sha256', secret).update(`konorkestra/passed-on/v1\n${text}`).digest('base64url'),
      refusal: () => this.#log.refusal(),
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
      failFastOnLostLog(leader, { isLost: () => this.#log.refusal() !== undefined, clock })
    const replica = new Replica({
      ...options,
      name,
      addressesFor: own => this.#registry.linkAddresses(own),
      conditions: [...this.#log.conditions, ...(options.conditions ?? [])],
      onAppended: appended => this.#writes.appended(appended),
      onRefused: cause => this.#writes.refused(cause),
      leaderForUsers: forUsers,
      // If an admin named a successor, the other centrals do not claim.
      mayClaim: epoch =>
        this.#log.unable === undefined && (this.#registry.successorAfter(epoch) ?? name) === name,
      healthChecks: () => this.#healthChecks(),
      onRole: role => {
        options.onRole?.(role)
        if (role !== undefined) this.#enter(role)
      },
    })
    const handOver = new HandOver({ name, replica, registry: this.#registry, clock, forUsers })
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
    await this.#started?.handOver.beforeShutdown()
    await closeListener()
    await this.replica?.close()
  }

  stop(): void {
    this.#writes.stop()
    this.#log.stop()
    this.#registry.stop()
  }

  #enter(role: ReplicaRole): void {
    const composed = role === 'leads' ? this.replica?.composed : undefined
    this.#roleSinceMs = this.#options.clock.wallMs()
    this.#writes.forget()
    if (composed !== undefined) this.#writes.follow(composed.leader)
    this.#switching.switched()
    this.#registry.broadcast()
    // A permission may have been revoked during the claim.
    this.#stepDownIfDenied()
  }

  #stepDownIfDenied(): void {
    if (this.#log.unable === undefined) return
    this.#started?.handOver
      .stepDown()
      .catch((err: unknown) => this.#options.logger.warn({ err }, 'could not step down gracefully'))
  }

  #leads(): boolean {
    return this.#started?.replica.role === 'leads' && !this.#started.handOver.isUnderWay
  }

  #status(): CentralStatus | undefined {
    const position = this.replica?.position
    if (this.#started === undefined || position === undefined) return undefined
    const { name, addresses, replica, handOver } = this.#started
    const unable = this.#log.unable ?? replica.unable
    const { successor } = handOver
    return {
      name,
      role: this.#leads() ? 'leading' : 'following',
      epoch: position.epoch,
      seq: position.seq,
      ...addresses,
      sinceMs: this.#roleSinceMs,
      ...(unable === undefined ? {} : { unable }),
      ...(successor === undefined ? {} : { successor }),
    }
  }

  #healthChecks(): readonly HealthCheck[] {
    const writes = this.#writes.check()
    return [leaderCheck(this.#registry), ...this.#log.checks(writes.ok), writes]
  }
}

export function noRole(): KonorError {
  return new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is changing its role')
}
