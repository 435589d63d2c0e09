import { flagIn } from '../manifest/flags/flag.ts'
import { parseJsonTree } from './change-parts.ts'
import { diffText, type TextDiff } from './diff-text.ts'
import { isTree } from './member-changes.ts'
import type { DiffBounds, ValueChange, ValueDiff } from './value-diff.ts'
import { plainText } from './value-pair.ts'

/** A line diff of a map or list, with one member per line. */
export interface TreeLines {
  readonly text: TextDiff
  /** The full text of the new value. */
  readonly whole: string
  /** Paths of the changed members, without the key. */
  readonly members: readonly string[]
}

/** For a shorter value, the paths of its changes are enough. */
const SHORT_MAX = 60

/**
 * Shows the changes that `diffValues` found in the context of the surrounding members. Returns `undefined` if paths
 * are clearer. Does not redact secrets, so use it only for values that may be shown in full.
 */
export function treeLines(change: ValueChange, found: ValueDiff, bounds: DiffBounds): TreeLines | undefined {
  const { key, before, after } = change
  // A multi-line string inside a map would become one long line.
  const hasFile = found.parts.some(({ op, text }) => op === 'changed' && text !== undefined)
  if (hasFile || typeof before !== typeof after) return undefined
  // The fields and the split of a flag are clearer by name. Only rules need their context.
  const isFlag = [before, after].every(one => flagIn(one) !== undefined)
  if (isFlag && !found.parts.some(({ path }) => path.startsWith(`${key}.targeting`))) return undefined
  const [old, updated] = [before, after].map(one => (typeof one === 'string' ? parseJsonTree(one) : one))
  if (!isTree(old) || !isTree(updated)) return undefined
  if ([before, after].every(one => plainText(one).length <= SHORT_MAX)) return undefined
  const whole = linesText(updated)
  const text = diffText(linesText(old), whole, bounds)
  const members = found.parts.map(({ path }) => path.slice(key.length).replace(/^\./, ''))
  // JSON in a string can also differ in whitespace, which only the raw text shows.
  if (text.hunks.length === 0 || members.some(path => path === '' || path.startsWith(','))) return undefined
  return { text, whole, members: [...new Set(members)] }
}

/** Omits commas, so that appending an item does not change the previous line. */
function linesText(tree: unknown): string {
  return `${JSON.stringify(tree, null, 2).replaceAll(/,$/gm, '')}\n`
}
