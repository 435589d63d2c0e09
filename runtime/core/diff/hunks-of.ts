import type { Edit } from './diff-sequence.ts'
import { lookOf } from './tell-apart.ts'
import { commonEnds, cutText, textPair } from './text-pair.ts'

/** Lines that differ, with some around them that do not. Lines are counted from 1. */
export interface Hunk {
  readonly oldStart: number
  readonly youngStart: number
  readonly lines: readonly HunkLine[]
}

export interface HunkLine extends ShownLine {
  readonly op: 'same' | 'removed' | 'added'
  /** Lines that it stands for, where that is not one. */
  readonly count?: number
}

/** Certificates and other bytes as text: of such lines the first tells as much as all. */
const CODE = /^[A-Za-z0-9+/=]{32,}$/
const CODE_END = /^[A-Za-z0-9+/=]+$/
const CODE_LINES_MAX = 4

interface HunkOptions {
  readonly widthMax: number
  /** Lines around a change that say where it is. */
  readonly context: number
  /** Whether more edits follow that are not shown. */
  readonly isCut: boolean
}

export function hunksOf(
  edits: readonly Edit[],
  old: readonly string[],
  young: readonly string[],
  options: HunkOptions,
): readonly Hunk[] {
  const hunks = nearEdits(edits, options.context).map(near => hunkOf(near, old, young, options))
  return options.isCut ? hunks.map((hunk, at) => (at === hunks.length - 1 ? withoutEnd(hunk) : hunk)) : hunks
}

/** Edits whose surroundings meet are read at once. */
function nearEdits(edits: readonly Edit[], context: number): readonly (readonly Edit[])[] {
  const hunks: Edit[][] = []
  for (const edit of edits) {
    const last = hunks.at(-1)
    if (last !== undefined && edit.oldStart - (last.at(-1)?.oldEnd ?? 0) <= 2 * context) last.push(edit)
    else hunks.push([edit])
  }
  return hunks
}

function hunkOf(
  edits: readonly Edit[],
  old: readonly string[],
  young: readonly string[],
  { widthMax, context }: HunkOptions,
): Hunk {
  const [first] = edits
  const lead = Math.min(context, first?.oldStart ?? 0)
  const start = (first?.oldStart ?? 0) - lead
  const lines: HunkLine[] = []
  const push = (op: HunkLine['op'], shown: readonly ShownLine[]): void => {
    for (const line of foldCode(shown)) lines.push({ op, ...line })
  }
  const keep = (from: number, to: number): void =>
    push('same', pairLines(old.slice(from, to), [], widthMax).removed)
  let at = start
  for (const edit of edits) {
    keep(at, edit.oldStart)
    const gone = old.slice(edit.oldStart, edit.oldEnd)
    const { removed, added } = pairLines(gone, young.slice(edit.youngStart, edit.youngEnd), widthMax)
    push('removed', removed)
    push('added', added)
    at = edit.oldEnd
  }
  keep(at, at + context)
  return { oldStart: start + 1, youngStart: (first?.youngStart ?? 0) - lead + 1, lines }
}

/** A hunk that is cut: what follows its last change is not what follows it in the text. */
function withoutEnd(hunk: Hunk): Hunk {
  const last = hunk.lines.findLastIndex(({ op }) => op !== 'same')
  return { ...hunk, lines: hunk.lines.slice(0, last + 1) }
}

function foldCode(lines: readonly ShownLine[]): readonly (ShownLine & Pick<HunkLine, 'count'>)[] {
  const folded: (ShownLine & Pick<HunkLine, 'count'>)[] = []
  for (let at = 0; at < lines.length;) {
    const line = lines[at] ?? { text: '' }
    let end = at + 1
    if (CODE.test(line.text)) while (CODE_END.test(lines[end]?.text ?? '')) end++
    const count = end - at - 1
    if (count < CODE_LINES_MAX) folded.push(...lines.slice(at, end))
    else folded.push(line, { text: `… ${count} more similar lines`, count })
    at = end
  }
  return folded
}

/** A line as it is shown. */
export interface ShownLine {
  readonly text: string
  /** Where in the text it differs from the line in whose place it stands, or that stands in its place. */
  readonly differs?: readonly [start: number, end: number]
  /** What it differs in from such a line that looks the same. */
  readonly unseen?: string
}

interface ShownLines {
  readonly removed: readonly ShownLine[]
  readonly added: readonly ShownLine[]
}

/** Two lines have that much of the longer one in common when one is an edit of the other. */
const ALIKE_SHARE = 0.4

/** Lines that went and those that came in their place, each beside the one that it was, where there is such a one. */
function pairLines(removed: readonly string[], added: readonly string[], widthMax: number): ShownLines {
  const plain = (text: string): ShownLine => ({ text: cutText(text, widthMax) })
  const shown = { removed: removed.map(plain), added: added.map(plain) }
  for (const [from, to] of partners(removed, added)) {
    const pair = editedLine(removed[from] ?? '', added[to] ?? '', widthMax)
    if (pair !== undefined) [shown.removed[from], shown.added[to]] = pair
  }
  return shown
}

/** Of as many lines each with the one at its place; of others, those that look the same. */
function partners(
  removed: readonly string[],
  added: readonly string[],
): readonly (readonly [number, number])[] {
  if (removed.length === added.length) return removed.map((_, at) => [at, at])
  const looks = new Map(added.map((text, at) => [lookOf(text), at]))
  return removed.flatMap((text, at) => {
    const look = lookOf(text)
    const partner = looks.get(look)
    looks.delete(look)
    return partner === undefined ? [] : [[at, partner] as const]
  })
}

function editedLine(before: string, after: string, widthMax: number) {
  const { old, young, unseen } = textPair(before, after, widthMax)
  const [start, end] = commonEnds(old, young)
  if (unseen === undefined && start + end < ALIKE_SHARE * Math.max(old.length, young.length)) return undefined
  const lineOf = (text: string): ShownLine => ({
    text,
    differs: wholeWords(text, start, text.length - end),
    ...(unseen === undefined ? {} : { unseen }),
  })
  return [lineOf(old), lineOf(young)] as const
}

/** `80` that became `8080` is another number, not one with more digits. */
function wholeWords(text: string, start: number, end: number): readonly [start: number, end: number] {
  const [before, after] = [
    /[\p{L}\p{N}_]*$/u.exec(text.slice(0, start)),
    /^[\p{L}\p{N}_]*/u.exec(text.slice(end)),
  ]
  return [start - (before?.[0].length ?? 0), end + (after?.[0].length ?? 0)]
}
