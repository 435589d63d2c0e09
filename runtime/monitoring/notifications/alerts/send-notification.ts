import { createHash } from 'node:crypto'
import type { AlertNotification } from '../../../../actors/receiver/statechart.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { chatBody } from '../chat-body.ts'
import {
  type DeliveryResult,
  type PostDelivery,
  postJson,
  withinDeliveryTime,
} from '../../../lib/webhook/delivery.ts'
import { type NotificationText, notificationText, type Sender } from './notification-text.ts'
import type { Receiver } from './receivers.ts'

const LINK_TITLE = 'Open in the inspector'
/** RFC 5321 (4.5.3.2.6) allows a server ten minutes after the final dot. Disconnecting earlier causes duplicates. */
const MAIL_TIMEOUT_MS = 12 * 60_000
/** Shorter, because a user waits for the result of a test. */
const TEST_MAIL_TIMEOUT_MS = 25_000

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
  const content = notificationText(notification, sender)
  const { title, lines, link } = content
  const key = incidentKey(clusterId, notification)
  const attempt = async (signal: AbortSignal): Promise<DeliveryResult> => {
    if (receiver.type === 'mail') {
      const { sendMail } = await import('./send-mail.ts')
      const { event, count, atMs } = notification
      // Include the count, so that a notification rebuilt with more alerts is not dropped as a duplicate.
      const idOf = (eventName: string): string => `${key}.${count}.${eventName}.${receiver.name}`
      const text = `${[...lines, ...(link === undefined ? [] : [link])].join('\n\n')}\n`
      const thread = event === 'over' ? { follows: idOf('raised') } : {}
      return sendMail(receiver, { id: idOf(event), ...thread, subject: title, text, atMs }, signal)
    }
    const chatLink = link === undefined ? undefined : { title: LINK_TITLE, url: link }
    const body =
      receiver.type === 'pagerduty'
        ? pagerDutyBody(receiver.routingKey, key, notification, content, sender)
        : chatBody([title, ...lines], receiver.type, chatLink)
    return postJson(post, { url: receiver.url, headers: {}, body, signal }, clock)
  }
  const mailTimeoutMs = notification.kind === 'test' ? TEST_MAIL_TIMEOUT_MS : MAIL_TIMEOUT_MS
  return withinDeliveryTime(clock, closing, attempt, receiver.type === 'mail' ? mailTimeoutMs : undefined)
}

/**
 * The same key for an incident's trigger and resolve. The timestamp distinguishes the timelines of a restored journal.
 */
function incidentKey(clusterId: string, { kind, fromSeq, raisedAtMs }: AlertNotification): string {
  const digest = createHash('sha256').update(`${clusterId}/${kind}/${fromSeq}/${raisedAtMs}`).digest('hex')
  return `konor-${digest.slice(0, 32)}`
}

/**
 * Uses Events API v2. An alert that has already cleared only sends a resolve. That pages no one, and closes a trigger
 * whose response was lost.
 */
function pagerDutyBody(
  routingKey: string,
  key: string,
  { event, kind, severity, raisedAtMs }: AlertNotification,
  { title, lines, link }: NotificationText,
  { name }: Sender,
): string {
  const about = { routing_key: routingKey, dedup_key: key }
  if (event !== 'raised') return JSON.stringify({ ...about, event_action: 'resolve' })
  return JSON.stringify({
    ...about,
    event_action: 'trigger',
    payload: {
      summary: title,
      source: name,
      severity: kind === 'test' ? 'info' : severity,
      timestamp: new Date(raisedAtMs).toISOString(),
      class: kind,
      custom_details: { details: lines.join('\n') },
    },
    client: 'Konorkestra',
    ...(link === undefined ? {} : { client_url: link, links: [{ href: link, text: LINK_TITLE }] }),
  })
}
