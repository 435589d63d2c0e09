import { diffSequence } from '../../../../core/diff/diff-sequence.ts'

const BOM = /^\uFEFF/
const LINE_END = /\r\n|\r|\n/g

/** Returns the text as an input shows it: with LF line ends, and without a byte order mark. */
export function editableText(text: string): string {
  return text.replace(BOM, '').replaceAll(LINE_END, '\n')
}

/** Reverses `editableText` after an edit. Each line keeps its line end, and a new line gets that of its neighbor. */
export function withLineEndsOf(original: string, edited: string): string {
  const mark = BOM.test(original) && !BOM.test(edited) ? '\uFEFF' : ''
  if (!original.includes('\r')) return mark + edited
  const ends = original.match(LINE_END) ?? []
  const lines = edited.split('\n')
  /** The original line number of each line. */
  const origins: number[] = []
  let old = 0
  for (const { oldEnd, newStart, newEnd } of diffSequence(editableText(original).split('\n'), lines)) {
    while (origins.length < newStart) origins.push(old++)
    while (origins.length < newEnd) origins.push(Math.max(0, Math.min(old++, oldEnd - 1)))
    old = oldEnd
  }
  while (origins.length < lines.length) origins.push(old++)
  let text = mark
  let end = ''
  for (const [at, line] of lines.entries()) {
    text += end + line
    const own = ends[origins[at] ?? 0] ?? ends.at(-1) ?? '\n'
    // An LF directly after a CR would join two line ends into one.
    if (end + line + own !== '\r\n' || end === '') end = own
  }
  return text
}
