import { isSecretReference } from '../manifest/secret-reference.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { truncateText, startOfCut } from './text-pair.ts'
import { disambiguate, invisibleDifference } from './disambiguate.ts'

/** Two values as short texts that look different whenever the values differ. */
export interface ValuePair {
  readonly before: string
  readonly after: string
  /** Points out a difference that is easy to miss, such as `text became a number` or a whitespace-only change. */
  readonly note?: string
}

/** @param lengthMax maximum length of each text. Longer ones are truncated around their first difference. */
export function valuePair(before: unknown, after: unknown, lengthMax: number): ValuePair {
  const typeChange = typeChangeText(before, after)
  const unseen = typeChange === undefined ? invisibleDifference(rawText(before), rawText(after)) : undefined
  // Quote strings if they would otherwise look like the other value.
  const textOf = typeChange === undefined && unseen === undefined ? plainText : quotedText
  const texts = [textOf(before), textOf(after)] as const
  const [old, updated] = unseen === undefined ? texts : disambiguate(...texts, false)
  const start = old === updated ? 0 : startOfCut(old, updated, lengthMax)
  const note = typeChange ?? (unseen && `only ${unseen} differ`)
  return {
    before: truncateText(old, lengthMax, start),
    after: truncateText(updated, lengthMax, start),
    ...(note === undefined ? {} : { note }),
  }
}

/** Describes a change of type, such as `text became a number`. Returns `undefined` if the type is the same. */
export function typeChangeText(before: unknown, after: unknown): string | undefined {
  const [was, is] = [typeOf(before), typeOf(after)]
  return was === is ? undefined : `${was} became ${is}`
}

function rawText(value: unknown): string {
  return typeof value === 'string' ? value : quotedText(value)
}

/** Formats a value on one line. Omits the quotes of a string if it is unambiguous without them. */
export function plainText(value: unknown): string {
  const isPlain = typeof value === 'string' && /^[^\s"]+$/.test(value) && !looksLikeOtherType(value)
  return isPlain ? value : quotedText(value)
}

function looksLikeOtherType(text: string): boolean {
  return ['true', 'false', 'null'].includes(text) || String(Number(text)) === text
}

function quotedText(value: unknown): string {
  return isSealed(value) ? 'a sealed value' : (JSON.stringify(value) ?? '')
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'a list'
  if (isSecretReference(value)) return 'a secret reference'
  if (isSealed(value)) return 'a sealed value'
  return NAMES[typeof value] ?? typeof value
}

const NAMES: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  boolean: 'a boolean',
  object: 'a map',
}
