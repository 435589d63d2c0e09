import { postJson } from '../../../../lib/webhook/delivery.ts'
import { LINK_TITLE } from '../notification-text.ts'
import type { Attempt, ReceiverAdapter } from '../receiver-adapter.ts'
import { textField, urlField } from '../receiver-fields.ts'

const EVENTS_URL = 'https://events.pagerduty.com/v2/enqueue'

/** Triggers and resolves incidents through PagerDuty's Events API v2. */
export const pagerDutyAdapter: ReceiverAdapter = {
  fields: ['routingKey', 'url'],
  parse(fields) {
    const url = urlField(fields, EVENTS_URL)
    const routingKey = textField(fields, 'routingKey')
    if (!/^\w{32}$/.test(routingKey))
      fields.refuse('routingKey: expected a 32-character integration key for Events API v2')
    return {
      opensIncidents: true,
      send(attempt) {
        const { post, signal, clock } = attempt
        return postJson(post, { url, headers: {}, body: eventBody(routingKey, attempt), signal }, clock)
      },
    }
  },
}

/**
 * An alert that has already cleared only sends a resolve. That pages no one, and closes a trigger whose response was
 * lost.
 */
function eventBody(routingKey: string, { notification, text, incidentKey, sender }: Attempt): string {
  const { event, kind, severity, raisedAtMs } = notification
  const { title, lines, link } = text
  const about = { routing_key: routingKey, dedup_key: incidentKey }
  if (event !== 'raised') return JSON.stringify({ ...about, event_action: 'resolve' })
  return JSON.stringify({
    ...about,
    event_action: 'trigger',
    payload: {
      summary: title,
      source: sender.name,
      severity: kind === 'test' ? 'info' : severity,
      timestamp: new Date(raisedAtMs).toISOString(),
      class: kind,
      custom_details: { details: lines.join('\n') },
    },
    client: 'Konorkestra',
    ...(link === undefined ? {} : { client_url: link, links: [{ href: link, text: LINK_TITLE }] }),
  })
}
