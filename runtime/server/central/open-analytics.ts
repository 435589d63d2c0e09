import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { AnomalyConfig } from '../../monitoring/health/anomalies/anomaly.ts'
import { HealthFleet } from '../../monitoring/health/health-fleet.ts'
import type { HealthStore } from '../../monitoring/health/health-store.ts'
import { createMemoryHealthStore } from '../../monitoring/health/memory-health-store.ts'
import { type Analytics, startAnalytics } from '../../monitoring/health/start-analytics.ts'
import type { Condition } from '../../monitoring/health/watch-conditions.ts'
import { type PostDelivery, postOverHttp } from '../../lib/webhook/delivery.ts'
import type { Webhook } from '../../lib/webhook/webhook.ts'
import {
  createRequestNotificationStep,
  type RequestNotificationStepOptions,
} from '../../monitoring/notifications/request-notification-step.ts'
import type { WebhookStep } from '../../monitoring/notifications/posting-step.ts'
import { createWebhookStep, testWebhooks } from '../../monitoring/notifications/webhook-step.ts'
import {
  type NotificationStepOptions,
  createNotificationStep,
} from '../../monitoring/notifications/alerts/notification-step.ts'
import { startNotifier } from '../../monitoring/notifications/alerts/notifier.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../core/contract/caller.ts'
import type { Control } from '../../core/contract/control.ts'
import { inputOf } from '../../core/leader/input-of.ts'
import type { Leader, SealingLeader } from '../../core/leader/leader.ts'
import type { AlertTestView, AnalyticsReads } from '../../core/contract/analytics-views.ts'
import type { HeartbeatSink } from '../../monitoring/health/health-fleet.ts'
import { createAnalyticsReads } from './reads/analytics-reads.ts'

export interface CentralAnalyticsOptions {
  /** The caller closes it. Defaults to an in-memory store. */
  readonly store?: HealthStore
  /** The webhooks for alerts, and the secrets that sign deliveries. */
  readonly webhooks?: { readonly targets: readonly Webhook[]; readonly secrets: () => readonly string[] }
  /** Settings for Namespace webhooks. */
  readonly notices?: Pick<RequestNotificationStepOptions, 'publicUrl' | 'hosts'>
  /** The alert receivers. */
  readonly notifications?: Pick<NotificationStepOptions, 'receivers' | 'refresh' | 'label' | 'publicUrl'>
  readonly post?: PostDelivery
  readonly anomalies?: AnomalyConfig
  /** Returns a cleanup function that runs when this central stops monitoring the nodes. */
  onStarted?(fleet: HealthFleet, analytics: Analytics): () => void
  onAttempt?(outcome: 'delivered' | 'failed'): void
  onLost?(): void
}

export interface StartedAnalytics {
  readonly reads: AnalyticsReads
  readonly testAlerts: Control['testAlerts']
  stop(): Promise<void>
}

/**
 * The part of analytics that exists before the leader. It receives heartbeats and delivers an earlier leader's pending
 * notifications.
 */
export interface OpenAnalytics {
  readonly sink: HeartbeatSink
  /** Returns the notification steps by effect kind. They run before `start`. */
  postingFor(
    leader: Pick<SealingLeader, 'view' | 'seals'>,
    clusterId: string,
  ): Readonly<Record<'webhook' | 'notice' | 'bulletin', WebhookStep>>
  readonly store: HealthStore
  start(leader: SealingLeader, detectionBoundMs: number, conditions?: readonly Condition[]): StartedAnalytics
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
  const { store = createMemoryHealthStore(), notifications } = analytics
  const fleet = new HealthFleet(clock)
  let cluster = ''
  const posting = {
    secrets: webhooks?.secrets ?? (() => []),
    cluster: () => cluster,
    clock,
    post,
    ...(onAttempt === undefined ? {} : { onAttempt }),
  }
  const signed = { ...posting, webhooks: webhooks?.targets ?? [] }
  const bulletin = createNotificationStep({ ...posting, receivers: () => [], ...notifications, logger })
  const test = async (summary: string) =>
    (await Promise.all([bulletin.test(summary), testWebhooks(signed, summary)])).flat()
  return {
    sink: fleet,
    postingFor({ view, seals }, clusterId) {
      cluster = clusterId
      const notice = createRequestNotificationStep({ ...posting, ...notices, logger, view, seals })
      return { webhook: createWebhookStep(signed), notice, bulletin }
    },
    store,
    start(leader, detectionBoundMs, conditions = []) {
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
      const stopNotifying =
        notifications && startNotifier({ leader, receivers: notifications.receivers, clock, logger })
      return {
        testAlerts: caller => testAlerts(leader, caller, test),
        reads: createAnalyticsReads({ leader, fleet, store, clock }),
        async stop() {
          stopNotifying?.()
          onStopped?.()
          await started.stop()
        },
      }
    },
  }
}

async function testAlerts(
  leader: Leader,
  caller: Caller,
  send: (summary: string) => Promise<readonly AlertTestView[]>,
): Promise<readonly AlertTestView[]> {
  await leader.submit(() => ({ input: inputOf(caller, 'test-alerts', {}) }))
  const why = caller.message === undefined ? '' : `: “${caller.message}”`
  const answers = await send(`${caller.principal} ran konor alert test${why}`)
  if (answers.length > 0) return answers
  const message = 'no alert receivers are configured: add one to the --alert-receivers file'
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message)
}
