import { tryParseJson } from '../../lib/text/try-parse-json.ts'
import { SYNTAX_DEPTH_MAX } from './manifest-bounds.ts'
import { hasEachKeyOnce, isExact, isTooDeep } from './read-json.ts'

/**
 * Returns the value of text that a user typed in the CLI or the inspector. It parses the text as JSON if possible. A
 * number must round-trip to the same text, because `1.10` may be a version, `1234e5` a commit and `0042` a PIN.
 */
export function inferValue(text: string): { readonly value: unknown } | { readonly problem: string } {
  const value = tryParseJson(text)
  if (value === undefined) return { value: text }
  if (typeof value === 'number') return { value: String(value) === text && isExact(value) ? value : text }
  if (isTooDeep(text))
    return { problem: `expected at most ${SYNTAX_DEPTH_MAX} levels of nested lists and maps` }
  return hasEachKeyOnce(text, value) ? { value } : { problem: 'duplicate key in one object' }
}
