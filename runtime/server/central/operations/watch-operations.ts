import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import type { NatsCertificate } from '../../../journal/jetstream/nats-certificates.ts'
import type { Condition } from '../../../monitoring/health/watch-conditions.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { TlsFiles } from '../../api/renew-certificate.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { type Validity, validityOf } from '../../../lib/ports/node/certificate-validity.ts'
import { type DiskSpace, diskSpace } from '../../../lib/ports/node/node-disk.ts'
import { heapUse } from '../../../lib/ports/node/node-heap.ts'
import { lastBackupMs } from './last-backup.ts'

const DAY_MS = 86_400_000
const MEBIBYTE = 1_048_576
/** Allows a weekly backup to be one day late. */
const BACKUP_AGE_MS_MAX = 8 * DAY_MS
/** Both must hold, so that a new six-day certificate does not count as expiring. */
const CERTIFICATE_EXPIRY = { withinMs: 14 * DAY_MS, withinShare: 0.2 }
/** Both must hold, because a tenth of a large disk is plenty. */
const DISK_LOW = { belowBytes: 2_048 * MEBIBYTE, belowShare: 0.1 }
/** Hysteresis. The alert clears at this multiple of the threshold, so that it does not flap. */
const DISK_RECOVERY_FACTOR = 1.25
/** Shares of the heap's limit. Above four fifths, V8 may already abort for ineffective collections. */
const HEAP_FULL = { raisesAt: 0.75, clearsAt: 0.65 }

export interface OperationsOptions {
  readonly dataDir: string
  readonly tls?: TlsFiles
  /** Set if NATS uses TLS. Returns undefined while the certificates are unknown. */
  readonly natsCertificates?: (() => readonly NatsCertificate[] | undefined) | undefined
  /** Backup age at which an alert is raised. */
  readonly backupAgeMsMax?: number
  readonly clock: Clock
  readonly logger: Logger
}

/** A condition that needs no state of the cluster. */
type LocalCondition = Omit<Condition, 'evaluate'> & { evaluate(): ReturnType<Condition['evaluate']> }

export interface OperationsWatch {
  readonly conditions: readonly LocalCondition[]
  /** Pass this to the listener, so that the watch learns of each renewed certificate. */
  readonly tls: TlsFiles | undefined
}

/**
 * Provides metrics and alerts for backups, certificates, disk space and the heap. Unknown values have no series and no
 * alert. A journal on a log service is backed up externally, so its backups are not tracked.
 */
export function watchOperations(
  options: OperationsOptions,
  metrics: Metrics,
  journal: 'in-data-directory' | 'on-log-service',
  spaceOf: (directory: string) => DiskSpace | undefined = diskSpace,
): OperationsWatch {
  const { dataDir, tls, natsCertificates, clock } = options
  const conditions = [watchDisk(() => spaceOf(dataDir), metrics), watchHeap(metrics)]
  if (journal === 'in-data-directory') conditions.push(watchBackup(options, metrics))
  let served = tls && validityOf(tls.cert)
  const listServed = (): readonly WatchedCertificate[] => (served ? [{ of: 'rest', ...served }] : [])
  if (tls !== undefined || natsCertificates !== undefined)
    conditions.push(watchCertificates([listServed, natsCertificates ?? (() => [])], clock, metrics))
  return { conditions, tls: tls && { ...tls, onRenewed: pair => void (served = validityOf(pair.cert)) } }
}

function watchBackup(options: OperationsOptions, metrics: Metrics): LocalCondition {
  const { dataDir, clock, logger, backupAgeMsMax = BACKUP_AGE_MS_MAX } = options
  const lastMs = lastBackupMs(dataDir)
  logger.info({ at: lastMs === undefined ? 'unknown' : isoTime(lastMs) }, 'last backup')
  metrics.onScrape(() => {
    const atMs = lastBackupMs(dataDir)
    metrics.set('konor_backup_known', {}, atMs === undefined ? 0 : 1)
    metrics.resetGauge('konor_backup_age_seconds')
    if (atMs !== undefined)
      metrics.set('konor_backup_age_seconds', { of: 'journal' }, Math.max(0, clock.wallMs() - atMs) / 1_000)
  })
  return {
    kind: 'old-backup',
    evaluate() {
      const atMs = lastBackupMs(dataDir)
      if (atMs === undefined || clock.wallMs() - atMs <= backupAgeMsMax) return []
      const at = isoTime(atMs)
      const summary = `the last known backup is from ${at}: create a new one with konor backup FILE`
      return [{ subject: CLUSTER, summary, evidence: { at, ageMsMax: backupAgeMsMax } }]
    },
  }
}

