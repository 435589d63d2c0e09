import { formatNames } from '../../lib/text/format-names.ts'
import type { SharedFinding } from './protection-views.ts'

/** Maximum groups that one line names. */
export const FINDING_GROUPS_MAX = 3

/** Returns a preview's warnings, and then one for each `fail`. */
export function previewWarnings({
  warnings = [],
  protection = [],
}: {
  readonly warnings?: readonly string[] | undefined
  readonly protection?: readonly SharedFinding[] | undefined
}): readonly string[] {
  const replaced = new Set(protection.flatMap(({ replaces = [] }) => replaces))
  return [
    ...warnings.filter(one => !replaced.has(one)),
    ...protection.map(({ code, groups: [first, ...others], text: what, fix }) => {
      const also =
        others.length === 0 ? '' : ` Also in ${formatNames(others, FINDING_GROUPS_MAX)}: see konor doctor.`
      return `group ${first} fails the check ${code}: ${what}.${also} Fix: ${fix}`
    }),
  ]
}
