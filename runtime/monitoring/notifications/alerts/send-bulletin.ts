import { createHash } from 'node:crypto'
import type { Bulletin } from '../../../../actors/receiver/chart.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { chatBody } from '../chat-body.ts'
import {
  type Answer,
  type PostDelivery,
  postJson,
  withinDeliveryTime,
} from '../../../lib/webhook/delivery.ts'
import { type BulletinWords, bulletinWords, type Sender } from './bulletin-words.ts'
import type { Receiver } from './receivers.ts'

const LINK_TITLE = 'Open in the inspector'
/** RFC 5321 (4.5.3.2.6) gives a server ten minutes after the final dot. Leaving earlier causes duplicates. */
const MAIL_TIMEOUT_MS = 12 * 60_000
/** A person waits for the result of a test. */
const TEST_MAIL_TIMEOUT_MS = 25_000

export interface SendOptions {
  readonly clusterId: string
  readonly sender: Sender
  readonly clock: Clock
  readonly post: PostDelivery
  readonly closing: AbortSignal
}

/** One attempt to tell a receiver, in the form that it reads. */
export function sendBulletin(receiver: Receiver, bulletin: Bulletin, options: SendOptions): Promise<Answer> {
  const { clusterId, sender, clock, post, closing } = options
  const words = bulletinWords(bulletin, sender)
  const { title, lines, link } = words
  const key = incidentKey(clusterId, bulletin)
  const attempt = async (signal: AbortSignal): Promise<Answer> => {
    if (receiver.type === 'mail') {
      const { sendMail } = await import('./send-mail.ts')
      const { event, count, atMs } = bulletin
      // A bulletin that is written anew with more alerts in it must not be dropped as a repetition.
      const idOf = (said: string): string => `${key}.${count}.${said}.${receiver.name}`
      const text = `${[...lines, ...(link === undefined ? [] : [link])].join('\n\n')}\n`
      const thread = event === 'over' ? { follows: idOf('raised') } : {}
      return sendMail(receiver, { id: idOf(event), ...thread, subject: title, text, atMs }, signal)
    }
    const chatLink = link === undefined ? undefined : { title: LINK_TITLE, url: link }
    const body =
      receiver.type === 'pagerduty'
        ? pagerDutyBody(receiver.routingKey, key, bulletin, words, sender)
        : chatBody([title, ...lines], receiver.type, chatLink)
    return postJson(post, { url: receiver.url, headers: {}, body, signal }, clock)
  }
  const mailTimeoutMs = bulletin.kind === 'test' ? TEST_MAIL_TIMEOUT_MS : MAIL_TIMEOUT_MS
  return withinDeliveryTime(clock, closing, attempt, receiver.type === 'mail' ? mailTimeoutMs : undefined)
}

/** The same for the beginning and the end of an incident. The time parts the histories of a restored journal. */
function incidentKey(clusterId: string, { kind, fromSeq, raisedAtMs }: Bulletin): string {
  const digest = createHash('sha256').update(`${clusterId}/${kind}/${fromSeq}/${raisedAtMs}`).digest('hex')
  return `konor-${digest.slice(0, 32)}`
}

/** Events API v2. What came and went is resolved only: that wakes nobody, and ends a trigger whose answer was lost. */
function pagerDutyBody(
  routingKey: string,
  key: string,
  { event, kind, severity, raisedAtMs }: Bulletin,
  { title, lines, link }: BulletinWords,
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
