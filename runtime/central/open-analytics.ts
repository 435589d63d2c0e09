import type { Clock } from '../ports/clock.ts'
import type { Logger } from '../ports/logger.ts'
import type { AnomalyConfig } from '../analytics/anomalies/anomaly.ts'
import { HealthFleet } from '../analytics/health-fleet.ts'
import type { HealthStore } from '../analytics/health-store.ts'
import { createMemoryHealthStore } from '../analytics/memory-health-store.ts'
import { type Analytics, startAnalytics } from '../analytics/start-analytics.ts'
import type { Condition } from '../analytics/watch-conditions.ts'
import { type PostDelivery, postOverHttp } from '../webhooks/delivery.ts'
import type { Webhook } from '../webhooks/webhook.ts'
import { createNoticeStep, type NoticeStepOptions } from '../webhooks/notice-step.ts'
import type { WebhookStep } from '../webhooks/posting-step.ts'
import { createWebhookStep } from '../webhooks/webhook-step.ts'
import type { Leader, SealingLeader } from '../engine/leader.ts'
import type { AnalyticsReads } from '../control/analytics-views.ts'
import type { HeartbeatSink } from '../analytics/health-fleet.ts'
import { createAnalyticsReads } from './reads/analytics-reads.ts'

export interface CentralAnalyticsOptions {
  /** The caller closes it; default: one in memory. */
  readonly store?: HealthStore
  /** The webhooks for alerts, and the secrets that sign deliveries. */
  readonly webhooks?: { readonly targets: readonly Webhook[]; readonly secrets: () => readonly string[] }
  /** Of what namespaces send. */
  readonly notices?: Pick<NoticeStepOptions, 'publicUrl' | 'hosts'>
  readonly post?: PostDelivery
  readonly anomalies?: AnomalyConfig
  /** Answers what is to be done when this central stops following the nodes. */
  onStarted?(fleet: HealthFleet, analytics: Analytics): () => void
  onAttempt?(outcome: 'delivered' | 'failed'): void
  onLost?(): void
}

/** Follows, and answers. */
export interface StartedAnalytics {
  readonly reads: AnalyticsReads
  stop(): Promise<void>
}

/** What hears of nodes before there is a leader, and delivers what an earlier one left. */
export interface OpenAnalytics {
  readonly sink: HeartbeatSink
  readonly webhookStep: WebhookStep
  /** The same for what namespaces want to hear of requests. */
  noticeStepFor(leader: Pick<SealingLeader, 'view' | 'seals'>): WebhookStep
  readonly store: HealthStore
  start(
    leader: Leader,
    clusterId: string,
    detectionBoundMs: number,
    conditions?: readonly Condition[],
  ): StartedAnalytics
}

export function openAnalytics({
  clock,
  logger,
  analytics = {},
}: {
  readonly clock: Clock
  readonly logger: Logger
  readonly analytics?: CentralAnalyticsOptions
}): OpenAnalytics {
  const { webhooks, notices, onStarted, onAttempt, onLost, anomalies, post = postOverHttp } = analytics
  const { store = createMemoryHealthStore() } = analytics
  const fleet = new HealthFleet(clock)
  let cluster = ''
  const posting = {
    secrets: webhooks?.secrets ?? (() => []),
    cluster: () => cluster,
    clock,
    post,
    ...(onAttempt === undefined ? {} : { onAttempt }),
  }
  const webhookStep = createWebhookStep({ ...posting, webhooks: webhooks?.targets ?? [] })
  return {
    sink: fleet,
    webhookStep,
    noticeStepFor: ({ view, seals }) => createNoticeStep({ ...posting, ...notices, logger, view, seals }),
    store,
    start(leader, clusterId, detectionBoundMs, conditions = []) {
      cluster = clusterId
      const started = startAnalytics({
        leader,
        fleet,
        store,
        clock,
        logger,
        targets: webhooks?.targets.map(({ id }) => id) ?? [],
        conditions,
        silenceFromMs: detectionBoundMs,
        ...(anomalies === undefined ? {} : { anomalies }),
        ...(onLost === undefined ? {} : { onLost }),
      })
      const onStopped = onStarted?.(fleet, started)
      return {
        reads: createAnalyticsReads({ leader, fleet, store, clock }),
        async stop() {
          onStopped?.()
          await started.stop()
        },
      }
    },
  }
}