type WatchedCertificate = NatsCertificate | (Validity & { readonly of: 'rest'; readonly server?: undefined })

function expiryText({ of, server, untilMs }: WatchedCertificate): string {
  const [name, fix] = {
    rest: ["the leader's TLS certificate", 'renew the --tls-cert and --tls-key files'],
    'nats-client': [
      "the leader's NATS client certificate",
      'renew the --nats-tls-cert and --nats-tls-key files',
    ],
    'nats-server': [`the certificate of NATS at ${server}`, 'renew it and reload that server'],
    'nats-ca': [`a CA certificate of NATS at ${server}`, 'renew it, also in the --nats-tls-ca file'],
  }[of]
  return `${name} is valid only until ${isoTime(untilMs)}: ${fix}`
}

/** A source returns undefined while its certificates are unknown. */
function watchCertificates(
  sources: readonly (() => readonly WatchedCertificate[] | undefined)[],
  clock: Clock,
  metrics: Metrics,
): LocalCondition {
  const byExpiry = (): readonly WatchedCertificate[] =>
    sources.flatMap(list => list() ?? []).sort((one, other) => one.untilMs - other.untilMs)
  metrics.onScrape(() => {
    // Of several certificates with one label, the first to expire is set last.
    for (const { of, fromMs, untilMs } of byExpiry().toReversed()) {
      metrics.set('konor_certificate_age_seconds', { of }, (clock.wallMs() - fromMs) / 1_000)
      metrics.set('konor_certificate_remaining_seconds', { of }, (untilMs - clock.wallMs()) / 1_000)
    }
  })
  return {
    kind: 'expiring-certificate',
    evaluate() {
      const { withinMs, withinShare } = CERTIFICATE_EXPIRY
      const first = byExpiry().find(
        ({ fromMs, untilMs }) =>
          untilMs - clock.wallMs() <= Math.min(withinMs, (untilMs - fromMs) * withinShare),
      )
      if (first === undefined) return sources.every(list => list() !== undefined) ? [] : undefined
      return [{ subject: CLUSTER, summary: expiryText(first), evidence: { until: isoTime(first.untilMs) } }]
    },
  }
}

function watchDisk(readSpace: () => DiskSpace | undefined, metrics: Metrics): LocalCondition {
  metrics.onScrape(() => {
    const space = readSpace()
    metrics.resetGauge('konor_disk_free_bytes')
    metrics.resetGauge('konor_disk_size_bytes')
    if (space === undefined) return
    metrics.set('konor_disk_free_bytes', { of: 'data' }, space.freeBytes)
    metrics.set('konor_disk_size_bytes', { of: 'data' }, space.sizeBytes)
  })
  return {
    kind: 'low-disk',
    evaluate() {
      const space = readSpace()
      if (space === undefined) return undefined
      const { freeBytes, sizeBytes } = space
      const lowBytes = Math.min(DISK_LOW.belowBytes, sizeBytes * DISK_LOW.belowShare)
      if (freeBytes >= lowBytes) return freeBytes >= lowBytes * DISK_RECOVERY_FACTOR ? [] : undefined
      const [free, size] = [freeBytes, sizeBytes].map(bytes => Math.floor(bytes / MEBIBYTE))
      const summary = `the leader's data disk has only ${free} of ${size} MiB free: free up space`
      return [{ subject: CLUSTER, summary, severity: 'critical', evidence: { freeBytes, sizeBytes } }]
    },
  }
}

function watchHeap(metrics: Metrics): LocalCondition {
  // The replay at startup fills much of the heap, so the observation must begin before it.
  heapUse()
  metrics.onScrape(() => {
    const { liveBytes, limitBytes } = heapUse()
    metrics.set('konor_heap_used_bytes', {}, liveBytes)
    metrics.set('konor_heap_limit_bytes', {}, limitBytes)
  })
  return {
    kind: 'low-memory',
    evaluate() {
      const { liveBytes, limitBytes } = heapUse()
      if (liveBytes < HEAP_FULL.clearsAt * limitBytes) return []
      if (liveBytes < HEAP_FULL.raisesAt * limitBytes) return undefined
      const [used, limit] = [liveBytes, limitBytes].map(bytes => Math.floor(bytes / MEBIBYTE))
      const summary = `the leader uses ${used} of ${limit} MiB of its heap, and aborts at that limit`
      return [{ subject: CLUSTER, summary, evidence: { usedBytes: liveBytes, limitBytes } }]
    },
  }
}
