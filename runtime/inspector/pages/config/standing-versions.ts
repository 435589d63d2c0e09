import type { GroupView, RunningView } from '../../../control/views.ts'
import type { SetPage } from './set-page.ts'

/**
 * The versions of a path that its groups run, or that are on their way to them, the newest first. A change starts from
 * there: what is declared may hold values that a group went back from. With more than one somebody has to say which.
 */
export function standingVersions(
  { path, version }: Pick<SetPage, 'path' | 'version'>,
  groups: readonly GroupView[],
): readonly RunningView[] {
  const found = new Map<number, string[]>()
  for (const { name, committed, candidate, held } of groups) {
    const pin = committed?.pins[path]
    if (pin === undefined) continue
    const isComing =
      candidate?.pins[path]?.version === version ||
      held.some(one => one.path === path && one.job !== undefined)
    const standing = isComing ? version : pin.version
    found.set(standing, [...(found.get(standing) ?? []), name])
  }
  return [...found]
    .map(([one, names]) => ({ version: one, groups: names }))
    .sort((a, b) => b.version - a.version)
}
