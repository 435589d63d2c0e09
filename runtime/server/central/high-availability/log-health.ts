import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Condition } from '../../../monitoring/health/watch-conditions.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { JetStreamLogService } from '../../../journal/jetstream/jetstream-log-service.ts'
import { LogWatch } from '../../../journal/jetstream/log-watch.ts'
import { lackOf, type Permission, permissionsMissing } from '../../../journal/jetstream/nats-permissions.ts'
import type { PermissionWatch } from '../../../journal/jetstream/permission-watch.ts'
import { full, MAKE_ROOM } from '../../../journal/stream/service-error.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { type Logger, silentLogger } from '../../../lib/ports/logger.ts'
import type { HealthCheck } from '../reads/health-view.ts'
import { CLUSTER } from '../../../../actors/vocabulary/addresses.ts'
import type { Fill } from '../../../journal/jetstream/log-storage.ts'

/** A server whose disk is full tells its clients nothing: to them it looks like one that is away. */
const MAYBE_FULL =
  'If the servers are running, check their disks. A server whose disk was full accepts no writes until you free space and restart NATS'

export interface LogHealthOptions {
  readonly service: JetStreamLogService
  /** What each server may store, if an admin said so. */
  readonly serverBytesMax: number | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** This central has lost a permission without which it cannot lead. */
  onDenied(): void
}

/** What one of several centrals knows of its servers of NATS: their quorum, its permissions, their storage. */
export class LogHealth {
  readonly #service: JetStreamLogService
  readonly #quorum: LogWatch
  readonly #permissions: PermissionWatch
  readonly #storage: StorageWatch

  constructor({ service, serverBytesMax, clock, logger, metrics, onDenied }: LogHealthOptions) {
    this.#service = service
    this.#quorum = new LogWatch(service, clock, () => {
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
    this.#storage = new StorageWatch({ read: () => service.fills(serverBytesMax), clock, logger, metrics })
  }

  /** What the leader raises alerts for. */
  get conditions(): readonly Condition[] {
    return [this.#storage.condition]
  }

  /** Why this central must not lead: it could not write, or would not hear the others and depose them for ever. */
  get unable(): string | undefined {
    const missing = this.#vital()
    return missing.length === 0 ? undefined : lackOf(missing)
  }

  /** Why this central can write nothing now, when that is known. */
  refusal(): KonorError | undefined {
    const missing = this.#vital()
    return missing.length === 0 ? this.#lost() : permissionsMissing(missing)
  }

  /** @param isWriting False while the writes of this central fail. */
  checks(isWriting: boolean): readonly HealthCheck[] {
    const { missing } = this.#permissions
    const { detail } = this.#quorum.status
    const { isLost } = this.#quorum
    const isUnexplained = isLost && this.#lost()?.code === 'KONOR_JOURNAL_UNREACHABLE'
    return [
      { name: 'log', ok: !isLost, detail: isUnexplained ? `${detail}. ${MAYBE_FULL}` : detail },
      {
        name: 'permissions',
        ok: this.unable === undefined,
        detail: missing.length === 0 ? 'NATS has denied no operations' : lackOf(missing),
      },
      this.#storageCheck(isWriting && !isLost),
    ]
  }

  stop(): void {
    this.#quorum.stop()
    this.#permissions.stop()
    this.#storage.stop()
  }

  /** Storage that runs low leaves a central ready: a load balancer would else drop all of them while they work. */
  #storageCheck(isWriting: boolean): HealthCheck {
    const { detail } = this.#storage
    const { untaken } = this.#service
    if (isWriting || untaken === undefined) return { name: 'storage', ok: true, detail }
    const said =
      untaken === 'full'
        ? `NATS storage is full: ${detail}. ${MAKE_ROOM}`
        : `NATS does not acknowledge writes: ${detail}. ${MAYBE_FULL}`
    return { name: 'storage', ok: untaken !== 'full', detail: said }
  }

