import type { Edit } from './diff-sequence.ts'
import { normalizeAppearance } from './disambiguate.ts'
import { commonEnds, truncateText, textPair } from './text-pair.ts'

/** Changed lines with their context. Line numbers start at 1. */
export interface Hunk {
  readonly oldStart: number
  readonly youngStart: number
  readonly lines: readonly HunkLine[]
}

export interface HunkLine extends ShownLine {
  readonly op: 'same' | 'removed' | 'added'
  /** Number of lines that this entry represents, if not one. */
  readonly count?: number
}

/** Matches base64 lines, such as certificates. Only the first line of a run is shown. */
const BASE64_LINE = /^[A-Za-z0-9+/=]{32,}$/
const BASE64_TAIL = /^[A-Za-z0-9+/=]+$/
const BASE64_LINES_MAX = 4

interface HunkOptions {
  readonly widthMax: number
  /** Lines of context around a change. */
  readonly context: number
  /** Whether further edits were omitted. */
  readonly isCut: boolean
}

export function hunksOf(
  edits: readonly Edit[],
  old: readonly string[],
  updated: readonly string[],
  options: HunkOptions,
): readonly Hunk[] {
  const hunks = nearEdits(edits, options.context).map(near => hunkOf(near, old, updated, options))
  return options.isCut ? hunks.map((hunk, at) => (at === hunks.length - 1 ? withoutEnd(hunk) : hunk)) : hunks
}

/** Groups edits whose context overlaps into one hunk. */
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
  updated: readonly string[],
  { widthMax, context }: HunkOptions,
): Hunk {
  const [first] = edits
  const lead = Math.min(context, first?.oldStart ?? 0)
  const start = (first?.oldStart ?? 0) - lead
  const lines: HunkLine[] = []
  const push = (op: HunkLine['op'], shown: readonly ShownLine[]): void => {
    for (const line of collapseBase64(shown)) lines.push({ op, ...line })
  }
  const keep = (from: number, to: number): void =>
    push('same', pairLines(old.slice(from, to), [], widthMax).removed)
  let at = start
  for (const edit of edits) {
    keep(at, edit.oldStart)
    const gone = old.slice(edit.oldStart, edit.oldEnd)
    const { removed, added } = pairLines(gone, updated.slice(edit.newStart, edit.newEnd), widthMax)
    push('removed', removed)
    push('added', added)
    at = edit.oldEnd
  }
  keep(at, at + context)
  return { oldStart: start + 1, youngStart: (first?.newStart ?? 0) - lead + 1, lines }
}

/** Removes the trailing context of a truncated hunk, because those lines do not really follow the last shown change. */
function withoutEnd(hunk: Hunk): Hunk {
  const last = hunk.lines.findLastIndex(({ op }) => op !== 'same')
  return { ...hunk, lines: hunk.lines.slice(0, last + 1) }
}

function collapseBase64(lines: readonly ShownLine[]): readonly (ShownLine & Pick<HunkLine, 'count'>)[] {
  const folded: (ShownLine & Pick<HunkLine, 'count'>)[] = []
  for (let at = 0; at < lines.length;) {
    const line = lines[at] ?? { text: '' }
    let end = at + 1
    if (BASE64_LINE.test(line.text)) while (BASE64_TAIL.test(lines[end]?.text ?? '')) end++
    const count = end - at - 1
    if (count < BASE64_LINES_MAX) folded.push(...lines.slice(at, end))
    else folded.push(line, { text: `… ${count} more similar lines`, count })
    at = end
  }
  return folded
}

/** A line as displayed. */
export interface ShownLine {
  readonly text: string
  /** The range in `text` that differs from the paired line. */
  readonly differs?: readonly [start: number, end: number]
  /** The kind of invisible difference from a paired line that looks the same. */
  readonly unseen?: string
}

interface ShownLines {
  readonly removed: readonly ShownLine[]
  readonly added: readonly ShownLine[]
}

/** Share of the longer line that two lines must have in common to count as an edit. */
const SIMILARITY_MIN = 0.4

/** Renders removed and added lines, and marks the differences between paired lines. */
function pairLines(removed: readonly string[], added: readonly string[], widthMax: number): ShownLines {
  const plain = (text: string): ShownLine => ({ text: truncateText(text, widthMax) })
  const shown = { removed: removed.map(plain), added: added.map(plain) }
  for (const [from, to] of matchLines(removed, added)) {
    const pair = editedLine(removed[from] ?? '', added[to] ?? '', widthMax)
    if (pair !== undefined) [shown.removed[from], shown.added[to]] = pair
  }
  return shown
}

/** Pairs lines by position if the counts are equal, and otherwise by identical appearance. */
function matchLines(
  removed: readonly string[],
  added: readonly string[],
): readonly (readonly [number, number])[] {
  if (removed.length === added.length) return removed.map((_, at) => [at, at])
  const byAppearance = new Map(added.map((text, at) => [normalizeAppearance(text), at]))
  return removed.flatMap((text, at) => {
    const appearance = normalizeAppearance(text)
    const partner = byAppearance.get(appearance)
    byAppearance.delete(appearance)
    return partner === undefined ? [] : [[at, partner] as const]
  })
}

function editedLine(before: string, after: string, widthMax: number) {
  const { old, updated, unseen } = textPair(before, after, widthMax)
  const [start, end] = commonEnds(old, updated)
  if (unseen === undefined && start + end < SIMILARITY_MIN * Math.max(old.length, updated.length))
    return undefined
  const lineOf = (text: string): ShownLine => ({
    text,
    differs: wholeWords(text, start, text.length - end),
    ...(unseen === undefined ? {} : { unseen }),
  })
  return [lineOf(old), lineOf(updated)] as const
}

/** Expands a range to whole words, so that `80` to `8080` shows as a different number instead of added digits. */
function wholeWords(text: string, start: number, end: number): readonly [start: number, end: number] {
  const [before, after] = [
    /[\p{L}\p{N}_]*$/u.exec(text.slice(0, start)),
    /^[\p{L}\p{N}_]*/u.exec(text.slice(end)),
  ]
  return [start - (before?.[0].length ?? 0), end + (after?.[0].length ?? 0)]
}
