import { Fragment } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { linesOf, type TextDiff } from '../../core/diff/diff-text.ts'
import type { Hunk, HunkLine } from '../../core/diff/hunks-of.ts'
import { cutText } from '../../core/diff/text-pair.ts'
import { plural } from './format-text.ts'
import '../styles/changes.css'

const LINE_MARKS = { same: ' ', removed: '-', added: '+' } as const
/** Number of lines that one click expands, and the maximum length of each. */
const UNFOLDED_MAX = 200
const WIDTH_MAX = 2_000

interface TextLinesProps {
  readonly text: TextDiff
  /** The new text, if it may be shown in full. Collapsed sections can then be expanded. */
  readonly whole?: string | undefined
}

/** Shows a text diff with context and line numbers. Unchanged sections are collapsed. */
export function TextLines({ text: { hunks, unshown }, whole }: TextLinesProps) {
  const lines = useMemo(() => (whole === undefined ? undefined : linesOf(whole).lines), [whole])
  if (hunks.length === 0) return null
  const ends = [1, ...hunks.map(endOf)]
  return (
    <div class="text-lines">
      {hunks.map((hunk, at) => (
        <Fragment key={hunk.oldStart}>
          <Fold from={ends[at] ?? 1} to={hunk.youngStart} lines={lines} />
          <pre>{numbered(hunk).map(([number, line]) => lineOf(number, line))}</pre>
        </Fragment>
      ))}
      {unshown > 0 && <p class="fold">and {plural(unshown, 'more line')}</p>}
      {unshown === 0 && lines !== undefined && (
        <Fold from={ends.at(-1) ?? 1} to={lines.length + 1} lines={lines} />
      )}
    </div>
  )
}

/** Returns the number of the first line after a hunk, in the new text. */
function endOf({ youngStart, lines }: Hunk): number {
  return lines.reduce((at, { op, count = 1 }) => (op === 'removed' ? at : at + count), youngStart)
}

interface FoldProps {
  /** Line numbers. `to` is exclusive. */
  readonly from: number
  readonly to: number
  readonly lines: readonly string[] | undefined
}

function Fold({ from, to, lines }: FoldProps) {
  const [opened, setOpened] = useState(0)
  const left = to - from - opened
  if (to <= from) return null
  if (lines === undefined) return <p class="fold">{plural(left, 'unchanged line')}</p>
  const shown = lines.slice(from - 1, Math.min(from + opened, to) - 1)
  return (
    <>
      {/* The button stays mounted, so that it keeps the keyboard focus. */}
      <button
        type="button"
        class="fold"
        aria-expanded={opened > 0}
        onClick={() => setOpened(left > 0 ? opened + UNFOLDED_MAX : 0)}
      >
        {left > 0
          ? `Show ${plural(left, opened > 0 ? 'more line' : 'unchanged line')}`
          : `Hide ${plural(to - from, 'unchanged line')}`}
      </button>
      {opened > 0 && (
        <pre>
          {shown.map((text, at) => lineOf(from + at, { op: 'same', text: cutText(text, WIDTH_MAX) }))}
        </pre>
      )}
    </>
  )
}

/** Numbers each line: removed lines by the old text, and all others by the new text. */
function numbered({ oldStart, youngStart, lines }: Hunk): readonly (readonly [number, HunkLine])[] {
  let [old, young] = [oldStart, youngStart]
  return lines.map(line => {
    const at = line.op === 'removed' ? old : young
    if (line.op !== 'added') old += line.count ?? 1
    if (line.op !== 'removed') young += line.count ?? 1
    return [at, line] as const
  })
}

function lineOf(at: number, { op, text, differs }: HunkLine) {
  const Line = op === 'same' ? 'span' : op === 'removed' ? 'del' : 'ins'
  const [start, end] = differs ?? [0, 0]
  return (
    <Line key={`${op}${at}`} data-at={at}>
      {LINE_MARKS[op]}
      {text.slice(0, start)}
      {end > start && <mark>{text.slice(start, end)}</mark>}
      {text.slice(end)}
    </Line>
  )
}
