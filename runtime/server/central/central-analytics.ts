import { join } from 'node:path'
import type { AnomalyConfig } from '../../monitoring/health/anomalies/anomaly.ts'
import type { Retention } from '../../monitoring/health/health-store.ts'
import { openSqliteHealthStore } from '../../monitoring/health/sqlite/sqlite-health-store.ts'
import type { Webhook } from '../../lib/webhook/webhook.ts'
import { type Metrics, totalCounter } from '../api/metrics/create-metrics.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { type ClusterKeys, webhookSecret } from './keys/cluster-keys.ts'
import type { Closers } from './compose-options.ts'
import type { CentralAnalyticsOptions } from './open-analytics.ts'
import { tally } from '../../lib/collections/tally.ts'

export interface AnalyticsSettings {
  readonly retention?: Retention
  readonly webhooks?: { readonly targets: readonly Webhook[]; readonly secrets: () => readonly string[] }
  /** Settings for Namespace webhooks. */
  readonly notices?: NonNullable<CentralAnalyticsOptions['notices']>
  readonly notifications?: NonNullable<CentralAnalyticsOptions['notifications']>
  /** Default: `ANOMALIES`. */
  readonly anomalies?: AnomalyConfig
}

/** Sets up analytics with metrics, and with history in `analytics.db` in the data directory. */
export async function centralAnalytics(
  options: {
    readonly dataDir: string
    readonly logger: Logger
    readonly analytics?: AnalyticsSettings
  },
  keys: ClusterKeys,
  metrics: Metrics,
  closers: Closers,
): Promise<CentralAnalyticsOptions> {
  const { dataDir, logger, analytics: { retention, ...settings } = {} } = options
  const store = await openSqliteHealthStore({
    file: join(dataDir, 'analytics.db'),
    logger,
    ...(retention === undefined ? {} : { retention }),
    onRecreated: () => metrics.count('konor_analytics_damaged_total', {}),
  })
  closers.push(() => store.close())
  const webhooks = settings.webhooks ?? (await withOwnSecret(dataDir, keys))
  return {
    ...settings,
    webhooks,
    store,
    onAttempt: outcome => metrics.count('konor_alert_deliveries_total', { outcome }),
    onLost: () => metrics.count('konor_analytics_buckets_lost_total', {}),
    onStarted(fleet, analytics) {
      const countTotal = totalCounter(metrics)
      const stop = metrics.onScrape(() => {
        const { counts } = fleet
        countTotal('konor_analytics_heartbeats_total', {}, counts.received)
        countTotal('konor_analytics_overflown_total', {}, counts.overflown)
        for (const [reason, count] of Object.entries(counts.refused))
          countTotal('konor_analytics_refused_total', { reason }, count)
        const byKind = tally(Array.from(analytics.raised, ({ kind }) => kind))
        metrics.resetGauge('konor_anomalies')
        for (const [kind, count] of byKind) metrics.set('konor_anomalies', { kind }, count)
      })
      return () => {
        stop()
        metrics.resetGauge('konor_anomalies')
      }
    },
  }
}

async function withOwnSecret(dataDir: string, keys: ClusterKeys) {
  const secret = await webhookSecret(dataDir, keys)
  return { targets: [], secrets: () => [secret] }
}
