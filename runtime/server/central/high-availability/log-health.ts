import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Condition } from '../../../monitoring/health/watch-conditions.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { JetStreamLogService } from '../../../journal/jetstream/jetstream-log-service.ts'
import { type LogStatus, LogWatch } from '../../../journal/jetstream/log-watch.ts'
import {
  describeMissing,
  type Permission,
  permissionsMissing,
} from '../../../journal/jetstream/nats-permissions.ts'
import type { PermissionWatch } from '../../../journal/jetstream/permission-watch.ts'
import { full, FREE_SPACE_ADVICE } from '../../../journal/stream/service-error.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { type Logger, silentLogger } from '../../../lib/ports/logger.ts'
import type { HealthCheck } from '../reads/health-view.ts'
import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import type { StorageUsage } from '../../../journal/jetstream/log-storage.ts'
import { lostJournal } from '../../../journal/journal-errors.ts'
import { LostReplicas } from './lost-replicas.ts'
import { ALERTS } from '../../../monitoring/health/alert-kinds.ts'

/** Consecutive polls that must miss a stream. Servers that have just restarted may not have loaded it yet. */
const POLLS_WITHOUT_STREAM = 10
/** For up to this long, the last status can show a server as current although it has restarted without its data. */
const RECOUNT_MS = 5_000

/** A server with a full disk reports no error. To clients it appears unreachable. */
const MAYBE_FULL =
  'If the servers are running, check their disks. A server whose disk was full accepts no writes until you free space and restart NATS'

type Permissions = Pick<PermissionWatch, 'missing' | 'stop'>

/** The part of the log service that reports its condition. */
export interface MonitoredLog extends Pick<JetStreamLogService, 'status' | 'usage' | 'writeFailure'> {
  readonly refusal?: JetStreamLogService['refusal']
  watchPermissions(options: Parameters<JetStreamLogService['watchPermissions']>[0]): Permissions
  watchServers?: JetStreamLogService['watchServers']
}

export interface LogHealthOptions {
  readonly service: MonitoredLog
  /** Storage limit per server, if an admin configured one. */
  readonly serverBytesMax: number | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** Called when this central loses a permission that it needs to lead. */
  onDenied(): void
  /** Called when a stream is gone. Central must then stop, so that it cannot write into a restore. */
  onMissing?(cause: KonorError): void
}

/** Monitors the NATS servers for quorum, this central's permissions, and storage. */
export class LogHealth {
  readonly #service: MonitoredLog
  readonly #quorum: LogWatch
  readonly #permissions: Permissions
  readonly #storage: StorageWatch
  readonly #replicas: LostReplicas
  readonly #clock: Clock
  #serversChangedAtMs = -Infinity

  constructor({ service, serverBytesMax, clock, logger, metrics, onDenied, onMissing }: LogHealthOptions) {
    this.#service = service
    this.#clock = clock
    void service.watchServers?.(() => (this.#serversChangedAtMs = clock.monotonicMs()))
    this.#replicas = new LostReplicas(clock)
    let misses = 0
    const poll = async (): Promise<LogStatus> => {
      const status = await service.status()
      this.#replicas.observe(status)
      misses = status.isMissing ? misses + 1 : 0
      if (misses === POLLS_WITHOUT_STREAM) onMissing?.(lostJournal('nats', status.detail))
      return status
    }
    this.#quorum = new LogWatch({ status: poll }, clock, () => {
      const lost = this.#lost()
      if (lost === undefined)
        logger.info({}, `the journal accepts writes again: ${this.#quorum.status.detail}`)
      else logger.error({ code: lost.code }, lost.message)
    })
    metrics.onScrape(() => {
      const { hasQuorum, servers = {} } = this.#quorum.status
      metrics.set('konor_log_quorum', { of: 'journal' }, hasQuorum === true ? 1 : 0)
      metrics.resetGauge('konor_log_servers')
      for (const [state, count] of Object.entries<number>(servers))
        metrics.set('konor_log_servers', { state }, count)
    })
    this.#permissions = service.watchPermissions({ clock, logger, onLost: onDenied })
    this.#storage = new StorageWatch({ read: () => service.usage(serverBytesMax), clock, logger, metrics })
  }

  /** Conditions for which the leader raises alerts. */
  get conditions(): readonly Condition[] {
    return [this.#storage.condition, this.#replicas.condition]
  }

  /**
   * Why this central must not lead. Without a vital permission it could not write, or would miss the other centrals'
   * messages and depose them forever.
   */
  get unable(): string | undefined {
    const missing = this.#missingVitalPermissions()
    return missing.length === 0 ? undefined : describeMissing(missing)
  }

  /** Returns the reason why this central cannot write now, if one is known. */
  refusal(): KonorError | undefined {
    const missing = this.#missingVitalPermissions()
    return missing.length === 0 ? this.#lost() : permissionsMissing(missing)
  }

  /** @param isWriting False while this central's writes fail. */
  checks(isWriting: boolean): readonly HealthCheck[] {
    const { missing } = this.#permissions
    const detail = this.#replicaDetail()
    const { isLost } = this.#quorum
    const isUnexplained = isLost && this.#lost()?.code === 'KONOR_JOURNAL_UNREACHABLE'
    return [
      { name: 'log', ok: !isLost, detail: isUnexplained ? `${detail}. ${this.#likelyCause()}` : detail },
      {
        name: 'permissions',
        ok: this.unable === undefined,
        detail: missing.length === 0 ? 'NATS has denied no operations' : describeMissing(missing),
      },
      this.#storageCheck(isWriting && !isLost),
    ]
  }

  stop(): void {
    this.#quorum.stop()
    this.#permissions.stop()
    this.#storage.stop()
  }

  /** Operators restart the next server when they see a full count, so an outdated one is withheld. */
  #replicaDetail(): string {
    const { detail, servers } = this.#quorum.status
    const isOutdated = this.#clock.monotonicMs() - this.#serversChangedAtMs < RECOUNT_MS
    return isOutdated && servers?.away === 0
      ? 'a NATS server left or joined; counting the replicas again'
      : detail
  }

