// A change message travels in two headers: one for its first line, and one for the others.
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** Maximum characters in the first line. */
export const MESSAGE_LENGTH_MAX = 200
/** Maximum size of the other lines in UTF-8. Percent-encoded, they fit the 8 KiB that proxies allow for a header. */
export const MESSAGE_BODY_BYTES_MAX = 2_000

export function firstLineOf(message: string): string {
  return message.split('\n', 1)[0] ?? ''
}

/** The message of the jobs that `konor kube-setup` starts. */
export const SETUP_MESSAGE = 'declared in the values of the Helm chart'

/** Returns the headers for a message. Checks it first, because a proxy's error for a long header names no cause. */
export function messageHeaders(message: string): Readonly<Record<string, string>> {
  const [subject = '', ...lines] = message.toWellFormed().trim().split(/\r?\n/)
  const body = lines.join('\n')
  if (joinedMessage(subject, body) === '') return {}
  return {
    'konor-message': encodeURIComponent(subject),
    ...(body !== '' && { 'konor-message-body': encodeURIComponent(body) }),
  }
}

/** Joins the decoded headers. Throws `KONOR_API_INVALID_REQUEST` for excess length and for control characters. */
export function joinedMessage(subject: string, body: string): string {
  const [first, rest] = [subject.trim(), body.replaceAll('\r\n', '\n').trimEnd()]
  if (first.length > MESSAGE_LENGTH_MAX || /\p{Cc}/u.test(first) || (first === '' && rest !== ''))
    throw invalid('Konor-Message', `a first line of at most ${MESSAGE_LENGTH_MAX} characters`)
  if (new TextEncoder().encode(rest).length > MESSAGE_BODY_BYTES_MAX || /(?![\n\t])\p{Cc}/u.test(rest))
    throw invalid('Konor-Message-Body', `at most ${MESSAGE_BODY_BYTES_MAX} bytes after the first line`)
  return rest === '' ? first : `${first}\n${rest}`
}

function invalid(header: string, expected: string): KonorError {
  const message = `header ${header} (--message): expected ${expected}, without control characters`
  return new KonorError('KONOR_API_INVALID_REQUEST', message, { errors: [{ message }] })
}
