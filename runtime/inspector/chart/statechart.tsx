import { useEffect, useState } from 'preact/hooks'
import ELK from 'elkjs/lib/elk-api.js'
import type { StateConfig } from '../../../actors/vocabulary/chart.ts'
import { type ChartDrawing, drawingOf, type DrawnText, type Placed } from '../../drawing/chart-drawing.ts'
import { activePaths, type GraphNode, graphOf } from '../../drawing/chart-graph.ts'
import { BASE } from '../data/base.ts'

interface StatechartProps {
  readonly chart: StateConfig
  /** The state that the actor is in; left out: none is lit. */
  readonly value?: unknown
}

/** A machine from its own definition, the states that it is in lit. */
export function Statechart({ chart, value }: StatechartProps) {
  const [drawn, setDrawn] = useState<ChartDrawing>()
  const [isWhole, setWhole] = useState(true)
  const key = JSON.stringify(chart)
  useEffect(() => {
    let isGone = false
    void layOut(chart).then(found => {
      if (!isGone) setDrawn(found)
    })
    return () => {
      isGone = true
    }
  }, [key])
  const active = new Set(value === undefined ? [] : activePaths(value))
  const label = active.size === 0 ? 'Statechart' : `Statechart; active: ${[...active].join(', ')}`
  if (drawn === undefined) return <p class="quiet">the chart is being laid out …</p>
  const { width, height, states, transitions } = drawn
  // As wide as the page lets it be, and no wider than it was drawn.
  const size = isWhole ? { width: '100%', style: { maxWidth: `${width}px` } } : { width, height }
  return (
    <div class="scrolling" tabIndex={0} role="group" aria-label="Statechart">
      <button type="button" onClick={() => setWhole(!isWhole)}>
        {isWhole ? 'Full size' : 'Fit the page'}
      </button>
      <svg class="statechart" {...size} viewBox={`0 0 ${width} ${height}`} role="img" aria-label={label}>
        <defs>
          <marker
            id="arrow"
            viewBox="0 0 8 8"
            refX="7"
            refY="4"
            markerWidth="7"
            markerHeight="7"
            orient="auto"
          >
            <path d="M0 0 8 4 0 8Z" />
          </marker>
        </defs>
        {states.map(({ id, title, borders, mark = '' }) => (
          <g key={id} class={`${active.has(id) ? 'state active' : 'state'} ${mark}`.trim()}>
            {borders.map(border => (
              <rect key={border.rx} {...border} />
            ))}
            <Text of={title} />
          </g>
        ))}
        {transitions.map(({ id, path, lines }) => (
          <g key={id} class="transition">
            <path d={path} marker-end="url(#arrow)" />
            {lines.map(line => (
              <Text key={line.text} of={line} />
            ))}
          </g>
        ))}
      </svg>
    </div>
  )
}

function Text({ of: { text, x, y } }: { readonly of: DrawnText }) {
  return (
    <text x={x} y={y}>
      {text}
    </text>
  )
}

const known = new Map<string, Promise<ChartDrawing>>()
let elk: { layout(graph: GraphNode): Promise<unknown> } | undefined

/** Places a chart, in a worker, once for each chart: what lights up later moves nothing. */
function layOut(chart: StateConfig): Promise<ChartDrawing> {
  const key = JSON.stringify(chart)
  const laid = known.get(key)
  if (laid !== undefined) return laid
  const drawn = placeInWorker(graphOf(chart)).then(drawingOf)
  known.set(key, drawn)
  return drawn
}

export function placeInWorker(graph: GraphNode): Promise<Placed> {
  elk ??= new ELK({ workerUrl: `${BASE}/assets/elk-worker.js` }) as unknown as NonNullable<typeof elk>
  return elk.layout(graph) as Promise<Placed>
}
