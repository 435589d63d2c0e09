import { useMemo, useState } from 'preact/hooks'
import { extentText, type TextDiff } from '../../differences/diff-text.ts'
import { diffValues } from '../../differences/diff-values.ts'
import type { DiffBounds, DiffPart } from '../../differences/value-diff.ts'
import { plainText } from '../../differences/value-pair.ts'
import type { EntryDiff } from '../../control/views.ts'
import { looksSecret } from '../../manifest/looks-secret.ts'
import { isSealed } from '../../sealing/sealed-value.ts'
import type { Hunk, HunkLine } from '../../differences/hunks-of.ts'
import { ShowButton } from './covered.tsx'
import { plural } from './words.ts'

const MARKS = { added: '+', changed: '~', removed: '−' } as const
/** More would freeze the page, and nobody reads them. */
const SHOWN_MAX = 500
/** What of a value is shown at first, and what on demand. All of a text that is new are its beginning and its length. */
const FIRST: DiffBounds = { lengthMax: 200, widthMax: 400, linesMax: 60 }
const NEW: DiffBounds = { ...FIRST, linesMax: 10 }
const MORE: DiffBounds = { ...FIRST, linesMax: 2_000 }

interface EntryChangesProps {
  readonly changes: readonly EntryDiff[]
  /** Keys whose values nobody should read over a shoulder. What central has sealed is never shown. */
  readonly isSecret?: (key: string) => boolean
}

/** What changes, key by key: before and after side by side, and of long values what differs in them. */
export function EntryChanges({ changes, isSecret = () => false }: EntryChangesProps) {
  if (changes.length === 0) return <p class="quiet">Nothing differs.</p>
  return (
    <>
      <ul class="changes">
        {changes.slice(0, SHOWN_MAX).map(change => (
          <Changed key={change.key} change={change} isHidden={isSecret(change.key)} />
        ))}
      </ul>
      {changes.length > SHOWN_MAX && <p class="quiet">and {changes.length - SHOWN_MAX} more</p>}
    </>
  )
}

interface ChangedProps {
  readonly change: EntryDiff
  readonly isHidden: boolean
}

function Changed({ change, isHidden }: ChangedProps) {
  const [bounds, setBounds] = useState(change.op === 'changed' ? FIRST : NEW)
  const [isUncovered, setUncovered] = useState(false)
  const { key, before, after, resealed } = change
  const isCovered = useMemo(
    () => !isHidden && [before, after].some(value => looksSecret(key, value)),
    [key, before, after, isHidden],
  )
  const { parts, unshown } = useMemo(() => {
    // What looks like a secret is left out, unless it is said to be shown.
    const shown = isHidden ? { isHidden } : isUncovered ? { isHidden: false } : {}
    return diffValues(
      { key, before, after, ...shown, ...(resealed === undefined ? {} : { resealed }) },
      bounds,
    )
  }, [key, before, after, resealed, isHidden, isUncovered, bounds])
  const isCut = unshown > 0 || parts.some(({ text }) => text !== undefined && text.unshown > 0)
  const isShown = !isHidden && (isUncovered || !isCovered) && ![before, after].some(isSealed)
  const isLong = isShown && [before, after].some(value => plainText(value).length > FIRST.lengthMax)
  return (
    <>
      {parts.map((part, at) => (
        <li key={part.path} class={part.op}>
          <span class="mark" aria-hidden="true">
            {MARKS[part.op]}
          </span>
          <span class="unseen">{part.op}</span>
          <code>{part.path}</code>
          <Part {...part} />
          {isCovered && at === parts.length - 1 && (
            <ShowButton name={key} isShown={isUncovered} show={setUncovered} />
          )}
        </li>
      ))}
      {(isLong || isCut) && (
        <li>
          {isCut && bounds !== MORE && (
            <button type="button" onClick={() => setBounds(MORE)}>
              more of what differs
            </button>
          )}
          {isLong && <Whole before={before} after={after} />}
        </li>
      )}
    </>
  )
}

function Part({ before, after, note, text }: DiffPart) {
  if (text !== undefined)
    return (
      <>
        <span class="quiet">{extentText(text)}</span>
        <TextLines text={text} />
      </>
    )
  return (
    <>
      {before !== undefined && <del>{before}</del>}
      {after !== undefined && <ins>{after}</ins>}
      {note !== undefined && <span class="quiet">{note}</span>}
    </>
  )
}

/** Both values as they are. */
function Whole({ before, after }: { readonly before: unknown; readonly after: unknown }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details class="whole" onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>all of it</summary>
      {isOpen && before !== undefined && <del>{wholeText(before)}</del>}
      {isOpen && after !== undefined && <ins>{wholeText(after)}</ins>}
    </details>
  )
}

function wholeText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value, null, 2)
}

const LINE_MARKS = { same: ' ', removed: '-', added: '+' } as const

/** The lines of a text that differ, with some around them, each with its number. */
export function TextLines({ text: { hunks, unshown } }: { readonly text: TextDiff }) {
  if (hunks.length === 0) return null
  return (
    <div class="text-lines">
      {hunks.map(hunk => (
        <pre key={hunk.oldStart}>{numbered(hunk).map(([at, line]) => lineOf(at, line))}</pre>
      ))}
      {unshown > 0 && <p class="quiet">and {plural(unshown, 'line')} more</p>}
    </div>
  )
}

/** Each line with its number: in the old text where it went, in the new one otherwise. */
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
