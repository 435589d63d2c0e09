import { isSecretName, isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { inferValue } from '../../../core/manifest/infer-value.ts'
import { hasEachKeyOnce } from '../../../core/manifest/read-json.ts'
import { syntaxOf } from './editor/syntax.ts'

/** A value being typed: its text and its type. */
export interface TypedText {
  readonly type: ValueType
  readonly text: string
  /** The user's choice. Without one, central seals what looks like a new secret. */
  readonly seal?: boolean
  /** Whether a preview has sealed the text, as it does for a copy of a secret. It lasts until the edit ends. */
  readonly wasSealed?: boolean
  /** Whether the text may have a copy of a sealed value, because no preview has seen it yet. */
  readonly isUnchecked?: boolean
  /** Whether `auto` keeps the text as it is. `inContextOf` sets it. */
  readonly isVerbatim?: boolean
}

/** `auto` infers the type from the text, as the CLI does. */
export const VALUE_TYPES = ['auto', 'text', 'number', 'true or false', 'JSON'] as const
export type ValueType = (typeof VALUE_TYPES)[number]

export function typedTextOf(value: unknown): TypedText {
  if (typeof value === 'string') return { type: 'text', text: value }
  if (typeof value === 'number') return { type: 'number', text: String(value) }
  if (typeof value === 'boolean') return { type: 'true or false', text: String(value) }
  return { type: 'JSON', text: JSON.stringify(value, null, 2) }
}

/** A flag, a secret reference and a sealed value work only as maps. */
const RESERVED_MAP = /^\s*\{\s*"\$(?:flag|secret|sealed)"/

/** A file stays text, as in the CLI. So does a secret, because its mask would hide lost quotes or a changed type. */
export function inContextOf<Text extends TypedText>(name: string, typed: Text, isSecret: boolean): Text {
  const { type, text, seal } = typed
  if (type !== 'auto') return typed
  const isHidden = isSecret || seal === true || isLikelySecret(name, text)
  return { ...typed, isVerbatim: syntaxOf(name) !== undefined || (isHidden && !RESERVED_MAP.test(text)) }
}

/** Whether the value looks like a secret or will, so that it is hidden from the first character. */
export function isTypedSecret(name: string, { type, text, seal, wasSealed }: TypedText): boolean {
  if (seal === true || wasSealed === true) return true
  const read = parseTypedText({ type, text })
  if ((type === 'JSON' || type === 'auto') && 'value' in read && isLikelySecret(name, read.value)) return true
  return (
    ((type === 'text' || type === 'auto') && isSecretName(name)) ||
    isLikelySecret(name, type === 'number' ? Number(text) : text)
  )
}

/** Parses the text into a value or an error. */
export function parseTypedText({
  type,
  text,
  isVerbatim = false,
}: TypedText): { readonly value: unknown } | { readonly problem: string } {
  if (type === 'auto' && !isVerbatim) return inferValue(text)
  if (type === 'auto' || type === 'text') return { value: text }
  if (type === 'true or false')
    return text === 'true' || text === 'false'
      ? { value: text === 'true' }
      : { problem: 'expected true or false' }
  if (type === 'number') {
    const number = Number(text)
    return text.trim() === '' || !Number.isFinite(number)
      ? { problem: 'expected a number' }
      : { value: number }
  }
  try {
    const value: unknown = JSON.parse(text)
    return hasEachKeyOnce(text, value) ? { value } : { problem: 'duplicate key in one object' }
  } catch (thrown) {
    return { problem: thrown instanceof Error ? thrown.message : 'expected JSON' }
  }
}
