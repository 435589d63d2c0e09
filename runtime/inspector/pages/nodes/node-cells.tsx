import { toneOf } from '../../parts/status.tsx'
import type { NodeView } from '../../../control/views.ts'

export interface NodeCell {
  readonly name: string
  readonly is: string
  readonly detail?: string | undefined
}

const MANY = 500

/** A fleet at one glance: a cell for each node, those that are alike counted below. A table says the same in words. */
export function NodeCells({ nodes }: { readonly nodes: readonly NodeCell[] }) {
  const counts = new Map<string, number>()
  for (const { is } of nodes) counts.set(is, (counts.get(is) ?? 0) + 1)
  const summary = [...counts].map(([is, count]) => `${count} ${is}`).join(', ')
  return (
    <figure class={nodes.length > MANY ? 'cells many' : 'cells'}>
      <div aria-hidden="true">
        {nodes.map(({ name, is, detail }) => (
          <a
            key={name}
            href={`/nodes/${encodeURIComponent(name)}`}
            class={`cell ${toneOf(is)}`}
            tabIndex={-1}
            title={`${name}: ${is}${detail === undefined ? '' : `, ${detail}`}`}
          />
        ))}
      </div>
      <figcaption>{summary}</figcaption>
    </figure>
  )
}

const LASTING = new Set<NodeView['lifecycle']>(['operating', 'draining', 'left'])

/** Whether a node is likely another one soon: it joins, gets something, or nobody knows yet whether it lives. */
export function isOnItsWay({ lifecycle, liveness, groups }: NodeView): boolean {
  if (liveness === 'offline' || liveness === 'left') return false
  const isBehind = groups.some(({ staged, active, stale }) => stale || staged !== active)
  return !LASTING.has(lifecycle) || liveness === 'suspect' || isBehind
}
