import { diffSequence, type Edit } from './diff-sequence.ts'
import { type Hunk, hunksOf } from './hunks-of.ts'

/** A line diff of two texts, similar to `diff -u`. */
export interface TextDiff {
  /** Counts of replaced, added and removed lines. */
  readonly changed: number
  readonly added: number
  readonly removed: number
  readonly hunks: readonly Hunk[]
  /** Number of added or removed lines that exceed the limit and are in no hunk. */
  readonly unshown: number
  /** Differences that the lines do not show, each as a sentence without a period. */
  readonly notes: readonly string[]
}

export interface TextBounds {
  /** Maximum number of added and removed lines to show. */
  readonly linesMax: number
  /** Maximum line width. A longer line is truncated around the difference. */
  readonly widthMax: number
  /** Lines of context around a change. Default: 3. */
  readonly context?: number
}

const CONTEXT = 3

export function diffText(old: string, updated: string, bounds: TextBounds): TextDiff {
  const { linesMax, widthMax, context = CONTEXT } = bounds
  const [before, after] = [linesOf(old), linesOf(updated)]
  const edits = slideEdits(diffSequence(before.lines, after.lines), before.lines, after.lines)
  const shown = firstLines(edits, linesMax)
  const unshown = sizeOf(edits) - sizeOf(shown)
  const hunks = hunksOf(shown, before.lines, after.lines, { widthMax, context, isCut: unshown > 0 })
  return {
    changed: sum(edits, (removedCount, addedCount) => Math.min(removedCount, addedCount)),
    added: sum(edits, (removedCount, addedCount) => Math.max(addedCount - removedCount, 0)),
    removed: sum(edits, (removedCount, addedCount) => Math.max(removedCount - addedCount, 0)),
    hunks,
    unshown,
    notes: [...(unshown > 0 ? [] : invisibleChangeNotes(hunks)), ...endNotes(before, after, edits)],
  }
}

/** Summarizes a diff: `2 lines changed, 1 added; all lines end in CRLF now`. */
export function summarizeDiff({ changed, added, removed, notes }: TextDiff): string {
  const counts = Object.entries({ changed, added, removed }).filter(([, count]) => count > 0)
  const [first, ...others] = counts.map(
    ([what, count]) => [count.toLocaleString('en'), what, count === 1] as const,
  )
  const lines = first && [
    `${first[0]} ${first[2] ? 'line' : 'lines'} ${first[1]}`,
    ...others.map(([count, what]) => `${count} ${what}`),
  ]
  return [...(lines === undefined ? [] : [lines.join(', ')]), ...notes].join('; ')
}

function sum(edits: readonly Edit[], count: (removedCount: number, addedCount: number) => number): number {
  return edits.reduce((all, one) => all + count(one.oldEnd - one.oldStart, one.newEnd - one.newStart), 0)
}

function sizeOf(edits: readonly Edit[]): number {
  return sum(edits, (removedCount, addedCount) => removedCount + addedCount)
}

/** Returns the edits that fit in `linesMax` lines. The last one may be truncated. */
function firstLines(edits: readonly Edit[], linesMax: number): readonly Edit[] {
  const first: Edit[] = []
  let left = linesMax
  for (const edit of edits) {
    if (left <= 0) break
    const { oldStart, newStart } = edit
    const isReplaced = oldStart < edit.oldEnd && newStart < edit.newEnd
    // For a replacement, split the remaining lines evenly between old and new.
    const share = isReplaced && sizeOf([edit]) > left ? Math.ceil(left / 2) : left
    const [oldEnd, newEnd] = [
      Math.min(edit.oldEnd, oldStart + share),
      Math.min(edit.newEnd, newStart + share),
    ]
    first.push({ oldStart, oldEnd, newStart, newEnd })
    left -= sizeOf([edit])
  }
  return first
}

function invisibleChangeNotes(hunks: readonly Hunk[]): readonly string[] {
  const counts = new Map<string, number>()
  for (const { op, unseen } of hunks.flatMap(({ lines }) => lines))
    if (op === 'added' && unseen !== undefined) counts.set(unseen, (counts.get(unseen) ?? 0) + 1)
  return [...counts].map(
    ([kind, lines]) => `${lines === 1 ? 'one line differs' : `${lines} lines differ`} only in ${kind}`,
  )
}

/** Maximum distance that an insertion or deletion slides. */
const SLIDE_MAX = 100

/**
 * Slides each insertion or deletion to its most readable position. The position is often ambiguous: a new block
 * between two similar ones can start with its own first line or with the previous block's closing bracket.
 */
export function slideEdits(
  edits: readonly Edit[],
  old: readonly string[],
  updated: readonly string[],
): readonly Edit[] {
  const slid: Edit[] = []
  for (const [index, edit] of edits.entries()) {
    const { oldStart, oldEnd, newStart, newEnd } = edit
    const isAdded = oldStart === oldEnd
    if (!isAdded && newStart < newEnd) {
      slid.push(edit)
      continue
    }
    const before = slid.at(-1)?.oldEnd ?? -1
    const after = edits[index + 1]?.oldStart ?? old.length + 1
    const [lines, start, end] = isAdded ? [updated, newStart, newEnd] : [old, oldStart, oldEnd]
    const by = bestSlide(lines, start, end, oldStart - before - 1, after - oldEnd - 1)
    slid.push({
      oldStart: oldStart + by,
      oldEnd: oldEnd + by,
      newStart: newStart + by,
      newEnd: newEnd + by,
    })
  }
  return slid
}

