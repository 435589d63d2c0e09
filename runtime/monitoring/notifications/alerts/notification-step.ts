import type { AlertNotification } from '../../../../actors/receiver/statechart.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { AlertTestView } from '../../../core/contract/analytics-views.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { DeliveryResult } from '../../../lib/webhook/delivery.ts'
import {
  createAbortController,
  DELIVERY_OUTCOMES,
  type PostingOptions,
  type WebhookStep,
} from '../posting-step.ts'
import type { Receiver } from './receivers.ts'
import { sendNotification } from './send-notification.ts'

/** How long a receiver is paused after a permanent error. */
export const REFUSAL_PAUSE_MS = 3_600_000

export interface NotificationStepOptions extends Pick<PostingOptions, 'clock' | 'post' | 'onAttempt'> {
  /** Called on each attempt, because a reload may have fixed a URL. */
  readonly receivers: () => readonly Receiver[]
  /** Loads a changed receivers file. Returns the cause if the file is invalid. */
  readonly refresh?: () => string | undefined
  readonly cluster: () => string
  readonly label?: string
  readonly publicUrl?: string
  readonly logger: Logger
}

export interface NotificationStep extends WebhookStep {
  /** Sends one test notification to every receiver, concurrently. */
  test(summary: string): Promise<readonly AlertTestView[]>
}

/** Delivers notifications. Each receiver has at most one pending, so a dead or slow receiver delays only its own. */
export function createNotificationStep(options: NotificationStepOptions): NotificationStep {
  const { receivers, cluster, label, publicUrl, clock, post, logger, onAttempt } = options
  const closing = createAbortController()
  // A reload creates new receiver objects, which ends their pauses.
  const pauses = new WeakMap<Receiver, { readonly untilMs: number; readonly outcome: string }>()
  const send = async (receiver: Receiver, notification: AlertNotification): Promise<DeliveryResult> => {
    const sender = { name: label ?? `konor ${cluster()}`, ...(publicUrl === undefined ? {} : { publicUrl }) }
    const sending = { clusterId: cluster(), sender, clock, post, closing: closing.signal }
    const answer = await sendNotification(receiver, notification, sending)
    const { isTaken, isPermanent, outcome } = answer
    if (isTaken) pauses.delete(receiver)
    if (isPermanent) pauses.set(receiver, { untilMs: clock.monotonicMs() + REFUSAL_PAUSE_MS, outcome })
    return answer
  }
  return {
    ...DELIVERY_OUTCOMES,
    async perform({ data }) {
      const notification = data as unknown as AlertNotification
      const receiver = receivers().find(({ name }) => name === notification.receiver)
      if (receiver === undefined)
        throw new KonorError(
          'KONOR_ANALYTICS_WEBHOOK_GONE',
          `receiver ${notification.receiver} is no longer configured`,
        )
      const pause = pauses.get(receiver)
      if (pause !== undefined && clock.monotonicMs() < pause.untilMs) throw undelivered(receiver, pause)
      const answer = await send(receiver, notification)
      const { isTaken, isPermanent, outcome } = answer
      onAttempt?.(isTaken ? 'delivered' : 'failed')
      const about = { receiver: receiver.name, kind: notification.kind, answer: outcome }
      if (isTaken) {
        logger.info(
          { ...about, event: notification.event, alerts: notification.count },
          'alert notification delivered',
        )
        return () => ({ event: { type: 'DELIVERED' } })
      }
      const when = isPermanent ? ' in an hour, or after a reload or a successful konor alert test' : ''
      logger.warn(about, `cannot notify receiver ${receiver.name}; retrying${when}`)
      throw undelivered(receiver, answer)
    },
    async test(summary) {
      const problem = options.refresh?.()
      const results = await Promise.all(
        receivers().map(async receiver => {
          const notification = testNotification(receiver.name, summary, clock.wallMs())
          const view = { receiver: receiver.name, type: receiver.type }
          const { isTaken, outcome, status } = await send(receiver, notification)
          const isRefused = !isTaken && status !== undefined && status < 500
          if (!receiver.opensIncidents || isRefused) return { ...view, taken: isTaken, answer: outcome }
          // A test must not leave an incident open, and a trigger with a lost response may have opened one.
          const end = await send(receiver, { ...notification, event: 'over' })
          const left = isTaken && !end.isTaken ? ', so resolve the incident manually' : ''
          const answer = `trigger: ${outcome}; resolve: ${end.outcome}${left}`
          return { ...view, taken: isTaken && end.isTaken, answer }
        }),
      )
      if (problem === undefined) return results
      const answer = `central keeps its previous receivers: ${problem}`
      return [...results, { receiver: 'receivers', type: 'file', taken: false, answer }]
    },
    close: () => closing.abort(),
  }
}

function undelivered(
  { name }: Receiver,
  { outcome, retryAfterMs }: Pick<DeliveryResult, 'outcome' | 'retryAfterMs'>,
): KonorError {
  const details = retryAfterMs === undefined ? {} : { retryAfterMs }
  return new KonorError('KONOR_ANALYTICS_WEBHOOK', `cannot notify receiver ${name}: ${outcome}`, { details })
}

function testNotification(receiver: string, summary: string, atMs: number): AlertNotification {
  const incident = { kind: 'test', fromSeq: 0, toSeq: 0, raisedAtMs: atMs, count: 1, subjects: [] }
  const content = { severity: 'warning', summaries: [summary], changes: [], reason: null } as const
  return { ...incident, ...content, receiver, event: 'raised', atMs }
}
