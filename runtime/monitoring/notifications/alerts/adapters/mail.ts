import { isLoopbackHost } from '../../../../lib/webhook/webhook.ts'
import type { Attempt, ReceiverAdapter } from '../receiver-adapter.ts'
import { choiceField, type ReceiverFields, textField } from '../receiver-fields.ts'
import type { Mail, MailSettings } from '../send-mail.ts'

const RECIPIENTS_MAX = 50
const MAILBOX = /^[\w.!#$%&'*+/=?^`{|}~-]+@[a-z0-9.-]+$/i
const HELO = /^([a-z0-9][a-z0-9.-]{0,252}|\[(IPv6:)?[\da-f:.]{2,45}\])$/i
const IMPLICIT_TLS_PORT = 465
/** RFC 5321 (4.5.3.2.6) allows a server ten minutes after the final dot. Disconnecting earlier causes duplicates. */
const MAIL_TIMEOUT_MS = 12 * 60_000
/** Shorter, because a user waits for the result of a test. */
const TEST_MAIL_TIMEOUT_MS = 25_000

/** Sends email over SMTP. The SMTP library loads only when the first mail is sent. */
export const mailAdapter: ReceiverAdapter = {
  fields: ['server', 'tls', 'caFile', 'helo', 'user', 'password', 'from', 'to'],
  parse(fields) {
    const settings = parseMailSettings(fields)
    return {
      timeoutMs: ({ kind }) => (kind === 'test' ? TEST_MAIL_TIMEOUT_MS : MAIL_TIMEOUT_MS),
      async send(attempt) {
        const { sendMail } = await import('../send-mail.ts')
        return sendMail(settings, mailOf(attempt), attempt.signal)
      },
    }
  },
}

export function parseMailSettings(fields: ReceiverFields): MailSettings {
  const { values, refuse } = fields
  const text = (field: string): string => textField(fields, field)
  const [, bracketed, plain, digits] =
    /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(text('server')) ?? []
  const [host, port] = [bracketed ?? plain, Number(digits)]
  if (host === undefined || port < 1 || port > 65_535) return refuse('server: expected HOST:PORT')
  const usual = port === IMPLICIT_TLS_PORT ? 'tls' : 'starttls'
  const tls = choiceField(fields, 'tls', ['starttls', 'tls', 'none'], usual)
  const hasLogin = 'user' in values || 'password' in values
  if (hasLogin && tls === 'none' && !isLoopbackHost(host))
    refuse('tls: none would send the password unencrypted to another machine: use starttls or tls')
  const to = [values['to']].flat()
  if (to.length === 0 || to.length > RECIPIENTS_MAX || !to.every(isMailbox))
    return refuse(`to: expected an address such as ops@example.org, or a list of up to ${RECIPIENTS_MAX}`)
  if (!isMailbox(values['from'])) refuse('from: expected an address such as konor@example.org')
  if ('helo' in values && !HELO.test(text('helo')))
    refuse('helo: expected a host name such as konor.example.org, of up to 253 characters')
  return {
    host,
    port,
    tls,
    from: text('from'),
    to,
    ...(hasLogin && { login: { user: text('user'), pass: text('password') } }),
    ...('helo' in values && { helo: text('helo') }),
    ...('caFile' in values && { ca: fields.readFile(text('caFile')) }),
  }
}

function isMailbox(value: unknown): value is string {
  return typeof value === 'string' && MAILBOX.test(value)
}

function mailOf({ notification, text: { title, lines, link }, incidentKey }: Attempt): Mail {
  const { receiver, event, count, atMs } = notification
  // Include the count, so that a notification rebuilt with more alerts is not dropped as a duplicate.
  const idOf = (eventName: string): string => `${incidentKey}.${count}.${eventName}.${receiver}`
  const text = `${[...lines, ...(link === undefined ? [] : [link])].join('\n\n')}\n`
  const thread = event === 'over' ? { follows: idOf('raised') } : {}
  return { id: idOf(event), ...thread, subject: title, text, atMs }
}
