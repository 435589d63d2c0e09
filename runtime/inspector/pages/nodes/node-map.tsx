import { useMemo, useState } from 'preact/hooks'
import type { NodeMapPart, NodeMapView } from '../../../core/contract/course-views.ts'
import { isTrouble, type Standing } from '../../../core/contract/standing.ts'
import { go, useRoute, withQuery } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { Loaded } from '../../parts/panel.tsx'
import { plural } from '../../parts/words.ts'
import { NodeButton, showNode } from './node-why.tsx'
import { Counts, LOOKS, Mark, OUTLINES, StandingTag, useWidth } from './standings.tsx'

/** Nodes in trouble that a part names unasked, and nodes that it lists when a count is pressed. */
const NAMED_MAX = 3
const LISTED_MAX = 60

interface NodeMapProps {
  /** Left out: the whole fleet. */
  readonly group?: string
  readonly isRolling?: boolean
}

/** Every node as a cell, parted by a label or a version. The counts and names below each part say the same in words. */
export function NodeMap({ group, isRolling = false }: NodeMapProps) {
  const route = useRoute()
  const by = route.query.get('by')
  const asked = new URLSearchParams({ ...(group && { group }), ...(by && { by }) }).toString()
  const map = useResource<NodeMapView>(asked === '' ? '/node-map' : `/node-map?${asked}`, {
    isMoving: ({ counts }) => isRolling || (counts.offered ?? 0) + (counts.stored ?? 0) > 0,
    // A program that ends, or comes back, is no event.
    isOpen: () => true,
  })
  // The choice keeps its place, and the focus, while the map by another label is on its way.
  const [shown, setShown] = useState<NodeMapView>()
  if (map.data !== undefined && map.data !== shown) setShown(map.data)
  return (
    <Loaded of={{ ...map, data: map.data ?? shown }}>
      {({ by: chosen, choices, counts, parts, revision, leftOut }) =>
        parts.length > 0 && (
          <div class="node-map">
            <p class="fields">
              <label>
                Group by{' '}
                <select
                  value={by ?? chosen}
                  onChange={event =>
                    go(withQuery(route, { by: event.currentTarget.value }), { replace: true })
                  }
                >
                  {choices.map(choice => (
                    <option key={choice}>{choice}</option>
                  ))}
                </select>
              </label>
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

function Part({ part: { title, standings }, all }: { readonly part: NodeMapPart; readonly all: number }) {
  const [opened, setOpened] = useState<Standing>()
  const cells = useMemo(
    () => standings.flatMap(({ is, nodes }) => nodes.map(node => ({ node, is }))),
    [standings],
  )
  const listed = cells.filter(({ is }) => (opened === undefined ? isTrouble(is) : is === opened))
  const named = listed.slice(0, opened === undefined ? NAMED_MAX : LISTED_MAX)
  return (
    <div class="map-part" role="group" aria-label={title}>
      <p class="title">
        <strong>{title}</strong> <span class="quiet">{plural(cells.length, 'node')}</span>
      </p>
      <Cells cells={cells} sizePx={all <= 100 ? 24 : all <= 1_500 ? 13 : 7} />
      <p class="standings">
        {standings.map(({ is, nodes }) => (
          <button
            key={is}
            type="button"
            class="bare"
            aria-expanded={opened === is}
            onClick={() => setOpened(opened === is ? undefined : is)}
          >
            <StandingTag is={is} count={nodes.length} />
          </button>
        ))}
      </p>
      {named.length > 0 && (
        <p class="named">
          {named.map(({ node, is }) => (
            <NodeButton key={node} node={node}>
              <Mark is={is} />
              {node}
              <span class="unseen">: {LOOKS[is].words}</span>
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
  readonly is: Standing
}

/** One path for each standing, and no element for each node: 10,000 are drawn at once, in the colours of the theme. */
function Cells({ cells, sizePx }: { readonly cells: readonly Cell[]; readonly sizePx: number }) {
  const [ref, width] = useWidth<HTMLDivElement>()
  const chosen = useRoute().query.get('node')
  const [pointed, setPointed] = useState<Cell>()
  const columns = Math.max(1, Math.floor(width / sizePx))
  const rows = width === 0 ? 0 : Math.ceil(cells.length / columns)
  const cornerOf = (at: number): string => `M${(at % columns) * 10} ${Math.floor(at / columns) * 10}`
  const paths = useMemo(() => {
    const outlines = new Map<Standing, string>()
    for (const [at, { is }] of (width === 0 ? [] : cells).entries())
      outlines.set(is, `${outlines.get(is) ?? ''}${cornerOf(at)}${OUTLINES[LOOKS[is].form]}`)
    return [...outlines].map(([is, d]) => <path key={is} class={`paint-${LOOKS[is].paint}`} d={d} />)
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
      title={pointed && `${pointed.node}: ${LOOKS[pointed.is].words}`}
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
