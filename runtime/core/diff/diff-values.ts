import { coverLine, isSecretName, looksSecret } from '../manifest/looks-secret.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { changeParts, isLongLine, treeIn } from './change-parts.ts'
import { extentText } from './diff-text.ts'
import { isTree, type MemberChange, memberChanges } from './member-changes.ts'
import type { DiffBounds, DiffPart, ValueChange, ValueDiff } from './value-diff.ts'
import { becameText } from './value-pair.ts'
import type { HunkLine } from './hunks-of.ts'

/** Says what differs between two values. Nothing of a sealed or hidden one is in the answer, nor what looks secret. */
export function diffValues(change: ValueChange, bounds: DiffBounds): ValueDiff {
  const { key, before, after, isHidden } = change
  const sealed = sealedPart(change)
  if (sealed !== undefined) return { parts: [sealed], unshown: 0 }
  const inJson = jsonChanges(key, before, after, bounds)
  const changes = inJson.length > 0 ? inJson : memberChanges(key, before, after)
  const isCovered = isHidden === undefined && [before, after].some(value => looksSecret(key, value))
  const parts = changes.slice(0, bounds.linesMax).flatMap(one => {
    const shown = changeParts(one, bounds)
    return isCovered ? coverSecrets(one, shown, first => hiddenPart(first, { ...one, key: one.path })) : shown
  })
  if (isHidden === true)
    return { parts: parts.slice(0, 1).map(first => hiddenPart(first, change)), unshown: 0 }
  const unshown = Math.max(0, changes.length - bounds.linesMax) + Math.max(0, parts.length - bounds.linesMax)
  return { parts: parts.slice(0, bounds.linesMax), unshown }
}

/** What is known of a change to, from, or of a sealed value; undefined of any other. */
function sealedPart({ key: path, before, after, resealed }: ValueChange): DiffPart | undefined {
  const note = (text: string): DiffPart => ({ path, op: 'changed', note: text })
  if (!isSealed(before) && !isSealed(after)) return undefined
  if (resealed !== undefined) return note(resealed ? 're-sealed, value unchanged' : 'changed (sealed value)')
  if (isSame(before, after)) return undefined
  if (before === undefined) return { path, op: 'added', after: 'a sealed value' }
  if (after === undefined) return { path, op: 'removed', before: 'a sealed value' }
  const became = becameText(before, after)
  return note(became === undefined ? 're-sealed' : `changed (${became})`)
}

function isSame(before: unknown, after: unknown): boolean {
  return isSealed(before) && isSealed(after) && before.$sealed === after.$sealed
}

/** A change without the values: of a text how many lines differ, and whether the type is another one. */
function hiddenPart({ path, op, text }: DiffPart, { key, before, after }: ValueChange): DiffPart {
  if (before === undefined || after === undefined) return { path: key, op }
  const became = becameText(before, after)
  const extent = text !== undefined && path === key ? `: ${extentText(text)}` : ''
  return { path: key, op: 'changed', note: `changed${became === undefined ? extent : ` (${became})`}` }
}

/** Of JSON that stands in one long line, what differs inside of it. */
function jsonChanges(
  key: string,
  before: unknown,
  after: unknown,
  bounds: DiffBounds,
): readonly MemberChange[] {
  if (!isLongLine(before, bounds) || !isLongLine(after, bounds)) return []
  const [old, young] = [treeIn(before), treeIn(after)]
  return isTree(old) && isTree(young) ? memberChanges(key, old, young) : []
}

/**
 * How a change is told where somebody may look over a shoulder, and the value that it is in looks like a secret
 * somewhere: without the secrets, with what stands beside them. `hide` tells it without any value.
 */
function coverSecrets(
  { path, before, after }: MemberChange,
  parts: readonly DiffPart[],
  hide: (first: DiffPart) => DiffPart,
): readonly DiffPart[] {
  const [first] = parts
  const sides = [before, after].filter(side => side !== undefined)
  if (first === undefined || !sides.some(side => looksSecret(path, side)))
    // The name of `{ name: DB_PASSWORD, value: … }` is another member.
    return first !== undefined && path.endsWith('.value') ? [hide(first)] : parts
  const isFile = sides.every(side => typeof side === 'string' && !side.includes('PRIVATE KEY'))
  if (first.text === undefined || !isFile || isSecretName(path)) return [hide(first)]
  const hunks = first.text.hunks.map(hunk => ({ ...hunk, lines: hunk.lines.map(covered) }))
  return [{ ...first, text: { ...first.text, hunks } }]
}

function covered(line: HunkLine): HunkLine {
  const text = coverLine(line.text)
  if (text === line.text) return line
  const { differs: _, ...rest } = line
  return { ...rest, text }
}
