import { useMemo } from 'preact/hooks'
import { isUnhealthyStatus, overallStatus } from '../../../core/contract/node-status.ts'
import type { NodeView } from '../../../core/contract/views.ts'
import { describeUnhealthyProcess } from '../../../core/kinds/group/revision-progress.ts'
import { useAll } from '../../app/list.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Age } from '../../parts/time.tsx'
import { namesText, nodeHref } from '../../parts/format-text.ts'
import { NodeStatus } from './node-statuses.tsx'
import { NodeMap } from './node-map.tsx'
import { NodeDetailsPanel } from './node-details-panel.tsx'
import { StepLink } from '../../parts/links.tsx'

/** Shows all nodes as a map, grouped by any label, and as a table with failing nodes first. */
export function NodesPage() {
  const nodes = useAll<NodeView>('/nodes')
  return (
    <>
      <Heading title="Nodes" aside={<StepLink href="/begin/machine">Add a node</StepLink>} />
      <Loaded of={nodes}>{({ items, next }) => <Fleet nodes={items} isAll={next === null} />}</Loaded>
      <NodeDetailsPanel />
    </>
  )
}

function Fleet({ nodes, isAll }: { readonly nodes: readonly NodeView[]; readonly isAll: boolean }) {
  const rows = useMemo(() => [...nodes.filter(node => !isHealthy(node)), ...nodes.filter(isHealthy)], [nodes])
  return (
    <LongTable
      caption="Nodes"
      empty="No nodes have joined yet."
      keyOf={({ name }) => name}
      searchTextOf={searchTextOf}
      statesOf={statesOf}
      isAll={isAll}
      rows={rows}
      whole={nodes.length > 0 && <NodeMap />}
      columns={[
        {
          title: 'Node',
          cell: ({ name }) => (
            <a class="unbroken" href={nodeHref(name)}>
              {name}
            </a>
          ),
        },
        { title: 'Status', cell: node => <NodeStatus of={node} /> },
        {
          title: 'Problem',
          cell: ({ processes }) => <span class="bad">{describeUnhealthyProcess(processes)}</span>,
        },
        { title: 'Groups', cell: ({ groups }) => namesText(groups.map(({ group }) => group)) },
        { title: 'Version', cell: versionText },
        { title: 'Since', cell: ({ since }) => <Age at={since} /> },
      ]}
    />
  )
}

function versionText({ version = '', versionSkew }: NodeView): string {
  return versionSkew === undefined ? version : `${version} (${versionSkew})`
}

function isHealthy(node: NodeView): boolean {
  const { liveness, lifecycle, groups, processes } = node
  return (
    !isUnhealthyStatus(overallStatus(node)) &&
    liveness === 'alive' &&
    lifecycle === 'operating' &&
    !groups.some(({ stale }) => stale) &&
    describeUnhealthyProcess(processes) === undefined
  )
}

function statesOf(node: NodeView): readonly string[] {
  const { liveness, lifecycle, groups } = node
  const states = [
    overallStatus(node),
    ...(liveness === 'alive' ? [] : [liveness]),
    ...(lifecycle === 'operating' ? [] : [lifecycle]),
    ...(groups.some(({ stale }) => stale) ? ['stale'] : []),
  ]
  return [...new Set(states)]
}

function searchTextOf(node: NodeView): string {
  const { name, liveness, lifecycle, groups, labels } = node
  const labelled = Object.entries(labels).map(([label, value]) => `${label}=${value}`)
  return [
    name,
    liveness,
    lifecycle,
    versionText(node),
    ...groups.map(({ group }) => group),
    ...labelled,
  ].join(' ')
}
