import { type Flag, flagIn, hasTargeting } from '../manifest/flags/flag.ts'
import { splitOf, splitText } from '../manifest/flags/split.ts'
import { type MemberChange, memberChanges } from './member-changes.ts'

/** Diffs two flags by their fields, with a split in percent. Returns nothing unless both values are flags. */
export function flagChanges(key: string, before: unknown, after: unknown): readonly MemberChange[] {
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
