import '../styles/changes.css'
import { useMemo, useState } from 'preact/hooks'
import { Fragment } from 'preact'
import { flagSummary } from '../../core/contract/flag-status.ts'
import { summarizeDiff, linesOf, type TextDiff } from '../../core/diff/diff-text.ts'
import { diffValues } from '../../core/diff/diff-values.ts'
import type { DiffBounds, DiffPart } from '../../core/diff/value-diff.ts'
import { plainText } from '../../core/diff/value-pair.ts'
import type { EntryDiff } from '../../core/contract/views.ts'
import { isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { treeLines } from '../../core/diff/tree-lines.ts'
import { ShowButton } from './redacted.tsx'
import { byName, namesText, plural } from './format-text.ts'
import type { Hunk, HunkLine } from '../../core/diff/hunks-of.ts'
import { truncateText } from '../../core/diff/text-pair.ts'

const MARKS = { added: '+', changed: '~', removed: '−' } as const
/** More changes would freeze the page. */
const SHOWN_MAX = 500
/** Limits for a value's diff, initially and after "Show more". New text shows only its start and its length. */
const INITIAL_BOUNDS: DiffBounds = { lengthMax: 200, widthMax: 400, linesMax: 60 }
const NEW_TEXT_BOUNDS: DiffBounds = { ...INITIAL_BOUNDS, linesMax: 10 }
const BRIEF_BOUNDS: DiffBounds = { ...INITIAL_BOUNDS, linesMax: 8 }
const EXPANDED_BOUNDS: DiffBounds = { ...INITIAL_BOUNDS, linesMax: 2_000 }

interface EntryChangesProps {
  readonly changes: readonly EntryDiff[]
  /** Keys whose values must be hidden. Sealed values are never shown. */
  readonly isSecret?: (key: string) => boolean
  /** Shows an added flag as its status, with the definition collapsed. */
  readonly summarizesFlags?: boolean
  /** Selects the brief form, with this many keys and a few lines of each. The user can expand it. */
  readonly keysMax?: number
}

const LINE_MARKS = { same: ' ', removed: '-', added: '+' } as const
/** Number of lines that one click expands, and the maximum length of each. */
const UNFOLDED_MAX = 200
const WIDTH_MAX = 2_000

interface TextLinesProps {
  readonly text: TextDiff
  /** The new text, if it may be shown in full. Collapsed sections can then be expanded. */
  readonly whole?: string | undefined
}

interface FoldProps {
  /** Line numbers. `to` is exclusive. */
  readonly from: number
  readonly to: number
  readonly lines: readonly string[] | undefined
}

/** Shows the changes by key, with the old and new value side by side. Long values show a diff. */
export function EntryChanges({
  changes,
  isSecret = () => false,
  summarizesFlags = false,
  keysMax,
}: EntryChangesProps) {
  const [isExpanded, setExpanded] = useState(false)
  const shownMax = isExpanded ? SHOWN_MAX : (keysMax ?? SHOWN_MAX)
  if (changes.length === 0) return <p class="quiet">No changes.</p>
  return (
    <>
      <ul class="changes">
        {changes
          .toSorted((a, b) => byName(a.key, b.key))
          .slice(0, shownMax)
          .map(change => (
            <Changed
              key={change.key}
              change={change}
              isHidden={isSecret(change.key)}
              summarizesFlags={summarizesFlags}
              isBrief={keysMax !== undefined}
            />
          ))}
      </ul>
      {shownMax === SHOWN_MAX && changes.length > SHOWN_MAX && (
        <p class="quiet">and {changes.length - SHOWN_MAX} more</p>
      )}
      {keysMax !== undefined && changes.length > keysMax && (
        <p>
          <button type="button" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
            {isExpanded ? 'Show fewer keys' : `Show ${plural(changes.length - keysMax, 'more key')}`}
          </button>
        </p>
      )}
    </>
  )
}

interface ChangedProps {
  readonly change: EntryDiff
  readonly isHidden: boolean
  readonly summarizesFlags: boolean
  readonly isBrief: boolean
}

function Changed({ change, isHidden, summarizesFlags, isBrief }: ChangedProps) {
  const [bounds, setBounds] = useState(initialBounds(change, isBrief))
  const [isRevealed, setRevealed] = useState(false)
  const { key, before, after, resealed } = change
  const isRedacted = useMemo(
    () => !isHidden && [before, after].some(value => isLikelySecret(key, value)),
    [key, before, after, isHidden],
  )
  const isShown = !isHidden && (isRevealed || !isRedacted) && ![before, after].some(isSealed)
  const summary = summarizesFlags && isShown && before === undefined ? flagSummary(after) : undefined
  const { parts, unshown, whole } = useMemo(() => {
    if (summary !== undefined) {
      const added: DiffPart = { path: key, op: 'added', after: summary }
      return { parts: [added], unshown: 0, whole: undefined }
    }
    // Possible secrets are omitted unless the user reveals them.
    const shown = isHidden ? { isHidden } : isRevealed ? { isHidden: false } : {}
    const found = diffValues(
      { key, before, after, ...shown, ...(resealed === undefined ? {} : { resealed }) },
      bounds,
    )
    // An edit that only seals a plain value has no difference to show.
    if (isHidden && resealed === false && found.parts.length === 0) {
      const sealed: DiffPart = { path: key, op: 'changed', note: 'sealed, value unchanged' }
      return { parts: [sealed], unshown: 0, whole: undefined }
    }
    const tree = isShown ? treeLines({ key, before, after }, found, bounds) : undefined
    if (tree === undefined)
      return { ...found, whole: isShown && typeof after === 'string' ? after : undefined }
    const part: DiffPart = { path: key, op: 'changed', text: tree.text, note: namesText(tree.members, 3) }
    return { parts: [part], unshown: 0, whole: tree.whole }
  }, [key, before, after, resealed, isHidden, isRevealed, isShown, bounds, summary])
  const isCut = unshown > 0 || parts.some(({ text }) => text !== undefined && text.unshown > 0)
  const hasFolds =
    whole !== undefined &&
    parts.some(({ path, op, text }) => path === key && op === 'changed' && text?.hunks.length)
  const isLong =
    isShown &&
    (isCut || !hasFolds) &&
    (summary !== undefined ||
      [before, after].some(value => plainText(value).length > INITIAL_BOUNDS.lengthMax))
  return (
    <>
      {parts.map((part, at) => (
        <li key={part.path}>
          <span class="mark" aria-hidden="true">
            {MARKS[part.op]}
          </span>
          <span class="unseen">{part.op}</span>
          <code>{part.path}</code>
          <Part {...part} />
          {isRedacted && at === parts.length - 1 && (
            <ShowButton name={key} isShown={isRevealed} show={setRevealed} />
          )}
          {part.text !== undefined && (
            <TextLines text={part.text} whole={hasFolds && part.path === key ? whole : undefined} />
          )}
        </li>
      ))}
      {(isLong || isCut) && (
        <li>
          {isCut && bounds !== EXPANDED_BOUNDS && (
            <button type="button" onClick={() => setBounds(EXPANDED_BOUNDS)}>
              Show more
            </button>
          )}
          {isLong && <FullValues before={before} after={after} />}
        </li>
      )}
    </>
  )
}

function initialBounds({ op }: EntryDiff, isBrief: boolean): DiffBounds {
  if (isBrief) return BRIEF_BOUNDS
  return op === 'changed' ? INITIAL_BOUNDS : NEW_TEXT_BOUNDS
}

function Part({ before, after, note, text }: DiffPart) {
  if (text !== undefined)
    return (
      <span class="quiet">
        {summarizeDiff(text)}
        {note !== undefined && `: ${note}`}
      </span>
    )
  return (
    <>
      {before !== undefined && <del>{before}</del>}
      {after !== undefined && <ins>{after}</ins>}
      {note !== undefined && <span class="quiet">{note}</span>}
    </>
  )
}

/** Shows both values in full. */
function FullValues({ before, after }: { readonly before: unknown; readonly after: unknown }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details class="whole" onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>Full value</summary>
      {isOpen && before !== undefined && <del>{fullValueText(before)}</del>}
      {isOpen && after !== undefined && <ins>{fullValueText(after)}</ins>}
    </details>
  )
}

function fullValueText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value, null, 2)
}

/** Shows a text diff with context and line numbers. Unchanged sections are collapsed. */
function TextLines({ text: { hunks, unshown }, whole }: TextLinesProps) {
  const lines = useMemo(() => (whole === undefined ? undefined : linesOf(whole).lines), [whole])
  if (hunks.length === 0) return null
  const ends = [1, ...hunks.map(endOf)]
  return (
    <div class="text-lines">
      {hunks.map((hunk, at) => (
        <Fragment key={hunk.oldStart}>
          <Fold from={ends[at] ?? 1} to={hunk.youngStart} lines={lines} />
          <pre>{numbered(hunk).map(([number, line]) => renderLine(number, line))}</pre>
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
          {shown.map((text, at) =>
            renderLine(from + at, { op: 'same', text: truncateText(text, WIDTH_MAX) }),
          )}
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

function renderLine(at: number, { op, text, differs }: HunkLine) {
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
