import type { GroupView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { plural } from '../../parts/format-text.ts'

/** Maximum number of groups named. The rest are only counted. */
const NAMED_MAX = 10

export interface AffectedGroups {
  readonly groups: readonly GroupView[]
  /** A description for the confirmation dialog. */
  readonly text: string
}

/** Returns the groups that a change affects. Reports nothing until all groups have loaded. */
export function useAffectedGroups(isReached: (group: GroupView) => boolean): AffectedGroups {
  const { data, problem } = useAll<GroupView>('/groups')
  if (data === undefined || data.next !== null) {
    const text =
      problem === undefined
        ? 'Finding the affected groups…'
        : `Cannot list the affected groups: ${problem.message}`
    return { groups: [], text }
  }
  const groups = data.items.filter(isReached)
  if (groups.length === 0) return { groups, text: 'This change affects no group, so no rollout starts.' }
  // A node can be in several groups, so the counts have no meaningful sum.
  const named = groups
    .slice(0, NAMED_MAX)
    .map(({ name, policy, counts }) => `${name} (${plural(counts.nodes, 'node')}, policy ${policy})`)
  const others = groups.length - named.length
  const names = [...named, ...(others > 0 ? [plural(others, 'more group')] : [])].join(', ')
  return { groups, text: `A rollout starts in ${names}.` }
}

/** Returns a group's ConfigSets, including those of its overrides. */
export function layersOf({ sets, overrides = [] }: GroupView): readonly string[] {
  return [...sets, ...overrides.map(({ set }) => set)]
}
