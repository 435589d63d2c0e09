import { useMemo } from 'preact/hooks'
import type { NodeView } from '../../../control/views.ts'
import { useAll } from '../../app/list.ts'
import { go, useRoute, withQuery } from '../../app/route.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { namesText } from '../../parts/words.ts'
import { isOnItsWay, NodeCells } from './node-cells.tsx'

/** The fleet as a map, by group, zone or any other label, and as a table, those in trouble first. */
export function NodesPage() {
  const nodes = useAll<NodeView>('/nodes', { isOpen: ({ items }) => items.some(isOnItsWay) })
  return (
    <>
      <Heading
        title="Nodes"
        aside={
          <a class="step-link" href="/begin/machine" data-now>
            Add a machine
          </a>
        }
      />
      <Loaded of={nodes}>{({ items, next }) => <Fleet nodes={items} isAll={next === null} />}</Loaded>
    </>
  )
}

function Fleet({ nodes, isAll }: { readonly nodes: readonly NodeView[]; readonly isAll: boolean }) {
  const rows = useMemo(() => [...nodes.filter(node => !isWell(node)), ...nodes.filter(isWell)], [nodes])
  return (
    <LongTable
      caption="Nodes"
      empty="No node has joined yet."
      keyOf={({ name }) => name}
      wordsOf={wordsOf}
      statesOf={statesOf}
      isAll={isAll}
      rows={rows}
      whole={nodes.length > 0 && <Maps nodes={nodes} />}
      columns={[
        { title: 'Node', cell: ({ name }) => <a href={`/nodes/${encodeURIComponent(name)}`}>{name}</a> },
        { title: 'Liveness', cell: ({ liveness }) => <Status is={liveness} /> },
        { title: 'Lifecycle', cell: ({ lifecycle }) => <Status is={lifecycle} /> },
        { title: 'Groups', cell: ({ groups }) => namesText(groups.map(({ group }) => group)) },
        { title: 'Version', cell: versionText },
        { title: 'Since', cell: ({ since }) => <Time at={since} /> },
      ]}
    />
  )
}

function versionText({ version = '', versionSkew }: NodeView): string {
  return versionSkew === undefined ? version : `${version} (${versionSkew})`
}

function isWell({ liveness, lifecycle }: NodeView): boolean {
  return liveness === 'alive' && lifecycle === 'operating'
}

function statesOf({ liveness, lifecycle, groups, processes }: NodeView): readonly string[] {
  return [
    liveness,
    ...(lifecycle === 'operating' || lifecycle === liveness ? [] : [lifecycle]),
    ...(groups.some(({ stale }) => stale) ? ['stale'] : []),
    ...(processes.some(({ state }) => state === 'refused') ? ['refused'] : []),
  ]
}

function wordsOf(node: NodeView): string {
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

function Maps({ nodes }: { readonly nodes: readonly NodeView[] }) {
  const route = useRoute()
  const by = route.query.get('by') ?? 'group'
  const labels = [...new Set(nodes.flatMap(({ labels: own }) => Object.keys(own)))].sort()
  const troubled = nodes.filter(node => !isWell(node)).length
  // The same picture is not drawn again.
  const maps = useMemo(
    () =>
      groupedBy(nodes, by).map(([title, members]) => (
        <section key={title}>
          <h2>{title}</h2>
          <NodeCells nodes={members.map(({ name, liveness }) => ({ name, is: liveness }))} />
        </section>
      )),
    [nodes, by],
  )
  return (
    <>
      <p class="fields">
        <label>
          Grouped by{' '}
          <select
            value={by}
            onChange={event => go(withQuery(route, { by: event.currentTarget.value }), { replace: true })}
          >
            {['group', ...labels].map(label => (
              <option key={label}>{label}</option>
            ))}
          </select>
        </label>
      </p>
      {maps}
      <h2>{troubled === 0 ? 'All alive and operating' : `${troubled} not alive and operating`}</h2>
    </>
  )
}

function groupedBy(
  nodes: readonly NodeView[],
  by: string,
): readonly (readonly [string, readonly NodeView[]])[] {
  const groups = new Map<string, NodeView[]>()
  for (const node of nodes) {
    const names = by === 'group' ? node.groups.map(({ group }) => group) : [node.labels[by] ?? `no ${by}`]
    for (const name of names.length === 0 ? ['in no group'] : names) {
      const members = groups.get(name) ?? []
      members.push(node)
      groups.set(name, members)
    }
  }
  return [...groups].sort(([a], [b]) => (a < b ? -1 : 1))
}
