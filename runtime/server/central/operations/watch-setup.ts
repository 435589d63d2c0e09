import { isIP } from 'node:net'
import { resolve } from 'node:path'
import type { NatsAddress } from '../../../journal/jetstream/nats-address.ts'
import { isInPod } from '../../../lib/ports/node/in-pod.ts'
import { parseLinkAddress } from '../../../network/links/link.ts'
import type { ApiOptions } from '../../api/api-context.ts'
import type { Metrics } from '../../api/metrics/create-metrics.ts'
import type { CentralSetup } from '../protection/central-rules.ts'
import type { AnalyticsSettings } from '../central-analytics.ts'
import { lastBackupMs } from './last-backup.ts'
import type { OperationsOptions, OperationsWatch } from './watch-operations.ts'

interface SetupOptions extends OperationsOptions, Pick<ApiOptions, 'auditLog' | 'environment'> {
  readonly link: string
  readonly advertise?: string
  readonly analytics?: AnalyticsSettings
  readonly keepHistoryMs?: number
  readonly takeOver?: boolean
  readonly log?: NatsAddress
}

/** Returns what `konor doctor` checks about this central. Receivers and files can change while it runs. */
export function watchSetup(
  options: SetupOptions,
  metrics: Metrics,
  { conditions }: OperationsWatch,
): () => CentralSetup {
  const { clock, analytics = {}, log } = options
  let scrapedMs = clock.monotonicMs()
  metrics.onScrape(() => void (scrapedMs = clock.monotonicMs()))
  return () => ({
    receiversProblem: analytics.notifications?.refresh?.(),
    receivers: (analytics.notifications?.receivers() ?? []).map(({ name, groups }) => ({ name, groups })),
    hasWebhook: (analytics.webhooks?.targets.length ?? 0) > 0,
    hasTls: options.tls !== undefined || analytics.notices?.publicUrl?.startsWith('https:') === true,
    hasAuditLog: options.auditLog !== undefined,
    hasLabel: options.environment !== undefined,
    hasRetention: options.keepHistoryMs !== undefined,
    hasDnsName: isIP(parseLinkAddress(options.advertise ?? options.link).host) === 0,
    isTakeover: options.takeOver === true,
    unscrapedMs: clock.monotonicMs() - scrapedMs,
    ...(log && { nats: natsSetupOf(log) }),
    dataDir: resolve(options.dataDir),
    isInPod: isInPod(),
    hasBackup: lastBackupMs(options.dataDir) !== undefined,
    problems: new Map(
      conditions.flatMap(one => one.evaluate()?.map(({ summary }) => [one.kind, summary] as const) ?? []),
    ),
  })
}

function natsSetupOf(log: NatsAddress): NonNullable<CentralSetup['nats']> {
  const { requiresTls, isTlsFirst, tlsCaFile, tlsCertFile, credsFile, nkeyFile, passwordFile, password } = log
  return {
    hasTls: requiresTls === true || isTlsFirst === true || (tlsCaFile ?? tlsCertFile) !== undefined,
    hasCredentials: (credsFile ?? nkeyFile ?? passwordFile ?? password ?? tlsCertFile) !== undefined,
  }
}
