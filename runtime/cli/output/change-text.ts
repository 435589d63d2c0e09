import { diffValues } from '../../core/diff/diff-values.ts'
import { summarizeDiff, type TextDiff } from '../../core/diff/diff-text.ts'
import { truncateText } from '../../core/diff/text-pair.ts'
import type { DiffPart, ValueChange } from '../../core/diff/value-diff.ts'
import { plainText } from '../../core/diff/value-pair.ts'
import { isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import type { Hunk, HunkLine } from '../../core/diff/hunks-of.ts'
import type { CliIo } from '../cli-io.ts'

/** Limits values to what fits on a line. The configuration has the full value. */
const BOUNDS = { lengthMax: 60, widthMax: 160, linesMax: 60 }

/** Maximum number of new keys shown individually. Beyond that, as in a file import, only names are listed. */
export const NEW_KEYS_MAX = 10
const NAMED_MAX = 5

export function newKeysText(keys: readonly string[]): string {
  return `${keys.length} new keys: ${keys.slice(0, NAMED_MAX).join(', ')} and ${keys.length - NAMED_MAX} more`
}

/** One change as a line. For multi-line text, `below` holds the diff. */
export interface FormattedChange {
  readonly line: string
  readonly below: readonly string[]
}

export interface FormatOptions {
  readonly paint?: Paint
  /** Number of context lines in a text diff. */
  readonly context?: number
}

/**
 * Formats a key's change: `rate-limit 1000 → 2000`, `new key pol: 5`. A structured value gets one line per changed
 * member.
 */
export function formatChange(change: ValueChange, options: FormatOptions = {}): readonly FormattedChange[] {
  const { paint = unpainted, context = 3 } = options
  const { key, before, after } = change
  if (before === undefined && after === undefined && change.resealed === undefined)
    return [formatted(`${key} was not set`)]
  const { parts, unshown } = diffValues(change, { ...BOUNDS, context })
  if (parts.length === 0) return [formatted(`${key} unchanged${unchangedValueText(change)}`)]
  const more =
    unshown === 0 ? [] : [formatted(`… and ${unshown.toLocaleString('en')} more changes in ${key}`)]
  return [...parts.map(part => formatPart(part, key, paint)), ...more]
}

function unchangedValueText({ key, after, isHidden = isLikelySecret(key, after) }: ValueChange): string {
  if (isSealed(after)) return ' (sealed)'
  return isHidden ? '' : `: ${truncateText(plainText(after), BOUNDS.lengthMax)}`
}

/** Formats the changes of several keys. */
export function formatChanges(
  changes: readonly ValueChange[],
  options?: FormatOptions,
): readonly FormattedChange[] {
  const fresh = changes.filter(({ before }) => before === undefined)
  if (fresh.length <= NEW_KEYS_MAX) return changes.flatMap(change => formatChange(change, options))
  const others = changes.filter(({ before }) => before !== undefined)
  return [
    formatted(newKeysText(fresh.map(({ key }) => key))),
    ...others.flatMap(change => formatChange(change, options)),
  ]
}

/** Flattens changes to lines and indents their diffs. */
export function linesOf(changes: readonly FormattedChange[]): readonly string[] {
  return changes.flatMap(({ line, below }) => [line, ...below.map(one => `  ${one}`)])
}

function formatted(line: string, below: readonly string[] = []): FormattedChange {
  return { line: visibleText(line), below }
}

function formatPart(
  { path, op, before, after, note, text }: DiffPart,
  key: string,
  paint: Paint,
): FormattedChange {
  const isWhole = path === key
  const value = before ?? after ?? (text && `${(text.added + text.removed).toLocaleString('en')} lines`)
  if (op === 'added')
    return formatted(`new ${isWhole ? 'key ' : ''}${path}${value === undefined ? '' : `: ${value}`}`)
  if (op === 'removed') return formatted(`${path} removed${value === undefined ? '' : ` (was ${value})`}`)
  if (text !== undefined) return formatted(`${path}: ${summarizeDiff(text)}`, textDiffLines(text, paint))
  if (before === undefined) return formatted(`${path} ${note}`)
  return formatted(
    `${path}${isWhole ? '' : ':'} ${before} → ${after}${note === undefined ? '' : ` (${note})`}`,
  )
}

export type Paint = CliIo['paint']

const unpainted: Paint = (_style, text) => text

const MARKS = { same: ' ', removed: '-', added: '+' } as const
const STYLES = { removed: 'red', added: 'green' } as const

/** Formats a unified diff, as `diff -u` does. */
export function textDiffLines({ hunks, unshown }: TextDiff, paint: Paint): readonly string[] {
  const more = unshown === 0 ? [] : [`… and ${unshown.toLocaleString('en')} more changed lines`]
  return [
    ...hunks.flatMap(hunk => [paint('cyan', headOf(hunk)), ...hunk.lines.map(line => lineText(line, paint))]),
    ...more,
  ]
}

function headOf({ oldStart, youngStart, lines }: Hunk): string {
  const range = (start: number, other: HunkLine['op']): string => {
    const count = lines.reduce((sum, line) => sum + (line.op === other ? 0 : (line.count ?? 1)), 0)
    // An empty range names the preceding line.
    return `${count === 0 ? start - 1 : start}${count === 1 ? '' : `,${count}`}`
  }
  return `@@ -${range(oldStart, 'added')} +${range(youngStart, 'removed')} @@`
}

function lineText({ op, text, differs }: HunkLine, paint: Paint): string {
  if (op === 'same') return ` ${visibleText(text)}`
  const [start, end] = differs ?? [0, 0]
  const style = STYLES[op]
  const [before, within, after] = [text.slice(0, start), text.slice(start, end), text.slice(end)].map(
    visibleText,
  )
  // Highlights the changed part of the line if colors are enabled.
  const middle = within === '' ? '' : paint(style, paint('bold', within ?? ''))
  return `${paint(style, `${MARKS[op]}${before}`)}${middle}${after === '' ? '' : paint(style, after ?? '')}`
}
