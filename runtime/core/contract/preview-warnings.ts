import { formatNames } from '../../lib/text/format-names.ts'
import type { SharedFinding } from './protection-views.ts'

/** Maximum groups that one line names. */
export const FINDING_GROUPS_MAX = 3

interface Warned {
  readonly warnings?: readonly string[] | undefined
  readonly protection?: readonly SharedFinding[] | undefined
}

/** Returns the warnings of a preview that none of its findings states too. */
export function unreplacedWarnings({ warnings = [], protection = [] }: Warned): readonly string[] {
  const replaced = new Set(protection.flatMap(({ replaces = [] }) => replaces))
  return warnings.filter(one => !replaced.has(one))
}

/** Returns a preview's warnings, and then one for each `fail`. */
export function previewWarnings(preview: Warned): readonly string[] {
  const { protection = [] } = preview
  return [
    ...unreplacedWarnings(preview),
    ...protection.map(({ code, groups: [first, ...others], text: what, fix }) => {
      const also =
        others.length === 0 ? '' : ` Also in ${formatNames(others, FINDING_GROUPS_MAX)}: see konor doctor.`
      return `group ${first} fails the check ${code}: ${what}.${also} Fix: ${fix}`
    }),
  ]
}
