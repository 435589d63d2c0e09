import type { GroupView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { plural } from '../../parts/format-text.ts'

/** Maximum number of groups named. The rest are only counted. */
const NAMED_MAX = 20

export interface Reach {
  readonly groups: readonly GroupView[]
  /** A description for the confirmation dialog. */
  readonly text: string
}

/** Returns the groups that a change affects. Reports nothing until all groups have loaded. */
export function useReach(isReached: (group: GroupView) => boolean): Reach {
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
  const nodes = groups.reduce((sum, { counts }) => sum + counts.nodes, 0)
  const named = groups.slice(0, NAMED_MAX).map(({ name, policy }) => `${name} (policy ${policy})`)
  const others = groups.length - named.length
  const names = [...named, ...(others > 0 ? [plural(others, 'more group')] : [])].join(', ')
  return { groups, text: `This change rolls out to ${plural(nodes, 'node')} in ${names}.` }
}
