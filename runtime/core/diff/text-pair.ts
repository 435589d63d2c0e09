import { tellApart, unseenDifference } from './tell-apart.ts'

/** Of a long text that much stands before the first difference, so that one sees where it is. */
const SAME_SHARE = 1 / 3

/** Two texts, one in the place of the other, as they are shown: cut to what differs, and never looking the same. */
export interface TextPair {
  readonly old: string
  readonly young: string
  /** What they differ in where they would look the same. */
  readonly unseen?: string
}

export function textPair(before: string, after: string, lengthMax: number): TextPair {
  const unseen = unseenDifference(before, after)
  const [old, young] = unseen === undefined ? [before, after] : tellApart(before, after, true)
  const from = startOfCut(old, young, lengthMax)
  return {
    old: cutText(old, lengthMax, from),
    young: cutText(young, lengthMax, from),
    ...(unseen === undefined ? {} : { unseen }),
  }
}

/** How many characters two texts begin and end with alike; a pair of surrogates stays together. */
export function commonEnds(one: string, other: string): readonly [start: number, end: number] {
  const shorter = Math.min(one.length, other.length)
  const isHalf = (text: string, at: number, first: number): boolean =>
    (text.charCodeAt(at) & 0xfc00) === first
  let start = 0
  while (start < shorter && one.charCodeAt(start) === other.charCodeAt(start)) start++
  if (start > 0 && isHalf(one, start - 1, 0xd800)) start--
  let end = 0
  const [oneLast, otherLast] = [one.length - 1, other.length - 1]
  while (end < shorter - start && one.charCodeAt(oneLast - end) === other.charCodeAt(otherLast - end)) end++
  if (end > 0 && isHalf(one, one.length - end, 0xdc00)) end--
  return [start, end]
}

/** A text of at most that many characters, an ellipsis at each side that is cut. */
export function cutText(text: string, lengthMax: number, start = 0): string {
  const rest = start === 0 ? text : `…${text.slice(start + 1)}`
  return rest.length <= lengthMax ? rest : `${rest.slice(0, lengthMax - 1)}…`
}

/** Where to begin two texts that are too long to be shown whole, so that both show what differs. */
export function startOfCut(one: string, other: string, lengthMax: number): number {
  if (Math.max(one.length, other.length) <= lengthMax) return 0
  let same = 0
  while (same < one.length && one[same] === other[same]) same++
  return Math.max(0, same - Math.floor(lengthMax * SAME_SHARE))
}
