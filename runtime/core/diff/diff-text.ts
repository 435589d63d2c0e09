import { diffSequence, type Edit } from './diff-sequence.ts'
import { type Hunk, hunksOf } from './hunks-of.ts'

/** What differs between two texts of many lines, as people know it from `diff -u`. */
export interface TextDiff {
  /** Lines that stand in the place of others, that came, and that went. */
  readonly changed: number
  readonly added: number
  readonly removed: number
  readonly hunks: readonly Hunk[]
  /** Lines that came or went and are in no hunk, since there are too many. */
  readonly unshown: number
  /** What the lines do not show, each as a sentence without its stop. */
  readonly notes: readonly string[]
}

export interface TextBounds {
  /** Lines that came or went and are shown. */
  readonly linesMax: number
  /** Characters of a line; a longer one is cut to what differs. */
  readonly widthMax: number
  /** Lines around a change that say where it is; 3, unless given. */
  readonly context?: number
}

const CONTEXT = 3

export function diffText(old: string, young: string, bounds: TextBounds): TextDiff {
  const { linesMax, widthMax, context = CONTEXT } = bounds
  const [before, after] = [linesOf(old), linesOf(young)]
  const edits = slideEdits(diffSequence(before.lines, after.lines), before.lines, after.lines)
  const shown = firstLines(edits, linesMax)
  const unshown = sizeOf(edits) - sizeOf(shown)
  const hunks = hunksOf(shown, before.lines, after.lines, { widthMax, context, isCut: unshown > 0 })
  return {
    changed: sum(edits, (gone, come) => Math.min(gone, come)),
    added: sum(edits, (gone, come) => Math.max(come - gone, 0)),
    removed: sum(edits, (gone, come) => Math.max(gone - come, 0)),
    hunks,
    unshown,
    notes: [...(unshown > 0 ? [] : unseenNotes(hunks)), ...endNotes(before, after, edits)],
  }
}

