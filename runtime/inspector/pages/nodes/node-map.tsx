import { useMemo, useState } from 'preact/hooks'
import type { NodeMapPart, NodeMapView } from '../../../core/contract/timeline-views.ts'
import { isUnhealthyStatus, type NodeRolloutStatus } from '../../../core/contract/node-status.ts'
import { useRoute } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { Loaded } from '../../parts/panel.tsx'
import { namesText, plural } from '../../parts/format-text.ts'
import { NodeButton, showNode } from './node-details-panel.tsx'
import { Counts, STATUS_STYLES, StatusMark, OUTLINES, NodeStatusTag, useWidth } from './node-statuses.tsx'
import { QuerySelect } from '../../parts/inputs.tsx'

/** Number of failing nodes that a part names by default, and of nodes that it lists when a count is selected. */
const NAMED_MAX = 3
const LISTED_MAX = 60

interface NodeMapProps {
  /** Omit it to show all nodes. */
  readonly group?: string
  readonly isRolling?: boolean
}

/**
 * Draws every node as a cell, grouped by a label or version. The counts and names below each part are the text
 * equivalent.
 */
export function NodeMap({ group, isRolling = false }: NodeMapProps) {
  const route = useRoute()
  const by = route.query.get('by')
  const query = new URLSearchParams({ ...(group && { group }), ...(by && { by }) }).toString()
  const map = useResource<NodeMapView>(query === '' ? '/node-map' : `/node-map?${query}`, {
    changesContinuously: ({ counts }) => isRolling || (counts.offered ?? 0) + (counts.stored ?? 0) > 0,
  })
  // Keep the previous map while the next one loads, so that the selector keeps its position and focus.
  const [shown, setShown] = useState<NodeMapView>()
  if (map.data !== undefined && map.data !== shown) setShown(map.data)
  return (
    <Loaded of={{ ...map, data: map.data ?? shown }}>
      {({ by: chosen, choices, counts, parts, revision, leftOut }) =>
        parts.length > 0 && (
          <div>
            <p class="fields">
              <QuerySelect label="Group by" name="by" value={by ?? chosen} choices={choices} />
              {revision !== undefined && <span class="quiet">Status of revision {revision}</span>}
              {parts.length > 1 && <Counts of={counts} />}
            </p>
            <div class="map-parts">
              {parts.map(part => (
                <Part
                  key={part.title}
                  part={part}
                  all={Object.values(counts).reduce((sum, n) => sum + n, 0)}
                />
              ))}
            </div>
            {leftOut !== undefined && <p class="quiet">{plural(leftOut, 'more node')} not shown.</p>}
          </div>
        )
      }
    </Loaded>
  )
}

function Part({
  part: { title, statuses, harmed },
  all,
}: {
  readonly part: NodeMapPart
  readonly all: number
}) {
  const [opened, setOpened] = useState<NodeRolloutStatus>()
  const cells = useMemo(
    () => statuses.flatMap(({ is, nodes }) => nodes.map(node => ({ node, is }))),
    [statuses],
  )
  const listed = cells.filter(({ is }) => (opened === undefined ? isUnhealthyStatus(is) : is === opened))
  const named = listed.slice(0, opened === undefined ? NAMED_MAX : LISTED_MAX)
  return (
    <div class="map-part" role="group" aria-label={title}>
      <p class="title">
        <strong>{title}</strong> <span class="quiet">{plural(cells.length, 'node')}</span>
      </p>
      <Cells cells={cells} sizePx={all <= 100 ? 24 : all <= 1_500 ? 13 : 7} />
      <p class="standings">
        {statuses.map(({ is, nodes }) => (
          <button
            key={is}
            type="button"
            class="bare"
            aria-expanded={opened === is}
            onClick={() => setOpened(opened === is ? undefined : is)}
          >
            <NodeStatusTag is={is} count={nodes.length} />
          </button>
        ))}
      </p>
      {harmed && <p class="bad">A change harms {namesText(harmed)}.</p>}
      {named.length > 0 && (
        <p class="named">
          {named.map(({ node, is }) => (
            <NodeButton key={node} node={node}>
              <StatusMark is={is} />
              {node}
              <span class="unseen">: {STATUS_STYLES[is].label}</span>
            </NodeButton>
          ))}
          {listed.length > named.length && (
            <span class="quiet">and {(listed.length - named.length).toLocaleString()} more</span>
          )}
        </p>
      )}
    </div>
  )
}

interface Cell {
  readonly node: string
  readonly is: NodeRolloutStatus
}

/**
 * Uses one path per color instead of one element per node, so that 10,000 nodes render at once in the theme's colors.
 */
function Cells({ cells, sizePx }: { readonly cells: readonly Cell[]; readonly sizePx: number }) {
  const [ref, width] = useWidth<HTMLDivElement>()
  const chosen = useRoute().query.get('node')
  const [pointed, setPointed] = useState<Cell>()
  const columns = Math.max(1, Math.floor(width / sizePx))
  const rows = width === 0 ? 0 : Math.ceil(cells.length / columns)
  const cornerOf = (at: number): string => `M${(at % columns) * 10} ${Math.floor(at / columns) * 10}`
  const paths = useMemo(() => {
    const outlines = new Map<string, string>()
    for (const [at, { is }] of (width === 0 ? [] : cells).entries()) {
      const { shape, colorClass: color } = STATUS_STYLES[is]
      outlines.set(color, `${outlines.get(color) ?? ''}${cornerOf(at)}${OUTLINES[shape]}`)
    }
    return [...outlines].map(([color, d]) => <path key={color} class={`paint-${color}`} d={d} />)
  }, [cells, columns, width === 0])
  const cellAt = ({ clientX, clientY }: MouseEvent): Cell | undefined => {
    const { left = 0, top = 0 } = ref.current?.getBoundingClientRect() ?? {}
    const column = Math.floor((clientX - left) / sizePx)
    return column < columns ? cells[Math.floor((clientY - top) / sizePx) * columns + column] : undefined
  }
  const ringed = [chosen, pointed?.node].map(name =>
    name ? cells.findIndex(({ node }) => node === name) : -1,
  )
  return (
    <div
      ref={ref}
      class="map-cells"
      aria-hidden="true"
      title={pointed && `${pointed.node}: ${STATUS_STYLES[pointed.is].label}`}
    >
      <svg
        width={columns * sizePx}
        height={rows * sizePx}
        viewBox={`0 0 ${columns * 10} ${rows * 10}`}
        onMouseMove={event => setPointed(cellAt(event))}
        onMouseLeave={() => setPointed(undefined)}
        onClick={event => {
          const cell = cellAt(event)
          if (cell !== undefined) showNode({ node: cell.node })
        }}
      >
        {paths}
        {ringed.map(at => at >= 0 && <path class="ring" d={`${cornerOf(at)}h10v10h-10z`} />)}
      </svg>
    </div>
  )
}
