import { tryParseJson } from '../../lib/text/try-parse-json.ts'
import { diffText } from './diff-text.ts'
import { isTree, type MemberChange } from './member-changes.ts'
import { commonEnds, truncateText, textPair } from './text-pair.ts'
import type { DiffBounds, DiffPart } from './value-diff.ts'
import { plainText, valuePair } from './value-pair.ts'
import { diffSequence } from './diff-sequence.ts'

/** Renders one change as a single line, a line diff, or the changed spans of a long line. */
export function changeParts(change: MemberChange, bounds: DiffBounds): readonly DiffPart[] {
  const { path, before, after, isReordered } = change
  if (isReordered === true) return [{ path, op: 'changed', note: 'has its keys in a different order' }]
  if (before === undefined) return [{ path, op: 'added', ...oneSidedPart(after, 'after', bounds) }]
  if (after === undefined) return [{ path, op: 'removed', ...oneSidedPart(before, 'before', bounds) }]
  if (typeof before !== 'string' || typeof after !== 'string')
    return [{ path, op: 'changed', ...valuePair(before, after, bounds.lengthMax) }]
  if (hasLines(before) || hasLines(after))
    return [{ path, op: 'changed', text: diffText(before, after, bounds) }]
  if (!isLongLine(before, bounds) && !isLongLine(after, bounds))
    return [{ path, op: 'changed', ...valuePair(before, after, bounds.lengthMax) }]
  const places = changedSpans(before, after)
  return places.map(({ at, ...place }) => {
    const { old, updated, unseen } = textPair(place.before, place.after, bounds.lengthMax)
    return {
      path: places.length === 1 ? path : `${path}, character ${at}`,
      op: 'changed',
      before: old,
      after: updated,
      ...(unseen === undefined ? {} : { note: `only ${unseen} differ` }),
    }
  })
}

/** Renders an added or removed value. A long value is shown as multiple lines. */
function oneSidedPart(value: unknown, side: 'before' | 'after', bounds: DiffBounds): Partial<DiffPart> {
  const text =
    isTree(value) && plainText(value).length > bounds.lengthMax ? JSON.stringify(value, null, 2) : value
  if (typeof text !== 'string' || !hasLines(text))
    return { [side]: truncateText(plainText(value), bounds.lengthMax) }
  return { text: side === 'after' ? diffText('', text, bounds) : diffText(text, '', bounds) }
}

/** A trailing newline does not make a text multi-line. */
function hasLines(text: string): boolean {
  const at = text.indexOf('\n')
  return at >= 0 && at < text.length - 1
}

export function isLongLine(value: unknown, { lengthMax }: DiffBounds): value is string {
  return typeof value === 'string' && value.length > lengthMax && !hasLines(value)
}

/** Parses text as a JSON object or array. Returns `undefined` if it is neither. */
export function parseJsonTree(text: string): unknown {
  return /^\s*[[{]/.test(text) ? tryParseJson(text) : undefined
}

/** A changed span of a long line, with some context. */
interface ChangedSpan {
  /** One-based offset in the new line. */
  readonly at: number
  readonly before: string
  readonly after: string
}

/** Tokens: whole words, and every other character separately. */
const TOKENS = /[\p{L}\p{N}_]+|[^\p{L}\p{N}_]/gu
/** A longer changed span is treated as a single token. */
const COMPARED_MAX = 1_000_000
/** Characters of context on each side. */
const CONTEXT_LENGTH = 16

/** Finds the changed spans of two long lines, such as command-line options or comma-separated lists. */
function changedSpans(before: string, after: string): readonly ChangedSpan[] {
  const [start, end] = commonEnds(before, after)
  const [old, updated] = [before, after].map(text => tokensOf(text.slice(start, text.length - end)))
  const places: { from: number; to: number; newFrom: number; newTo: number }[] = []
  const [oldStarts, newStarts] = [startsOf(old ?? [], start), startsOf(updated ?? [], start)]
  for (const { oldStart, oldEnd, newStart, newEnd } of diffSequence(old ?? [], updated ?? [])) {
    const [from = 0, to = 0] = [oldStarts[oldStart], oldStarts[oldEnd]]
    const [newFrom = 0, newTo = 0] = [newStarts[newStart], newStarts[newEnd]]
    const last = places.at(-1)
    // Merge spans whose context would overlap.
    if (last !== undefined && from - last.to <= CONTEXT_LENGTH) Object.assign(last, { to, newTo })
    else places.push({ from, to, newFrom, newTo })
  }
  return places.map(({ from, to, newFrom, newTo }) => ({
    at: newFrom + 1,
    before: excerptAround(before, from, to),
    after: excerptAround(after, newFrom, newTo),
  }))
}

function tokensOf(text: string): readonly string[] {
  return text.length > COMPARED_MAX ? [text] : (text.match(TOKENS) ?? [])
}

function startsOf(pieces: readonly string[], start: number): readonly number[] {
  let at = start
  return [at, ...pieces.map(piece => (at += piece.length))]
}

function excerptAround(text: string, from: number, to: number): string {
  const [start, end] = [Math.max(0, from - CONTEXT_LENGTH), Math.min(text.length, to + CONTEXT_LENGTH)]
  return `${start > 0 ? '…' : ''}${text.slice(start, end).toWellFormed()}${end < text.length ? '…' : ''}`
}
