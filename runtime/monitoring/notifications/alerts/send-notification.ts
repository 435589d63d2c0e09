import { createHash } from 'node:crypto'
import type { AlertNotification } from '../../../../actors/receiver/statechart.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { type DeliveryResult, type PostDelivery, withinDeliveryTime } from '../../../lib/webhook/delivery.ts'
import { notificationText, type Sender } from './notification-text.ts'
import type { Receiver } from './receivers.ts'

export interface SendOptions {
  readonly clusterId: string
  readonly sender: Sender
  readonly clock: Clock
  readonly post: PostDelivery
  readonly closing: AbortSignal
}

/** Makes one attempt to notify a receiver, in its own format. */
export function sendNotification(
  receiver: Receiver,
  notification: AlertNotification,
  options: SendOptions,
): Promise<DeliveryResult> {
  const { clusterId, sender, clock, post, closing } = options
  const text = notificationText(notification, sender)
  const attempt = {
    notification,
    text,
    incidentKey: incidentKey(clusterId, notification),
    sender,
    clock,
    post,
  }
  const timeoutMs = receiver.timeoutMs?.(notification)
  return withinDeliveryTime(clock, closing, signal => receiver.send({ ...attempt, signal }), timeoutMs)
}

/**
 * The same key for an incident's trigger and resolve. The timestamp distinguishes the timelines of a restored journal.
 */
function incidentKey(clusterId: string, { kind, fromSeq, raisedAtMs }: AlertNotification): string {
  const digest = createHash('sha256').update(`${clusterId}/${kind}/${fromSeq}/${raisedAtMs}`).digest('hex')
  return `konor-${digest.slice(0, 32)}`
}
