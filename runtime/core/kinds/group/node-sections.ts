import { displayName } from '../../contract/display-name.ts'
import { isAwaited, NODE_ROLLOUT_STATUSES, nodeStatusOf, urgencyOf } from '../../contract/node-status.ts'
import { restartKeysOf } from '../../contract/process-view.ts'
import type { GroupNodeView, GroupView } from '../../contract/views.ts'
import { type DescribeSection, listSection, type SummaryTable } from '../describe-section.ts'
import { groupNodeColumns, processWarnings } from './columns.ts'
import { isUnhealthy } from './revision-progress.ts'

/** Maximum number of nodes that `describe group` lists without `-o wide`. */
const LISTED_NODES_MAX = 50

type StatusCount = { readonly status: string; readonly count: number }

export const nodesSection: DescribeSection = {
  ...listSection('Nodes', 'nodes', groupNodeColumns),
  summarize: (nodes, group) => summarizeNodes(nodes as readonly GroupNodeView[], group as GroupView),
}

function summarizeNodes(nodes: readonly GroupNodeView[], group: GroupView): SummaryTable[] | undefined {
  if (nodes.length <= LISTED_NODES_MAX) return undefined
  const revision = (group.candidate ?? group.committed)?.revision
  const statusOf = (node: GroupNodeView) => nodeStatusOf(node, revision)
  const counts = NODE_ROLLOUT_STATUSES.map(status => ({
    status,
    count: nodes.filter(node => statusOf(node) === status).length,
  }))
  // A wave in progress must not push a failed node off the list.
  const rankOf = (node: GroupNodeView): number => (hasFailed(node) ? 0 : urgencyOf(statusOf(node)))
  const listed = nodes
    .filter(node => hasFailed(node) || isAwaited(node, revision) || hasWarning(node))
    .sort((one, other) => rankOf(one) - rankOf(other))
  const cut = listed.length > LISTED_NODES_MAX ? ` (first ${LISTED_NODES_MAX} of ${listed.length})` : ''
  return [
    {
      title: `Nodes (-o wide lists all ${nodes.length})`,
      content: counts.filter(({ count }) => count > 0),
      columns: [
        { title: 'STATUS', cell: ({ status }: StatusCount) => displayName(status) },
        { title: 'NODES', cell: ({ count }: StatusCount) => count },
      ],
    },
    {
      title: `Nodes with problems or in progress${cut}`,
      content: listed.slice(0, LISTED_NODES_MAX),
      columns: groupNodeColumns,
    },
  ]
}

function hasFailed({ progress, fallback, processes }: GroupNodeView): boolean {
  return progress?.phase === 'rejected' || fallback !== undefined || processes.some(isUnhealthy)
}

function hasWarning({ liveness, absent, excused, stale, programs, processes }: GroupNodeView): boolean {
  if (absent || excused || stale || liveness !== 'alive' || programs === 'missing') return true
  return processWarnings(processes).length + restartKeysOf(processes).length > 0
}
