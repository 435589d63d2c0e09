import { parseDocument } from 'yaml'
import type { AlertSeverity } from '../../../../actors/alert/statechart.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { isLoopbackHost, webhookUrl } from '../../../lib/webhook/webhook.ts'

export const RECEIVERS_MAX = 16
const RECIPIENTS_MAX = 50
/** Shorter than a routing key, so that a key pasted as a name is never quoted in an error. */
const NAME = /^[a-z][a-z0-9-]{0,29}$/
const MAILBOX = /^[\w.!#$%&'*+/=?^`{|}~-]+@[a-z0-9.-]+$/i
const HELO = /^([a-z0-9][a-z0-9.-]{0,252}|\[(IPv6:)?[\da-f:.]{2,45}\])$/i
const PAGERDUTY_URL = 'https://events.pagerduty.com/v2/enqueue'
const IMPLICIT_TLS_PORT = 465

export interface MailChannel {
  readonly type: 'mail'
  readonly host: string
  readonly port: number
  readonly tls: 'starttls' | 'tls' | 'none'
  /** The CA certificate in PEM. Defaults to the system's trust store. */
  readonly ca?: string
  /** The name that central sends in `EHLO`. */
  readonly helo?: string
  readonly login?: { readonly user: string; readonly pass: string }
  readonly from: string
  readonly to: readonly string[]
}

type Channel =
  | { readonly type: 'slack' | 'teams'; readonly url: URL }
  | { readonly type: 'pagerduty'; readonly url: URL; readonly routingKey: string }
  | MailChannel

/** A destination for alert notifications. Only its name and type may be logged or journaled. */
export type Receiver = Channel & {
  readonly name: string
  /** The minimum severity to notify. */
  readonly severity: AlertSeverity
}

type Fields = Readonly<Record<string, unknown>>
type Refuse = (why: string) => never

const FIELDS = {
  slack: ['url'],
  teams: ['url'],
  pagerduty: ['routingKey', 'url'],
  mail: ['server', 'tls', 'caFile', 'helo', 'user', 'password', 'from', 'to'],
}

/**
 * Parses the `--alert-receivers` file. `readCa` reads a file that it refers to. Throws `KONOR_CLI_USAGE`, and never
 * quotes a value, because any value may be a secret.
 */
export function parseReceivers(text: string, file: string, readCa: (file: string) => string): Receiver[] {
  const refuse: Refuse = why => {
    throw new KonorError('KONOR_CLI_USAGE', `--alert-receivers ${file}: ${why}`)
  }
  const all = valueOf(text, refuse) ?? ''
  // A file that was truncated during a write must not silence every receiver.
  if (all === '') refuse('the file is empty. To configure no receivers, write {}')
  if (!isMap(all)) return refuse('expected a map of names to receivers, such as ops: { type: slack, url: … }')
  if (Object.keys(all).length > RECEIVERS_MAX) refuse(`at most ${RECEIVERS_MAX} receivers`)
  return Object.entries(all).map(([name, fields], index) => {
    if (!NAME.test(name))
      refuse(`receiver ${index + 1}: expected a name of up to 30 lowercase letters, digits and hyphens`)
    return receiverOf(name, isMap(fields) ? fields : {}, readCa, why => refuse(`${name}: ${why}`))
  })
}

function valueOf(text: string, refuse: Refuse): unknown {
  // Parse every value as a string, so that a numeric password keeps its leading zeros.
  const document = parseDocument(text, { schema: 'failsafe', logLevel: 'error' })
  const [fault] = [...document.errors, ...document.warnings]
  if (fault !== undefined) refuse(`line ${fault.linePos?.[0].line ?? 1} is not valid YAML (${fault.code})`)
  try {
    return document.toJS()
  } catch {
    return refuse('a value that starts with * must be quoted')
  }
}

function receiverOf(
  name: string,
  fields: Fields,
  readCa: (file: string) => string,
  refuse: Refuse,
): Receiver {
  const type = choiceOf(fields, 'type', ['slack', 'teams', 'pagerduty', 'mail'], refuse)
  const known = ['type', 'severity', ...FIELDS[type]]
  if (Object.keys(fields).some(field => !known.includes(field)))
    refuse(`unknown field. The fields of type ${type} are ${known.join(', ')}`)
  const severity = choiceOf({ severity: 'warning', ...fields }, 'severity', ['warning', 'critical'], refuse)
  if (type === 'mail') return { name, severity, ...mailOf(fields, readCa, refuse) }
  const url = webhookUrl(
    textOf(type === 'pagerduty' ? { url: PAGERDUTY_URL, ...fields } : fields, 'url', refuse),
  )
  if (typeof url === 'string')
    return refuse('url: expected https://HOST/PATH without credentials, or http on this machine')
  if (type !== 'pagerduty') return { name, severity, type, url }
  const routingKey = textOf(fields, 'routingKey', refuse)
  if (!/^\w{32}$/.test(routingKey))
    refuse('routingKey: expected a 32-character integration key for Events API v2')
  return { name, severity, type, url, routingKey }
}

function mailOf(fields: Fields, readCa: (file: string) => string, refuse: Refuse): MailChannel {
  const text = (field: string): string => textOf(fields, field, refuse)
  const [, bracketed, plain, digits] =
    /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(text('server')) ?? []
  const [host, port] = [bracketed ?? plain, Number(digits)]
  if (host === undefined || port < 1 || port > 65_535) return refuse('server: expected HOST:PORT')
  const usual = port === IMPLICIT_TLS_PORT ? 'tls' : 'starttls'
  const tls = choiceOf({ tls: usual, ...fields }, 'tls', ['starttls', 'tls', 'none'], refuse)
  const hasLogin = 'user' in fields || 'password' in fields
  if (hasLogin && tls === 'none' && !isLoopbackHost(host))
    refuse('tls: none would send the password unencrypted to another machine: use starttls or tls')
  const to = [fields['to']].flat()
  if (to.length === 0 || to.length > RECIPIENTS_MAX || !to.every(isMailbox))
    return refuse(`to: expected an address such as ops@example.org, or a list of up to ${RECIPIENTS_MAX}`)
  if (!isMailbox(fields['from'])) refuse('from: expected an address such as konor@example.org')
  if ('helo' in fields && !HELO.test(text('helo')))
    refuse('helo: expected a host name such as konor.example.org, of up to 253 characters')
  return {
    type: 'mail',
    host,
    port,
    tls,
    from: text('from'),
    to,
    ...(hasLogin && { login: { user: text('user'), pass: text('password') } }),
    ...('helo' in fields && { helo: text('helo') }),
    ...('caFile' in fields && { ca: readCa(text('caFile')) }),
  }
}

function textOf(fields: Fields, field: string, refuse: Refuse): string {
  const value = fields[field]
  return typeof value === 'string' && value !== '' ? value : refuse(`${field} is missing or is not a string`)
}

function choiceOf<const Choice>(fields: Fields, field: string, choices: readonly Choice[], refuse: Refuse) {
  return (
    choices.find(one => one === fields[field]) ?? refuse(`${field}: expected one of ${choices.join(', ')}`)
  )
}

function isMailbox(value: unknown): value is string {
  return typeof value === 'string' && MAILBOX.test(value)
}

function isMap(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
