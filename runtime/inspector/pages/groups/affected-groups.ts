import type { GroupView } from '../../../core/contract/views.ts'
import { upstreamOf } from '../../../core/kinds/group/order.ts'
import { useAll } from '../../app/list.ts'
import { namesText, plural } from '../../parts/format-text.ts'

/** Maximum number of groups named. The rest are only counted. */
const NAMED_MAX = 10

export interface AffectedGroups {
  readonly groups: readonly GroupView[]
  readonly isLoaded: boolean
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
    return { groups: [], isLoaded: false, text }
  }
  const groups = data.items.filter(isReached)
  if (groups.length === 0)
    return { groups, isLoaded: true, text: 'This change affects no group, so no rollout starts.' }
  const afterOf = new Map(data.items.map(({ name, after }) => [name, after?.groups ?? []]))
  const affected = new Set(groups.map(({ name }) => name))
  // A group has more upstream groups than each of them has, so this is the order of the plan.
  const ordered = groups
    .map(group => ({
      group,
      upstream: upstreamOf(group.name, name => afterOf.get(name) ?? []).filter(name => affected.has(name)),
    }))
    .toSorted((a, b) => a.upstream.length - b.upstream.length)
  const named = ordered.slice(0, NAMED_MAX)
  const first = named.filter(({ upstream }) => upstream.length === 0).map(({ group }) => groupText(group))
  const waits = named
    .filter(({ upstream }) => upstream.length > 0)
    .map(({ group, upstream }) => {
      const soak = group.after?.soak === undefined ? '' : `, and then for a soak of ${group.after.soak}`
      return `${groupText(group)} waits for ${namesText(upstream)}${soak}.`
    })
  const others = groups.length - named.length
  const rest = others > 0 ? [`The change also affects ${plural(others, 'more group')}.`] : []
  return {
    groups,
    isLoaded: true,
    text: [`A rollout starts in ${first.join(', ')}.`, ...waits, ...rest].join(' '),
  }
}

/** A node can be in several groups, so the counts have no meaningful sum. */
function groupText({ name, policy, counts }: GroupView): string {
  return `${name} (${plural(counts.nodes, 'node')}, policy ${policy})`
}

/** Returns a group's ConfigSets, including those of its overrides. */
export function layersOf({ sets, overrides = [] }: GroupView): readonly string[] {
  return [...sets, ...overrides.map(({ set }) => set)]
}
