import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { encodedForms } from './encoded-forms.ts'
import { ESCAPES } from './escapes.ts'

/** Replaces a secret in redacted text. */
export const HIDDEN = '•••'
/** A shorter secret is redacted only as a whole word. Otherwise `1` would match on every other line. */
const SHORT_LENGTH = 4
/** The length at which a process and the agent truncate a reason. */
const CUT_LENGTH = 1_024

/** Returns every form in which a value could appear in an error: verbatim, line by line, quoted and encoded. */
export function printableFormsOf(value: CborValue): readonly string[] {
  if (typeof value === 'string') {
    const plain = [...new Set([value, ESCAPES.json(value), ...value.split(/[\r\n]/)])]
    const quoted = Object.values(ESCAPES).flatMap(escape => plain.map(escape))
    return [...new Set([...plain, ...quoted, ...encodedForms(value)])].filter(text => text.trim() !== '')
  }
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array)
    return printableFormsOf(String(value))
  return [
    JSON.stringify(value),
    ...encodedForms(JSON.stringify(value)),
    ...Object.values(value).flatMap(printableFormsOf),
  ]
}

/**
 * Redacts secrets from a process's message. A message truncated at the length limit may end inside a secret, and one
 * that starts with `…` may start inside one.
 */
export function withoutSecrets(text: string, secrets: Iterable<string>): string {
  const longestFirst = [...new Set(secrets)].toSorted((one, other) => other.length - one.length)
  const isCut = text.length >= CUT_LENGTH
  let cleaned = text
  for (const secret of longestFirst) {
    if (secret.length < SHORT_LENGTH) cleaned = cleaned.replaceAll(wholeWordPattern(secret), HIDDEN)
    else cleaned = cleaned.replaceAll(secret, HIDDEN)
    if (isCut) cleaned = redactTrailingPrefix(cleaned, secret)
    if (cleaned.startsWith('…')) cleaned = redactLeadingSuffix(cleaned, secret)
  }
  return cleaned
}

function wholeWordPattern(secret: string): RegExp {
  return new RegExp(`(?<!\\w)${secret.replaceAll(/[^\w\s]/g, String.raw`\$&`)}(?!\\w)`, 'g')
}

function redactTrailingPrefix(text: string, secret: string): string {
  for (let length = Math.min(secret.length - 1, text.length); length >= SHORT_LENGTH; length--)
    if (text.endsWith(secret.slice(0, length))) return text.slice(0, -length) + HIDDEN
  return text
}

function redactLeadingSuffix(text: string, secret: string): string {
  for (let length = Math.min(secret.length - 1, text.length - 1); length >= SHORT_LENGTH; length--)
    if (text.startsWith(secret.slice(-length), 1)) return `…${HIDDEN}${text.slice(length + 1)}`
  return text
}
