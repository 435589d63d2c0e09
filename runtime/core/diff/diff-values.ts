import { type Flag, flagIn, hasTargeting } from '../manifest/flags/flag.ts'
import { splitOf, splitText } from '../manifest/flags/split.ts'
import { redactLine, isSecretName, isLikelySecret } from '../manifest/detect-secrets.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { changeParts, isLongLine, parseJsonTree } from './change-parts.ts'
import { summarizeDiff } from './diff-text.ts'
import { isTree, type MemberChange, memberChanges } from './member-changes.ts'
import type { DiffBounds, DiffPart, ValueChange, ValueDiff } from './value-diff.ts'
import { typeChangeText } from './value-pair.ts'
import type { HunkLine } from './hunks-of.ts'

/** Diffs two values. The result never contains a sealed value, a hidden value or a likely secret. */
export function diffValues(change: ValueChange, bounds: DiffBounds): ValueDiff {
  const { key, before, after, isHidden } = change
  const sealed = sealedPart(change)
  if (sealed !== undefined) return { parts: [sealed], unshown: 0 }
  const inner = [...jsonChanges(key, before, after, bounds), ...flagChanges(key, before, after)]
  const changes = inner.length > 0 ? inner : memberChanges(key, before, after)
  const needsRedaction = isHidden === undefined && [before, after].some(value => isLikelySecret(key, value))
  const parts = changes.slice(0, bounds.linesMax).flatMap(one => {
    const shown = changeParts(one, bounds)
    return needsRedaction
      ? redactSecrets(one, shown, first => hiddenPart(first, { ...one, key: one.path }))
      : shown
  })
  if (isHidden === true)
    return { parts: parts.slice(0, 1).map(first => hiddenPart(first, change)), unshown: 0 }
  const unshown = Math.max(0, changes.length - bounds.linesMax) + Math.max(0, parts.length - bounds.linesMax)
  return { parts: parts.slice(0, bounds.linesMax), unshown }
}

/** Describes a change that involves a sealed value. Returns `undefined` for any other change. */
function sealedPart({ key: path, before, after, resealed }: ValueChange): DiffPart | undefined {
  const note = (text: string): DiffPart => ({ path, op: 'changed', note: text })
  if (!isSealed(before) && !isSealed(after)) return undefined
  if (resealed !== undefined) return note(resealed ? 're-sealed, value unchanged' : 'changed (sealed value)')
  if (isSame(before, after)) return undefined
  if (before === undefined) return { path, op: 'added', after: 'a sealed value' }
  if (after === undefined) return { path, op: 'removed', before: 'a sealed value' }
  const typeChange = typeChangeText(before, after)
  return note(typeChange === undefined ? 'changed or re-sealed (sealed value)' : `changed (${typeChange})`)
}

function isSame(before: unknown, after: unknown): boolean {
  return isSealed(before) && isSealed(after) && before.$sealed === after.$sealed
}

/** Describes a change without its values: only the number of changed lines, or a change of type. */
function hiddenPart({ path, op, text }: DiffPart, { key, before, after }: ValueChange): DiffPart {
  if (before === undefined || after === undefined) return { path: key, op }
  const typeChange = typeChangeText(before, after)
  const extent = text !== undefined && path === key ? `: ${summarizeDiff(text)}` : ''
  return {
    path: key,
    op: 'changed',
    note: `changed${typeChange === undefined ? extent : ` (${typeChange})`}`,
  }
}

/** Diffs the members of JSON that is stored as one long line. */
function jsonChanges(
  key: string,
  before: unknown,
  after: unknown,
  bounds: DiffBounds,
): readonly MemberChange[] {
  if (!isLongLine(before, bounds) || !isLongLine(after, bounds)) return []
  const [old, updated] = [parseJsonTree(before), parseJsonTree(after)]
  return isTree(old) && isTree(updated) ? memberChanges(key, old, updated) : []
}

/** Diffs two flags by their fields, with a split in percent. Returns nothing unless both values are flags. */
function flagChanges(key: string, before: unknown, after: unknown): readonly MemberChange[] {
  const [old, updated] = [flagIn(before), flagIn(after)]
  if (old === undefined || updated === undefined) return []
  const [oldSplit, newSplit] = [withSplitText(old), withSplitText(updated)]
  // Different weights can give the same percentages, and a diff must not hide that change.
  return oldSplit === undefined || newSplit === undefined || oldSplit['split'] === newSplit['split']
    ? memberChanges(key, old, updated)
    : memberChanges(key, oldSplit, newSplit)
}

function withSplitText(flag: Flag): Readonly<Record<string, unknown>> | undefined {
  const { targeting: _, ...fields } = flag
  if (!hasTargeting(flag)) return fields
  const split = splitOf(flag)
  return split && { ...fields, split: splitText(split), ...('by' in split && { splitBy: split.by }) }
}

/**
 * Redacts likely secrets from a change for on-screen display, and retains the surrounding text. `hide` describes the
 * change without any value.
 */
function redactSecrets(
  { path, before, after }: MemberChange,
  parts: readonly DiffPart[],
  hide: (first: DiffPart) => DiffPart,
): readonly DiffPart[] {
  const [first] = parts
  const sides = [before, after].filter(side => side !== undefined)
  if (first === undefined || !sides.some(side => isLikelySecret(path, side)))
    // In `{ name: DB_PASSWORD, value: … }`, the secret's name is in a sibling member.
    return first !== undefined && path.endsWith('.value') ? [hide(first)] : parts
  const isFile = sides.every(side => typeof side === 'string' && !side.includes('PRIVATE KEY'))
  if (first.text === undefined || !isFile || isSecretName(path)) return [hide(first)]
  const hunks = first.text.hunks.map(hunk => ({ ...hunk, lines: hunk.lines.map(redactHunkLine) }))
  return [{ ...first, text: { ...first.text, hunks } }]
}

function redactHunkLine(line: HunkLine): HunkLine {
  const text = redactLine(line.text)
  if (text === line.text) return line
  const { differs: _, ...rest } = line
  return { ...rest, text }
}
