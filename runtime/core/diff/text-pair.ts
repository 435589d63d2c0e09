import { disambiguate, invisibleDifference } from './disambiguate.ts'

/** Share of a truncated text that shows context before the first difference. */
const SAME_SHARE = 1 / 3

/** An old and a new text for display. They are truncated around the difference and never look the same. */
export interface TextPair {
  readonly old: string
  readonly updated: string
  /** The kind of difference, if the raw texts look the same. */
  readonly unseen?: string
}

export function textPair(before: string, after: string, lengthMax: number): TextPair {
  const unseen = invisibleDifference(before, after)
  const [old, updated] = unseen === undefined ? [before, after] : disambiguate(before, after, true)
  const from = startOfCut(old, updated, lengthMax)
  return {
    old: truncateText(old, lengthMax, from),
    updated: truncateText(updated, lengthMax, from),
    ...(unseen === undefined ? {} : { unseen }),
  }
}

/** Returns the lengths of the common prefix and suffix, without splitting a surrogate pair. */
export function commonEnds(one: string, other: string): readonly [start: number, end: number] {
  const shorter = Math.min(one.length, other.length)
  const isSurrogateAt = (text: string, at: number, first: number): boolean =>
    (text.charCodeAt(at) & 0xfc00) === first
  let start = 0
  while (start < shorter && one.charCodeAt(start) === other.charCodeAt(start)) start++
  if (start > 0 && isSurrogateAt(one, start - 1, 0xd800)) start--
  let end = 0
  const [oneLast, otherLast] = [one.length - 1, other.length - 1]
  while (end < shorter - start && one.charCodeAt(oneLast - end) === other.charCodeAt(otherLast - end)) end++
  if (end > 0 && isSurrogateAt(one, one.length - end, 0xdc00)) end--
  return [start, end]
}

/** Truncates a text to `lengthMax` characters, with an ellipsis on each truncated side. */
export function truncateText(text: string, lengthMax: number, start = 0): string {
  const rest = start === 0 ? text : `…${text.slice(start + 1)}`
  return rest.length <= lengthMax ? rest : `${rest.slice(0, lengthMax - 1)}…`
}

/** Returns the offset at which to truncate two long texts so that both show the first difference. */
export function startOfCut(one: string, other: string, lengthMax: number): number {
  if (Math.max(one.length, other.length) <= lengthMax) return 0
  let same = 0
  while (same < one.length && one[same] === other[same]) same++
  return Math.max(0, same - Math.floor(lengthMax * SAME_SHARE))
}
