import MailComposer from 'nodemailer/lib/mail-composer'
import SMTPConnection from 'nodemailer/lib/smtp-connection'
import type { DeliveryResult } from '../../../lib/webhook/delivery.ts'

/** No mail is sent before the greeting, so an attempt that ends there causes no duplicate. */
const CONNECT_TIMEOUT_MS = 10_000
const GREETING_TIMEOUT_MS = 60_000

export interface MailSettings {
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

export interface Mail {
  /** The same on every attempt, so that mail clients deduplicate it. */
  readonly id: string
  /** The ID of the previous mail in the thread. */
  readonly follows?: string
  readonly subject: string
  readonly text: string
  readonly atMs: number
}

interface MailFault extends Error {
  readonly code?: string
  readonly command?: string
  readonly responseCode?: number
}

/** Submits a mail to the server. Never throws. Reports only status codes, because server messages quote addresses. */
export async function sendMail(
  settings: MailSettings,
  mail: Mail,
  signal: AbortSignal,
): Promise<DeliveryResult> {
  const { host, port, tls, ca, login, from, to } = settings
  const connection = new SMTPConnection({
    host,
    port,
    connectionTimeout: CONNECT_TIMEOUT_MS,
    greetingTimeout: GREETING_TIMEOUT_MS,
    secure: tls === 'tls',
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'none',
    ...(ca === undefined ? {} : { tls: { ca } }),
  })
  connection.name = heloOf(settings, connection.name)
  try {
    const message = await compose(settings, mail)
    signal.throwIfAborted()
    const refused = await new Promise<number>((resolve, reject) => {
      const then = (next: () => void) => (fault?: Error | null) => (fault ? reject(fault) : next())
      const send = (): void =>
        connection.send({ from, to: [...to] }, message, (fault, sent) =>
          fault ? reject(fault) : resolve(sent?.rejected.length ?? 0),
        )
      signal.addEventListener('abort', () => reject(new Error('aborted')))
      connection.on('error', reject)
      connection.connect(then(() => (login === undefined ? send() : connection.login(login, then(send)))))
    })
    connection.quit()
    const but = refused === 0 ? '' : `, but rejected ${refused} of ${to.length} recipients`
    return { isTaken: true, outcome: `it accepted the email${but}` }
  } catch (thrown) {
    return {
      isTaken: false,
      outcome: signal.aborted ? 'it did not respond in time' : failureReason(thrown as MailFault),
    }
  } finally {
    connection.close()
  }
}

/**
 * Returns the name for `EHLO`. Without a fully qualified host name, nodemailer defaults to `[127.0.0.1]`, which relays
 * such as Google's reject. The sender's domain is used instead.
 */
export function heloOf({ helo, from }: Pick<MailSettings, 'helo' | 'from'>, machineName: string): string {
  const isLocal = /^(\[127\.|localhost\.)/i.test(machineName)
  return helo ?? (isLocal ? from.slice(from.indexOf('@') + 1) : machineName)
}

function compose({ from, to }: MailSettings, { id, follows, subject, text, atMs }: Mail): Promise<Buffer> {
  const messageId = (own: string): string => `<${own}${from.slice(from.indexOf('@'))}>`
  return new MailComposer({
    from: { name: 'Konorkestra', address: from },
    to: [...to],
    // Mail clients would decode `=?…?=` in user input.
    subject: subject.replaceAll('=?', '= ?'),
    text,
    date: new Date(atMs),
    messageId: messageId(id),
    ...(follows === undefined ? {} : { inReplyTo: messageId(follows), references: messageId(follows) }),
    headers: { 'Auto-Submitted': 'auto-generated' },
  })
    .compile()
    .build()
}

function failureReason({ code, command, responseCode, message }: MailFault): string {
  const answered = responseCode === undefined ? '' : ` (${responseCode})`
  if (command === 'STARTTLS') return `it does not support STARTTLS${answered}, so nothing was sent`
  if (code === 'EAUTH') return `it rejected the user name or password${answered}`
  if (code === 'EENVELOPE')
    return `it rejected the ${command === 'MAIL FROM' ? 'sender' : 'recipients'}${answered}`
  if (responseCode !== undefined) return `it rejected the email${answered}`
  if (/certificate/i.test(message)) return 'its certificate is not trusted for this host: see caFile'
  if (code === 'ETLS' || /ssl|tls/i.test(message))
    return 'TLS failed: check that the tls setting matches the port'
  return `it did not respond (${/\bE[A-Z_]{4,}\b/.exec(message)?.[0] ?? code ?? 'unknown error'})`
}
