import { isSecretReference } from '../manifest/secret-reference.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { cutText, startOfCut } from './text-pair.ts'
import { tellApart, unseenDifference } from './tell-apart.ts'

/** Two values as short texts, which differ for every reader wherever the values do. */
export interface ValuePair {
  readonly before: string
  readonly after: string
  /** What is easily overlooked: `text became a number`, as after a typing mistake, or `only blanks differ`. */
  readonly note?: string
}

/** @param lengthMax of each of the two texts; longer ones are cut around their first difference. */
export function valuePair(before: unknown, after: unknown, lengthMax: number): ValuePair {
  const became = becameText(before, after)
  const unseen = became === undefined ? unseenDifference(rawText(before), rawText(after)) : undefined
  // Text in quotes where it would look like what it became, or was.
  const textOf = became === undefined && unseen === undefined ? plainText : quotedText
  const texts = [textOf(before), textOf(after)] as const
  const [old, young] = unseen === undefined ? texts : tellApart(...texts, false)
  const start = old === young ? 0 : startOfCut(old, young, lengthMax)
  const note = became ?? (unseen && `only ${unseen} differ`)
  return {
    before: cutText(old, lengthMax, start),
    after: cutText(young, lengthMax, start),
    ...(note === undefined ? {} : { note }),
  }
}

/** `text became a number`; undefined where the type is the same. */
export function becameText(before: unknown, after: unknown): string | undefined {
  const [was, is] = [typeOf(before), typeOf(after)]
  return was === is ? undefined : `${was} became ${is}`
}

function rawText(value: unknown): string {
  return typeof value === 'string' ? value : quotedText(value)
}

/** A value in a line: text without quotes where nobody can take it for something else. */
export function plainText(value: unknown): string {
  const isPlain = typeof value === 'string' && /^[^\s"]+$/.test(value) && !readsAsOther(value)
  return isPlain ? value : quotedText(value)
}

function readsAsOther(text: string): boolean {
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