  #lost(): KonorError | undefined {
    const { isLost, status } = this.#quorum
    if (!isLost) return undefined
    // Servers that have reached `max_file_store` say so once, and then elect no leader.
    if (this.#service.untaken === 'full') return full()
    return new KonorError(
      'KONOR_JOURNAL_UNREACHABLE',
      `cannot write to the journal: ${status.detail}. ${MAYBE_FULL}`,
    )
  }

  #vital(): readonly Permission[] {
    return this.#permissions.missing.filter(({ isVital }) => isVital)
  }
}

/** Throws `KONOR_JOURNAL_DENIED` with every vital permission that the servers refuse. */
export async function demandPermissions(service: JetStreamLogService, clock: Clock): Promise<void> {
  // The error names them all; a line of the log for each would only repeat it.
  const watch = service.watchPermissions({ clock, logger: silentLogger, onLost() {} })
  await watch.tryOut()
  watch.stop()
  if (watch.missing.length > 0) throw permissionsMissing(watch.missing)
}

const LOOK_EVERY_MS = 10_000
/** Early, since a full log cannot even record its own alert. */
const WARN_AT_SHARE = 0.75
/** A warning ends only well below where it began, so that it does not come and go with each checkpoint. */
const CALM_AT_SHARE = 0.7
const MIB = 1024 * 1024

export interface StorageWatchOptions {
  /** Undefined while the servers do not answer. Never throws. */
  read(): Promise<readonly Fill[] | undefined>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** Looks how full the storage of NATS is, and warns of it in the log, as an alert and in metrics. */
export class StorageWatch {
  readonly condition: Condition = {
    kind: 'log-storage',
    whyOver: 'NATS has enough free storage again',
    look: () => this.#fills && (this.#isLow ? [{ subject: CLUSTER, summary: this.detail }] : []),
  }
  readonly #options: StorageWatchOptions
  #fills: readonly Fill[] | undefined
  #isLow = false
  #cancel: CancelTimer = () => {}
  #isStopped = false

  constructor(options: StorageWatchOptions) {
    this.#options = options
    void this.#look()
  }

  /** What the servers said last. */
  get detail(): string {
    const fills = this.#fills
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

  async #look(): Promise<void> {
    const { read, clock } = this.#options
    const fills = await read()
    if (this.#isStopped) return
    if (fills !== undefined) this.#take(fills)
    this.#cancel = clock.startTimer(LOOK_EVERY_MS, () => void this.#look())
  }

  #take(fills: readonly Fill[]): void {
    const { logger, metrics } = this.#options
    const wasLow = this.#isLow
    this.#fills = fills
    this.#isLow = fills.some(fill => shareOf(fill) >= (wasLow ? CALM_AT_SHARE : WARN_AT_SHARE))
    if (this.#isLow && !wasLow) logger.warn({}, this.detail)
    if (wasLow && !this.#isLow) logger.info({}, `${this.condition.whyOver}: ${this.detail}`)
    metrics.resetGauge('konor_log_storage_bytes')
    metrics.resetGauge('konor_log_storage_max_bytes')
    for (const { of, usedBytes, maxBytes } of fills) {
      metrics.set('konor_log_storage_bytes', { of }, usedBytes)
      if (maxBytes !== undefined) metrics.set('konor_log_storage_max_bytes', { of }, maxBytes)
    }
  }
}

function shareOf({ usedBytes, maxBytes = Infinity }: Fill): number {
  return usedBytes / maxBytes
}

function describe(fill: Fill): string {
  const { of, usedBytes, maxBytes } = fill
  const mib = (bytes: number): string => `${(bytes / MIB).toFixed(1)} MiB`
  const bound = maxBytes === undefined ? '' : ` of ${mib(maxBytes)} (${Math.floor(100 * shareOf(fill))} %)`
  const amount = `${mib(usedBytes)}${bound}`
  return of === 'server' ? `the journal uses ${amount} on each server` : `the account uses ${amount}`
}