function bestSlide(lines: readonly string[], start: number, end: number, upMax: number, downMax: number) {
  let [up, down] = [0, 0]
  while (up < Math.min(upMax, SLIDE_MAX) && lines[start - up - 1] === lines[end - up - 1] && start > up) up++
  while (
    down < Math.min(downMax, SLIDE_MAX) &&
    lines[start + down] === lines[end + down] &&
    end + down < lines.length
  )
    down++
  let [best, least] = [0, Infinity]
  for (let by = -up; by <= down; by++) {
    const cost = splitPenalty(lines, start + by) + splitPenalty(lines, end + by)
    if (cost <= least) [best, least] = [by, cost]
  }
  return best
}

/**
 * Returns the cost of a split before this line. Separating a block from its closing line costs most, and splitting
 * inside a block costs less.
 */
function splitPenalty(lines: readonly string[], at: number): number {
  const [before, line] = [lines[at - 1], lines[at]]
  if (before === undefined || line === undefined) return 0
  if (line.trim() === '') return 1
  const isEnd = before.trim() !== '' && indentOf(line) < indentOf(before)
  return 2 * indentOf(line) + (isEnd ? 3 : 0)
}

function indentOf(line: string): number {
  return line.length - line.trimStart().length
}

/** The lines of a text without terminators, and their line endings. */
export interface TextLines {
  readonly lines: readonly string[]
  /** Whether each line ends in CRLF. */
  readonly isCrlf: readonly boolean[]
  readonly hasLastBreak: boolean
}

/** Maximum number of line numbers that a note lists. */
const NAMED_MAX = 5

export function linesOf(text: string): TextLines {
  const pieces = text.split('\n')
  const last = pieces.pop() ?? ''
  const isCrlf = pieces.map(piece => piece.endsWith('\r'))
  const lines = pieces.map((piece, at) => (isCrlf[at] === true ? piece.slice(0, -1) : piece))
  // An empty remainder after the last newline is not a line.
  return last === ''
    ? { lines, isCrlf, hasLastBreak: lines.length > 0 }
    : { lines: [...lines, last], isCrlf: [...isCrlf, false], hasLastBreak: false }
}

/** Describes changes to line endings, which the diff lines do not show. */
function endNotes(old: TextLines, updated: TextLines, edits: readonly Edit[]): readonly string[] {
  const isMostlyCrlf = 2 * old.isCrlf.filter(Boolean).length > old.lines.length
  const other: Record<'CRLF' | 'LF', number[]> = { CRLF: [], LF: [] }
  const compare = (from: number, to: number, isOldCrlf: (at: number) => boolean): void => {
    for (let at = from; at < to; at++) {
      const isCrlf = updated.isCrlf[at] === true
      if (hasTerminator(updated, at) && isCrlf !== isOldCrlf(at)) other[isCrlf ? 'CRLF' : 'LF'].push(at + 1)
    }
  }
  let [at, shift] = [0, 0]
  for (const edit of [...edits, undefined]) {
    const isOldCrlf = (line: number): boolean =>
      hasTerminator(old, line - shift) ? old.isCrlf[line - shift] === true : isMostlyCrlf
    compare(at, edit?.newStart ?? updated.lines.length, isOldCrlf)
    if (edit === undefined) break
    // Compare new lines with the old text's predominant line ending.
    compare(edit.newStart, edit.newEnd, () => isMostlyCrlf)
    ;[at, shift] = [edit.newEnd, edit.newEnd - edit.oldEnd]
  }
  const notes = (['CRLF', 'LF'] as const).flatMap(end =>
    other[end].length === 0 ? [] : [`${linesText(other[end], updated.lines.length)} in ${end} now`],
  )
  if (old.lines.length === 0 || updated.lines.length === 0 || old.hasLastBreak === updated.hasLastBreak)
    return notes
  return [...notes, updated.hasLastBreak ? 'newline added at end of file' : 'newline removed at end of file']
}

/** Returns whether a line has a terminator. The last line may lack one. */
function hasTerminator({ lines, hasLastBreak }: TextLines, at: number): boolean {
  return hasLastBreak || at < lines.length - 1
}

/** `all lines end`, `line 7 ends`, `lines 7, 9 and 12 more end`. */
function linesText(lines: readonly number[], count: number): string {
  if (lines.length === count) return count === 1 ? 'the line ends' : 'all lines end'
  const more = lines.length - NAMED_MAX
  const named = lines.slice(0, NAMED_MAX).join(', ')
  return lines.length === 1
    ? `line ${named} ends`
    : `lines ${named}${more > 0 ? ` and ${more} more` : ''} end`
}
