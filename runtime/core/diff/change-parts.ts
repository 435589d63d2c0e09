import { diffText } from './diff-text.ts'
import { isTree, type MemberChange } from './member-changes.ts'
import { commonEnds, cutText, textPair } from './text-pair.ts'
import type { DiffBounds, DiffPart } from './value-diff.ts'
import { plainText, valuePair } from './value-pair.ts'
import { diffSequence } from './diff-sequence.ts'

/** How one thing that differs is told: in a line, by the lines of a text, or by places in a long line. */
export function changeParts(change: MemberChange, bounds: DiffBounds): readonly DiffPart[] {
  const { path, before, after, isReordered } = change
  if (isReordered === true) return [{ path, op: 'changed', note: 'has its keys in a different order' }]
  if (before === undefined) return [{ path, op: 'added', ...alone(after, 'after', bounds) }]
  if (after === undefined) return [{ path, op: 'removed', ...alone(before, 'before', bounds) }]
  if (typeof before !== 'string' || typeof after !== 'string')
    return [{ path, op: 'changed', ...valuePair(before, after, bounds.lengthMax) }]
  if (hasLines(before) || hasLines(after))
    return [{ path, op: 'changed', text: diffText(before, after, bounds) }]
  if (!isLongLine(before, bounds) && !isLongLine(after, bounds))
    return [{ path, op: 'changed', ...valuePair(before, after, bounds.lengthMax) }]
  const places = changedPlaces(before, after)
  return places.map(({ at, ...place }) => {
    const { old, young, unseen } = textPair(place.before, place.after, bounds.lengthMax)
    return {
      path: places.length === 1 ? path : `${path}, character ${at}`,
      op: 'changed',
      before: old,
      after: young,
      ...(unseen === undefined ? {} : { note: `only ${unseen} differ` }),
    }
  })
}

/** A value that came or went: all lines of a long one. */
function alone(value: unknown, side: 'before' | 'after', bounds: DiffBounds): Partial<DiffPart> {
  const text =
    isTree(value) && plainText(value).length > bounds.lengthMax ? JSON.stringify(value, null, 2) : value
  if (typeof text !== 'string' || !hasLines(text))
    return { [side]: cutText(plainText(value), bounds.lengthMax) }
  return { text: side === 'after' ? diffText('', text, bounds) : diffText(text, '', bounds) }
}

/** A line break at the end alone makes no text of many lines. */
function hasLines(text: string): boolean {
  const at = text.indexOf('\n')
  return at >= 0 && at < text.length - 1
}

export function isLongLine(value: unknown, { lengthMax }: DiffBounds): value is string {
  return typeof value === 'string' && value.length > lengthMax && !hasLines(value)
}

/** The tree that a text holds as JSON; undefined where it holds none. */
export function treeIn(text: string): unknown {
  if (!/^\s*[[{]/.test(text)) return undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** A stretch of a long line that differs, with some of what is around it. */
export interface ChangedPlace {
  /** Its first character in the new line, counted from 1. */
  readonly at: number
  readonly before: string
  readonly after: string
}

/** Words, and each other character by itself. */
const PIECES = /[\p{L}\p{N}_]+|[^\p{L}\p{N}_]/gu
/** A longer stretch that differs is one place. */
const COMPARED_MAX = 1_000_000
/** Characters on each side that say where it is. */
const AROUND = 16

/** Where two long lines differ, such as the options of a program, or a list with commas. */
function changedPlaces(before: string, after: string): readonly ChangedPlace[] {
  const [start, end] = commonEnds(before, after)
  const [old, young] = [before, after].map(text => piecesOf(text.slice(start, text.length - end)))
  const places: { from: number; to: number; youngFrom: number; youngTo: number }[] = []
  const [oldStarts, youngStarts] = [startsOf(old ?? [], start), startsOf(young ?? [], start)]
  for (const { oldStart, oldEnd, youngStart, youngEnd } of diffSequence(old ?? [], young ?? [])) {
    const [from = 0, to = 0] = [oldStarts[oldStart], oldStarts[oldEnd]]
    const [youngFrom = 0, youngTo = 0] = [youngStarts[youngStart], youngStarts[youngEnd]]
    const last = places.at(-1)
    // What stands so near that it would be shown twice is one.
    if (last !== undefined && from - last.to <= AROUND) Object.assign(last, { to, youngTo })
    else places.push({ from, to, youngFrom, youngTo })
  }
  return places.map(({ from, to, youngFrom, youngTo }) => ({
    at: youngFrom + 1,
    before: around(before, from, to),
    after: around(after, youngFrom, youngTo),
  }))
}

function piecesOf(text: string): readonly string[] {
  return text.length > COMPARED_MAX ? [text] : (text.match(PIECES) ?? [])
}

function startsOf(pieces: readonly string[], start: number): readonly number[] {
  let at = start
  return [at, ...pieces.map(piece => (at += piece.length))]
}

function around(text: string, from: number, to: number): string {
  const [start, end] = [Math.max(0, from - AROUND), Math.min(text.length, to + AROUND)]
  return `${start > 0 ? '…' : ''}${text.slice(start, end).toWellFormed()}${end < text.length ? '…' : ''}`
}
