import { useMemo } from 'preact/hooks'
import type { NodeView } from '../../../core/contract/views.ts'
import { describeUnhealthyProcess } from '../../../core/kinds/group/revision-progress.ts'
import { useAll } from '../../app/list.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Status } from '../../parts/status.tsx'
import { Age } from '../../parts/time.tsx'
import { namesText, nodeHref } from '../../parts/format-text.ts'
import { isInTransition } from './in-transition.ts'
import { NodeMap } from './node-map.tsx'
import { NodeDetailsPanel } from './node-details-panel.tsx'
import { StepLink } from '../../parts/links.tsx'

/** Shows all nodes as a map, grouped by any label, and as a table with failing nodes first. */
export function NodesPage() {
  const nodes = useAll<NodeView>('/nodes', { isOpen: ({ items }) => items.some(isInTransition) })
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
        { title: 'Liveness', cell: ({ liveness }) => <Status is={liveness} /> },
        { title: 'Lifecycle', cell: ({ lifecycle }) => <Status is={lifecycle} /> },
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

function isHealthy({ liveness, lifecycle, groups, processes }: NodeView): boolean {
  return (
    liveness === 'alive' &&
    lifecycle === 'operating' &&
    !groups.some(({ stale }) => stale) &&
    describeUnhealthyProcess(processes) === undefined
  )
}

function statesOf({ liveness, lifecycle, groups, processes }: NodeView): readonly string[] {
  return [
    liveness,
    ...(lifecycle === 'operating' || lifecycle === liveness ? [] : [lifecycle]),
    ...(groups.some(({ stale }) => stale) ? ['stale'] : []),
    ...(processes.some(({ state }) => state === 'refused') ? ['refused'] : []),
  ]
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
