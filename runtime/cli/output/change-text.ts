import { diffValues } from '../../core/diff/diff-values.ts'
import { extentText, type TextDiff } from '../../core/diff/diff-text.ts'
import { cutText } from '../../core/diff/text-pair.ts'
import type { DiffPart, ValueChange } from '../../core/diff/value-diff.ts'
import { plainText } from '../../core/diff/value-pair.ts'
import { looksSecret } from '../../core/manifest/looks-secret.ts'
import { visibleText } from '../../lib/ports/printable-text.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import type { Hunk, HunkLine } from '../../core/diff/hunks-of.ts'
import type { CliIo } from '../cli-io.ts'

/** As much of a value as fits in a line beside others; the whole of it is in the configuration. */
const BOUNDS = { lengthMax: 60, widthMax: 160, linesMax: 60 }

/** New keys that are told one by one; of more, as when a file is imported, the names are enough. */
export const NEW_KEYS_MAX = 10
const NAMED_MAX = 5

export function newKeysText(keys: readonly string[]): string {
  return `${keys.length} new keys: ${keys.slice(0, NAMED_MAX).join(', ')} and ${keys.length - NAMED_MAX} more`
}

/** One thing that changes, in a line; of a text with many lines those that differ stand below it. */
export interface ToldChange {
  readonly line: string
  readonly below: readonly string[]
}

export interface TellOptions {
  readonly paint?: Paint
  /** Lines around those that differ in a text. */
  readonly context?: number
}

/**
 * What happens to a key, for people: `rate-limit 1000 → 2000`, `new key pol: 5`. Of a changed value with members there
 * is a line for each that differs.
 */
export function tellChange(change: ValueChange, options: TellOptions = {}): readonly ToldChange[] {
  const { paint = unpainted, context = 3 } = options
  const { key, before, after } = change
  if (before === undefined && after === undefined && change.resealed === undefined)
    return [told(`${key} was not set`)]
  const { parts, unshown } = diffValues(change, { ...BOUNDS, context })
  if (parts.length === 0) return [told(`${key} unchanged${sameText(change)}`)]
  const more = unshown === 0 ? [] : [told(`… and ${unshown.toLocaleString('en')} more changes in ${key}`)]
  return [...parts.map(part => tellPart(part, key, paint)), ...more]
}

function sameText({ key, after, isHidden = looksSecret(key, after) }: ValueChange): string {
  if (isSealed(after)) return ' (sealed)'
  return isHidden ? '' : `: ${cutText(plainText(after), BOUNDS.lengthMax)}`
}

/** What happens to several keys at once. */
export function tellChanges(changes: readonly ValueChange[], options?: TellOptions): readonly ToldChange[] {
  const fresh = changes.filter(({ before }) => before === undefined)
  if (fresh.length <= NEW_KEYS_MAX) return changes.flatMap(change => tellChange(change, options))
  const others = changes.filter(({ before }) => before !== undefined)
  return [
    told(newKeysText(fresh.map(({ key }) => key))),
    ...others.flatMap(change => tellChange(change, options)),
  ]
}

/** As lines, those below another indented. */
export function linesOf(changes: readonly ToldChange[]): readonly string[] {
  return changes.flatMap(({ line, below }) => [line, ...below.map(one => `  ${one}`)])
}

function told(line: string, below: readonly string[] = []): ToldChange {
  return { line: visibleText(line), below }
}

function tellPart({ path, op, before, after, note, text }: DiffPart, key: string, paint: Paint): ToldChange {
  const isWhole = path === key
  const value = before ?? after ?? (text && `${(text.added + text.removed).toLocaleString('en')} lines`)
  if (op === 'added')
    return told(`new ${isWhole ? 'key ' : ''}${path}${value === undefined ? '' : `: ${value}`}`)
  if (op === 'removed') return told(`${path} removed${value === undefined ? '' : ` (was ${value})`}`)
  if (text !== undefined) return told(`${path}: ${extentText(text)}`, textDiffLines(text, paint))
  if (before === undefined) return told(`${path} ${note}`)
  return told(`${path}${isWhole ? '' : ':'} ${before} → ${after}${note === undefined ? '' : ` (${note})`}`)
}

export type Paint = CliIo['paint']

const unpainted: Paint = (_style, text) => text

const MARKS = { same: ' ', removed: '-', added: '+' } as const
const STYLES = { removed: 'red', added: 'green' } as const

/** The lines that differ, with what is around them, as `diff -u` has them. */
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
    // Of no lines, the one before them is named.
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
  // What differs within the line stands out of it, where there are colours.
  const middle = within === '' ? '' : paint(style, paint('bold', within ?? ''))
  return `${paint(style, `${MARKS[op]}${before}`)}${middle}${after === '' ? '' : paint(style, after ?? '')}`
}