/** How much of a text differs: `2 lines changed, 1 added; all lines end in CRLF now`. */
export function extentText({ changed, added, removed, notes }: TextDiff): string {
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

function sum(edits: readonly Edit[], count: (gone: number, come: number) => number): number {
  return edits.reduce((all, one) => all + count(one.oldEnd - one.oldStart, one.youngEnd - one.youngStart), 0)
}

function sizeOf(edits: readonly Edit[]): number {
  return sum(edits, (gone, come) => gone + come)
}

/** The first edits, and of the last of them the first lines. */
function firstLines(edits: readonly Edit[], linesMax: number): readonly Edit[] {
  const first: Edit[] = []
  let left = linesMax
  for (const edit of edits) {
    if (left <= 0) break
    const { oldStart, youngStart } = edit
    const isReplaced = oldStart < edit.oldEnd && youngStart < edit.youngEnd
    // Of a replaced text as much of what is there now as of what was.
    const share = isReplaced && sizeOf([edit]) > left ? Math.ceil(left / 2) : left
    const [oldEnd, youngEnd] = [
      Math.min(edit.oldEnd, oldStart + share),
      Math.min(edit.youngEnd, youngStart + share),
    ]
    first.push({ oldStart, oldEnd, youngStart, youngEnd })
    left -= sizeOf([edit])
  }
  return first
}

function unseenNotes(hunks: readonly Hunk[]): readonly string[] {
  const counts = new Map<string, number>()
  for (const { op, unseen } of hunks.flatMap(({ lines }) => lines))
    if (op === 'added' && unseen !== undefined) counts.set(unseen, (counts.get(unseen) ?? 0) + 1)
  return [...counts].map(
    ([kind, lines]) => `${lines === 1 ? 'one line differs' : `${lines} lines differ`} only in ${kind}`,
  )
}

/** Places that lines which came or went are tried at. */
const SLIDE_MAX = 100

/**
 * Lines that came or went can often stand in more than one place: a new block between two like it begins with its own
 * first line, or with the closing bracket of the one before it. Puts each where it reads as a whole.
 */
export function slideEdits(
  edits: readonly Edit[],
  old: readonly string[],
  young: readonly string[],
): readonly Edit[] {
  const slid: Edit[] = []
  for (const [index, edit] of edits.entries()) {
    const { oldStart, oldEnd, youngStart, youngEnd } = edit
    const isAdded = oldStart === oldEnd
    if (!isAdded && youngStart < youngEnd) {
      slid.push(edit)
      continue
    }
    const before = slid.at(-1)?.oldEnd ?? -1
    const after = edits[index + 1]?.oldStart ?? old.length + 1
    const [lines, start, end] = isAdded ? [young, youngStart, youngEnd] : [old, oldStart, oldEnd]
    const by = bestSlide(lines, start, end, oldStart - before - 1, after - oldEnd - 1)
    slid.push({
      oldStart: oldStart + by,
      oldEnd: oldEnd + by,
      youngStart: youngStart + by,
      youngEnd: youngEnd + by,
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
    const cost = costOfCut(lines, start + by) + costOfCut(lines, end + by)
    if (cost <= least) [best, least] = [by, cost]
  }
  return best
}

/** How much a cut before this line takes apart: a block from its end most of all, the lines within one less. */
function costOfCut(lines: readonly string[], at: number): number {
  const [before, line] = [lines[at - 1], lines[at]]
  if (before === undefined || line === undefined) return 0
  if (line.trim() === '') return 1
  const isEnd = before.trim() !== '' && indentOf(line) < indentOf(before)
  return 2 * indentOf(line) + (isEnd ? 3 : 0)
}

function indentOf(line: string): number {
  return line.length - line.trimStart().length
}

/** The lines of a text without their ends, and how they end. */
export interface TextLines {
  readonly lines: readonly string[]
  /** Which of them end in CRLF. */
  readonly isCrlf: readonly boolean[]
  readonly hasLastBreak: boolean
}

/** Lines that a note names by their numbers. */
const NAMED_MAX = 5

export function linesOf(text: string): TextLines {
  const pieces = text.split('\n')
  const last = pieces.pop() ?? ''
  const isCrlf = pieces.map(piece => piece.endsWith('\r'))
  const lines = pieces.map((piece, at) => (isCrlf[at] === true ? piece.slice(0, -1) : piece))
  // What follows the last line break is no line when it is empty.
  return last === ''
    ? { lines, isCrlf, hasLastBreak: lines.length > 0 }
    : { lines: [...lines, last], isCrlf: [...isCrlf, false], hasLastBreak: false }
}

/** How the ends of lines differ, which the lines themselves do not show. */
function endNotes(old: TextLines, young: TextLines, edits: readonly Edit[]): readonly string[] {
  const isMostlyCrlf = 2 * old.isCrlf.filter(Boolean).length > old.lines.length
  const other: Record<'CRLF' | 'LF', number[]> = { CRLF: [], LF: [] }
  const compare = (from: number, to: number, isOldCrlf: (at: number) => boolean): void => {
    for (let at = from; at < to; at++) {
      const isCrlf = young.isCrlf[at] === true
      if (isBroken(young, at) && isCrlf !== isOldCrlf(at)) other[isCrlf ? 'CRLF' : 'LF'].push(at + 1)
    }
  }
  let [at, shift] = [0, 0]
  for (const edit of [...edits, undefined]) {
    const isOldCrlf = (line: number): boolean =>
      isBroken(old, line - shift) ? old.isCrlf[line - shift] === true : isMostlyCrlf
    compare(at, edit?.youngStart ?? young.lines.length, isOldCrlf)
    if (edit === undefined) break
    // A new line should end as the others did.
    compare(edit.youngStart, edit.youngEnd, () => isMostlyCrlf)
    ;[at, shift] = [edit.youngEnd, edit.youngEnd - edit.oldEnd]
  }
  const notes = (['CRLF', 'LF'] as const).flatMap(end =>
    other[end].length === 0 ? [] : [`${linesText(other[end], young.lines.length)} in ${end} now`],
  )
  if (old.lines.length === 0 || young.lines.length === 0 || old.hasLastBreak === young.hasLastBreak)
    return notes
  return [...notes, young.hasLastBreak ? 'newline added at end of file' : 'newline removed at end of file']
}

/** Whether a line has an end at all: the last one may have none. */
function isBroken({ lines, hasLastBreak }: TextLines, at: number): boolean {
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
