import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { LINK_REASON_LENGTH_MAX } from '../../runtime/network/links/message-bounds.ts'
import { encodedForms } from './encoded-forms.ts'

/** What stands in a text where a secret was. */
export const HIDDEN = '•••'
/** A shorter secret is hidden only where it stands alone: `1` is in every second line. */
const SHORT_LENGTH = 4

/** Every text by which a value could stand in an error: its own, each of its lines, as JSON, and encoded. */
export function textsOf(value: CborValue): readonly string[] {
  if (typeof value === 'string') {
    const asJson = JSON.stringify(value).slice(1, -1)
    return [...new Set([value, asJson, ...value.split('\n'), ...encodedForms(value)])].filter(
      text => text.trim() !== '',
    )
  }
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array)
    return textsOf(String(value))
  return [
    JSON.stringify(value),
    ...encodedForms(JSON.stringify(value)),
    ...Object.values(value).flatMap(textsOf),
  ]
}

/**
 * What a program said, with nothing secret in it. One that was cut to its bound may end in the middle of a secret, and
 * one that begins with `…` may begin there.
 */
export function withoutSecrets(text: string, secrets: Iterable<string>): string {
  const longestFirst = [...new Set(secrets)].toSorted((one, other) => other.length - one.length)
  const isCut = text.length >= LINK_REASON_LENGTH_MAX
  let cleaned = text
  for (const secret of longestFirst) {
    if (secret.length < SHORT_LENGTH) cleaned = cleaned.replaceAll(alone(secret), HIDDEN)
    else cleaned = cleaned.replaceAll(secret, HIDDEN)
    if (isCut) cleaned = withoutBeginning(cleaned, secret)
    if (cleaned.startsWith('…')) cleaned = withoutEnd(cleaned, secret)
  }
  return cleaned
}

function alone(secret: string): RegExp {
  return new RegExp(`(?<!\\w)${secret.replaceAll(/[^\w\s]/g, String.raw`\$&`)}(?!\\w)`, 'g')
}

function withoutBeginning(text: string, secret: string): string {
  for (let length = Math.min(secret.length - 1, text.length); length >= SHORT_LENGTH; length--)
    if (text.endsWith(secret.slice(0, length))) return text.slice(0, -length) + HIDDEN
  return text
}

function withoutEnd(text: string, secret: string): string {
  for (let length = Math.min(secret.length - 1, text.length - 1); length >= SHORT_LENGTH; length--)
    if (text.startsWith(secret.slice(-length), 1)) return `…${HIDDEN}${text.slice(length + 1)}`
  return text
}
