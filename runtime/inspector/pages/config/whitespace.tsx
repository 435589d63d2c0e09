import { namesText } from '../../parts/format-text.ts'
import { syntaxOf } from './editor/syntax.ts'
import { parseTypedText, type TypedText } from './typed-value.ts'

/** Includes the zero-width characters that text copied from a web page can have. */
const UNSEEN = /[\s\u200B-\u200D\u2060]/

function trimmed(text: string): string {
  let [start, end] = [0, text.length]
  while (start < end && UNSEEN.test(text.charAt(start))) start++
  while (end > start && UNSEEN.test(text.charAt(end - 1))) end--
  return text.slice(start, end)
}

/** Whether a one-line text starts or ends with whitespace. A file normally ends with a line break. */
function hasOuterWhitespace(key: string, value: unknown): boolean {
  if (typeof value !== 'string' || syntaxOf(key) !== undefined) return false
  const inner = trimmed(value)
  return inner !== value && !inner.includes('\n')
}

interface WhitespaceNoticeProps {
  readonly name: string
  readonly text: TypedText
  readonly trim: (text: string) => void
}

/** Warns next to a field. The text stays as it is, because the whitespace may be intended. */
export function WhitespaceNotice({ name, text, trim }: WhitespaceNoticeProps) {
  const read = parseTypedText(text)
  if (!('value' in read) || read.value !== text.text || !hasOuterWhitespace(name, read.value)) return null
  const inner = trimmed(text.text)
  const start = inner === '' ? 0 : text.text.indexOf(inner)
  const ends = Object.entries({
    starts: text.text.slice(0, start),
    ends: text.text.slice(start + inner.length),
  })
    .filter(([, outer]) => outer !== '')
    .map(([verb, outer]) => `${verb} with ${outer.includes('\n') ? 'a line break' : 'whitespace'}`)
  return (
    <p class="note warn" role="status">
      This value {ends.join(' and ')}.{' '}
      <button type="button" onClick={() => trim(inner)}>
        Trim
      </button>
    </p>
  )
}

/** Warns in a review, where a secret's value is hidden. */
export function WhitespaceWarning({ values }: { readonly values: Readonly<Record<string, unknown>> }) {
  const keys = Object.keys(values).filter(key => hasOuterWhitespace(key, values[key]))
  if (keys.length === 0) return null
  return <p class="note warn">Whitespace at the start or end is part of the value of {namesText(keys)}.</p>
}
