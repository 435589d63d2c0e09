import type { ComponentChildren } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import ELK from 'elkjs/lib/elk-api.js'
import type { StateConfig } from '../../../actors/vocabulary/chart.ts'
import { type ChartDrawing, drawingOf, type Placed } from '../../core/drawing/chart-drawing.ts'
import { ANY_STATE, type GraphNode, graphOf } from '../../core/drawing/chart-graph.ts'
import { type Options, switchedOff, waysOf } from '../../core/drawing/chart-ways.ts'
import { BASE } from '../data/base.ts'
import { plural } from '../parts/words.ts'
import { ChartPicture } from './chart-picture.tsx'
import { StateCard } from './state-card.tsx'
import './chart.css'

interface StatechartProps {
  readonly chart: StateConfig
  /** Those of a policy. */
  readonly options?: Options
  /** Paths of the states that are lit. */
  readonly lit?: readonly string[] | undefined
  /** Those that were lit a step ago: the way from there is lit, too. */
  readonly litBefore?: readonly string[] | undefined
  /** Somebody steps through a story: the lit state is kept in view. */
  readonly follows?: boolean
  /** What stands beside the drawing. */
  readonly children?: ComponentChildren
}

/** A machine from its own definition, always at full size. A state that is pointed at or focused shows its ways out. */
export function Statechart({
  chart,
  options,
  lit = [],
  litBefore = [],
  follows = false,
  children,
}: StatechartProps) {
  const key = JSON.stringify([chart, options])
  const [isWhole, setWhole] = useState(false)
  const off = useMemo(() => (options === undefined ? [] : switchedOff(chart, options)), [key])
  // A rollout that began with other options may be in such a state.
  const without = isWhole || lit.some(one => off.includes(one)) ? [] : off
  const graph = useMemo(() => graphOf(chart, { options, without }), [key, without.length])
  const ways = useMemo(() => waysOf(chart, options), [key]).filter(({ to }) => !without.includes(to))
  const drawn = usePlaced(graph)
  const [pointed, setPointed] = useState<string>()
  const [chosen, setChosen] = useState<string>()
  const shown = pointed ?? chosen
  const path = shown === ANY_STATE ? '' : shown
  const out = ways.filter(({ from }) => from === path)
  const frame = useRef<HTMLDivElement>(null)
  const followed = follows ? lit.at(-1) : undefined
  useEffect(() => keepInView(frame.current), [drawn, followed])
  return (
    <div class="chart-desk">
      <div class="chart-side">{children}</div>
      <div class="chart-stage">
        {off.length > 0 && (
          <label class="chart-switch">
            <input type="checkbox" checked={isWhole} onChange={() => setWhole(!isWhole)} /> Also show{' '}
            {plural(off.length, 'state')} that these options disable
          </label>
        )}
        <div class="chart-frame" ref={frame}>
          {drawn === undefined && <p class="quiet">Drawing the statechart…</p>}
          {drawn === 'failed' && <p role="alert">The statechart could not be drawn.</p>}
          {typeof drawn === 'object' && (
            <ChartPicture
              drawing={drawn}
              lit={lit}
              taken={ways.filter(
                ({ from, to }) =>
                  from !== to && litBefore.includes(from) && lit.includes(to) && !litBefore.includes(to),
              )}
              shown={shown}
              out={out}
              onPoint={setPointed}
              onChoose={setChosen}
            />
          )}
        </div>
        <StateCard chart={chart} path={path} out={out} options={options} />
      </div>
    </div>
  )
}

/** Scrolls the frame, never the page, when the lit state is out of sight; without one, when the usual way is. */
export function keepInView(frame: HTMLElement | null): void {
  const state = frame?.querySelector('.lit.state') ?? frame?.querySelector('.usual.state')
  if (!frame || !state) return
  const [outer, inner] = [frame.getBoundingClientRect(), state.getBoundingClientRect()]
  const isBeside = inner.left < outer.left || inner.right > outer.right
  const isBeyond = inner.top < outer.top || inner.bottom > outer.bottom
  frame.scrollBy({
    left: isBeside ? inner.x + inner.width / 2 - (outer.x + outer.width / 2) : 0,
    top: isBeyond ? inner.y + inner.height / 2 - (outer.y + outer.height / 2) : 0,
  })
}

/** Places a graph in a worker. The drawing before stays until the next is there, so typing does not flicker. */
export function usePlaced(graph: GraphNode): ChartDrawing | 'failed' | undefined {
  const [drawn, setDrawn] = useState<ChartDrawing | 'failed'>()
  useEffect(() => {
    let isGone = false
    void placeInWorker(graph)
      .then(drawingOf)
      .catch(() => 'failed' as const)
      .then(found => isGone || setDrawn(found))
    return () => {
      isGone = true
    }
  }, [graph])
  return drawn
}

let elk: { layout(graph: GraphNode): Promise<unknown> } | undefined

export function placeInWorker(graph: GraphNode): Promise<Placed> {
  elk ??= new ELK({ workerUrl: `${BASE}/assets/elk-worker.js` }) as unknown as NonNullable<typeof elk>
  return elk.layout(graph) as Promise<Placed>
}
