import { nodeAddress, subscriptionAddress } from '../../../../actors/domain/addresses.ts'
import type { NodeContext } from '../../../../actors/node/statechart.ts'
import type { NodeMapPart, NodeMapQuery, NodeMapView } from '../../../core/contract/timeline-views.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { type ActorRecord, contextAt, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isUnhealthyStatus, type NodeRolloutStatus, urgencyOf } from '../../../core/contract/node-status.ts'
import { groupRecord, revisionOf } from './group-reads.ts'
import { livenessOf } from './lookup.ts'
import { nodeStatuses } from './node-statuses.ts'

/** Maximum node names per map. */
const NAMES_MAX = 50_000
/**
 * Maximum parts per map, where the last part collects all remaining values, and maximum labels offered for grouping.
 */
const MAP_PARTS_MAX = 48
const CHOICES_MAX = 100

/** Up to this many nodes are not grouped by zone by default. */
const FEW_NODES = 12

/** One node in one group, or in none. */
interface NodeCell {
  readonly node: NodeContext
  readonly group: string | undefined
  readonly is: NodeRolloutStatus
}

/** Implements `StateReads.nodeMap`. Scans the nodes once and returns little more than their names. */
export function nodeMap(
  positioned: PositionedState,
  { group, by: requested }: NodeMapQuery,
  keep: (address: string) => boolean = () => true,
): NodeMapView {
  const { view } = positioned
  const groups =
    group === undefined
      ? view.list('group').filter(one => !isDone(one) && keep(one.address))
      : [groupRecord(positioned, group)]
  const inGroups = groups.flatMap(record => cellsOfGroup(view, record))
  const worst = new Map<string, NodeCell>()
  for (const one of inGroups) {
    const before = worst.get(one.node.name) ?? one
    worst.set(one.node.name, urgencyOf(one.is) < urgencyOf(before.is) ? one : before)
  }
  const ungrouped = (group === undefined ? view.list('node') : [])
    .filter(record => !isDone(record) && !worst.has(contextOf(record).name) && keep(record.address))
    .map(record => ({ node: contextOf(record), group: undefined, is: livenessOf(record) }))
  const nodes: readonly NodeCell[] = [...worst.values(), ...ungrouped]
  const labels = new Set(nodes.flatMap(({ node }) => Object.keys(node.labels)))
  const by =
    requested ??
    (labels.has('zone') && nodes.length > FEW_NODES ? 'zone' : group === undefined ? 'group' : 'nothing')
  const titleOf = ({ node, group: own }: NodeCell): string => {
    if (by === 'group') return own ?? 'no group'
    // A node label takes precedence over a built-in grouping of the same name.
    if (labels.has(by)) return Object.hasOwn(node.labels, by) ? (node.labels[by] ?? '') : `no ${by}`
    if (by === 'version') return node.version === '' ? 'unknown version' : node.version
    if (by !== 'revision' || group === undefined) return by === 'nothing' ? 'all nodes' : `no ${by}`
    const active = contextAt(view, subscriptionAddress(group, node.name))?.active ?? null
    return active === null ? 'no revision' : `revision ${active}`
  }
  const cells = (by === 'group' ? [...inGroups, ...ungrouped] : nodes).toSorted(
    (a, b) => urgencyOf(a.is) - urgencyOf(b.is),
  )
  const counts: Partial<Record<NodeRolloutStatus, number>> = {}
  for (const { is } of nodes) counts[is] = (counts[is] ?? 0) + 1
  const revision = group === undefined ? undefined : revisionOf(groupRecord(positioned, group))
  const own = [group === undefined ? 'group' : 'revision', 'version']
  return {
    by,
    choices: [...new Set([...own, ...[...labels].sort().slice(0, CHOICES_MAX), by, 'nothing'])],
    ...(revision === undefined ? {} : { revision }),
    counts,
    parts: splitIntoParts(cells.slice(0, NAMES_MAX), titleOf),
    ...(cells.length > NAMES_MAX ? { leftOut: cells.length - NAMES_MAX } : {}),
  }
}

function cellsOfGroup(view: StateView, record: ActorRecord<'group'>): readonly NodeCell[] {
  const group = contextOf(record).name
  const statusOf = nodeStatuses(view)
  return view.listBelow(`sub/${group}/`).flatMap(sub => {
    const node = contextAt(view, nodeAddress(contextOf(sub).node))
    return isDone(sub) || node === undefined ? [] : { node, group, is: statusOf(sub) }
  })
}

const BY_NAME = new Intl.Collator('en', { numeric: true })

/** Cells are sorted by urgency, so values with troubled nodes get their own parts first. */
function splitIntoParts(
  cells: readonly NodeCell[],
  titleOf: (cell: NodeCell) => string,
): readonly NodeMapPart[] {
  const byTitle = [...Map.groupBy(cells, titleOf)]
  const named = byTitle
    .slice(0, MAP_PARTS_MAX - 1)
    .map(([title, own]) => partOf(title, own))
    .sort((a, b) => rankOf(a) - rankOf(b) || BY_NAME.compare(a.title, b.title))
  const otherTitles = new Set(byTitle.slice(MAP_PARTS_MAX - 1).map(([title]) => title))
  if (otherTitles.size === 0) return named
  const others = cells.filter(cell => otherTitles.has(titleOf(cell)))
  return [...named, partOf('all others', others)]
}

function partOf(title: string, cells: readonly NodeCell[]): NodeMapPart {
  const namesOf = (some: readonly NodeCell[]): string[] => some.map(({ node }) => node.name)
  const harmed = namesOf(cells.filter(({ is }) => is === 'harmed'))
  return {
    title,
    statuses: [...Map.groupBy(cells, ({ is }) => is)].map(([is, own]) => ({ is, nodes: namesOf(own) })),
    ...(harmed.length > 0 && { harmed }),
  }
}

/** Parts with problems come first. All others share one rank, so that they keep their places during a rollout. */
function rankOf({ statuses }: NodeMapPart): number {
  const problems = statuses.map(({ is }) => is).filter(isUnhealthyStatus)
  return Math.min(Number.MAX_SAFE_INTEGER, ...problems.map(urgencyOf))
}