  /** Low storage does not fail readiness. Otherwise a load balancer would drop all centrals while they still work. */
  #storageCheck(isWriting: boolean): HealthCheck {
    const { detail } = this.#storage
    const { writeFailure: untaken } = this.#service
    if (isWriting || untaken === undefined) return { name: 'storage', ok: true, detail }
    const message =
      untaken === 'full'
        ? `NATS storage is full: ${detail}. ${FREE_SPACE_ADVICE}`
        : `NATS does not acknowledge writes: ${detail}. ${this.#likelyCause()}`
    return { name: 'storage', ok: untaken !== 'full', detail: message }
  }

  #lost(): KonorError | undefined {
    const { isLost, status } = this.#quorum
    if (!isLost) return undefined
    if (status.isMissing) return lostJournal('nats', status.detail)
    // Servers that reach `max_file_store` report it once, and then elect no leader.
    if (this.#service.writeFailure === 'full') return full()
    return new KonorError(
      'KONOR_JOURNAL_UNREACHABLE',
      `cannot write to the journal: ${status.detail}. ${this.#likelyCause()}`,
    )
  }

  #likelyCause(): string {
    return this.#service.refusal ?? MAYBE_FULL
  }

  #missingVitalPermissions(): readonly Permission[] {
    return this.#permissions.missing.filter(({ isVital }) => isVital)
  }
}

/** Throws `KONOR_JOURNAL_DENIED`, listing every vital permission that the servers deny. */
export async function requirePermissions(service: JetStreamLogService, clock: Clock): Promise<void> {
  // The error lists all missing permissions, so logging each one would be redundant.
  const watch = service.watchPermissions({ clock, logger: silentLogger, onLost() {} })
  await watch.probe()
  watch.stop()
  if (watch.missing.length > 0) throw permissionsMissing(watch.missing)
}

const POLL_INTERVAL_MS = 10_000
/** Warn early, because a full log cannot even record its own alert. */
const WARN_AT_SHARE = 0.75
/** Hysteresis, so that the warning does not flap with each checkpoint. */
const CLEAR_AT_SHARE = 0.7
const MIB = 1024 * 1024

export interface StorageWatchOptions {
  /** Returns undefined while the servers do not respond. Never throws. */
  read(): Promise<readonly StorageUsage[] | undefined>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** Polls NATS storage use and reports it through logs, an alert and metrics. */
export class StorageWatch {
  readonly condition: Condition = {
    kind: 'log-storage',
    evaluate: () => this.#usages && (this.#isLow ? [{ subject: CLUSTER, summary: this.detail }] : []),
  }
  readonly #options: StorageWatchOptions
  #usages: readonly StorageUsage[] | undefined
  #isLow = false
  #cancel: CancelTimer = () => {}
  #isStopped = false

  constructor(options: StorageWatchOptions) {
    this.#options = options
    void this.#poll()
  }

  /** Describes the last reported storage use. */
  get detail(): string {
    const fills = this.#usages
    if (fills === undefined) return 'the NATS servers have not reported their storage use yet'
    const figures = fills.map(describe).join('; ')
    if (this.#isLow)
      return `NATS storage is running low: ${figures}. Add storage, or delete old history with --keep-history`
    const isBounded = fills.some(({ maxBytes }) => maxBytes !== undefined)
    return isBounded
      ? figures
      : `${figures}. No limit is known: set --nats-max-file-store to get low-storage alerts`
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  async #poll(): Promise<void> {
    const { read, clock } = this.#options
    const fills = await read()
    if (this.#isStopped) return
    if (fills !== undefined) this.#update(fills)
    this.#cancel = clock.startTimer(POLL_INTERVAL_MS, () => void this.#poll())
  }

  #update(fills: readonly StorageUsage[]): void {
    const { logger, metrics } = this.#options
    const wasLow = this.#isLow
    this.#usages = fills
    this.#isLow = fills.some(fill => usedShareOf(fill) >= (wasLow ? CLEAR_AT_SHARE : WARN_AT_SHARE))
    if (this.#isLow && !wasLow) logger.warn({}, this.detail)
    if (wasLow && !this.#isLow) logger.info({}, `${ALERTS['log-storage'].clearReason}: ${this.detail}`)
    metrics.resetGauge('konor_log_storage_bytes')
    metrics.resetGauge('konor_log_storage_max_bytes')
    for (const { of, usedBytes, maxBytes } of fills) {
      metrics.set('konor_log_storage_bytes', { of }, usedBytes)
      if (maxBytes !== undefined) metrics.set('konor_log_storage_max_bytes', { of }, maxBytes)
    }
  }
}

function usedShareOf({ usedBytes, maxBytes = Infinity }: StorageUsage): number {
  return usedBytes / maxBytes
}

function describe(fill: StorageUsage): string {
  const { of, usedBytes, maxBytes } = fill
  const mib = (bytes: number): string => `${(bytes / MIB).toFixed(1)} MiB`
  const bound =
    maxBytes === undefined ? '' : ` of ${mib(maxBytes)} (${Math.floor(100 * usedShareOf(fill))} %)`
  const amount = `${mib(usedBytes)}${bound}`
  return of === 'server' ? `the journal uses ${amount} on each server` : `the account uses ${amount}`
}
