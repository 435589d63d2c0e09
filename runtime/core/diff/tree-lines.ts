import { treeIn } from './change-parts.ts'
import { diffText, type TextDiff } from './diff-text.ts'
import { isTree } from './member-changes.ts'
import type { DiffBounds, ValueChange, ValueDiff } from './value-diff.ts'
import { plainText } from './value-pair.ts'

/** A map or a list before and after, each member on a line of its own. */
export interface TreeLines {
  readonly text: TextDiff
  /** All lines of the new one. */
  readonly whole: string
  /** The paths of the members that differ, without the key. */
  readonly members: readonly string[]
}

/** A shorter value is taken in at a glance: the paths of its changes say all. */
const SHORT_MAX = 60

/**
 * Shows the changes that `diffValues` has `found` among the members around them. Undefined where their paths tell it
 * better. It covers no secrets: it is for values that may be shown as a whole.
 */
export function treeLines(change: ValueChange, found: ValueDiff, bounds: DiffBounds): TreeLines | undefined {
  const { key, before, after } = change
  // A file inside of a map would be one long line here.
  const hasFile = found.parts.some(({ op, text }) => op === 'changed' && text !== undefined)
  if (hasFile || typeof before !== typeof after) return undefined
  const [old, young] = [before, after].map(one => (typeof one === 'string' ? treeIn(one) : one))
  if (!isTree(old) || !isTree(young)) return undefined
  if ([before, after].every(one => plainText(one).length <= SHORT_MAX)) return undefined
  const whole = linesText(young)
  const text = diffText(linesText(old), whole, bounds)
  const members = found.parts.map(({ path }) => path.slice(key.length).replace(/^\./, ''))
  // Of JSON in a text the blanks may differ, too, and only the text itself shows that.
  if (text.hunks.length === 0 || members.some(path => path === '' || path.startsWith(','))) return undefined
  return { text, whole, members: [...new Set(members)] }
}

/** Without commas, or an item at the end of a list would change the line before it. */
function linesText(tree: unknown): string {
  return `${JSON.stringify(tree, null, 2).replaceAll(/,$/gm, '')}\n`
}
