import ELK from 'elkjs/lib/elk-api.js'
import './statechart.css'
import type { ComponentChildren } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { StateConfig } from '../../../actors/domain/statechart.ts'
import {
  type StatechartDrawing,
  toStatechartDrawing,
  type PlacedNode,
} from '../../core/drawing/statechart-drawing.ts'
import { ANY_STATE, type GraphNode, buildLayoutGraph } from '../../core/drawing/statechart-graph.ts'
import { type Options, disabledStates, arcsOf, type Arc } from '../../core/drawing/statechart-arcs.ts'
import { BASE } from '../data/base.ts'
import { plural } from '../parts/format-text.ts'
import { StatechartPicture } from './statechart-picture.tsx'
import { refText, stateAt } from '../../../actors/domain/statechart-parts.ts'

interface StatechartProps {
  readonly chart: StateConfig
  /** The policy's options. */
  readonly options?: Options
  /** Paths of the active states. */
  readonly highlighted?: readonly string[] | undefined
  /** The states that were active one step ago. Transitions from them are also highlighted. */
  readonly highlightedBefore?: readonly string[] | undefined
  /** Keeps the active state in view while the user steps through a trace. */
  readonly follows?: boolean
  /** Content shown next to the drawing. */
  readonly children?: ComponentChildren
}

interface StateCardProps {
  readonly chart: StateConfig
  /** Empty for the root. Undefined if no state is hovered or focused. */
  readonly path: string | undefined
  readonly out: readonly Arc[]
  readonly options: Options | undefined
}

/**
 * Draws a statechart from its definition, always at full size. A hovered or focused state shows its outgoing
 * transitions.
 */
export function Statechart({
  chart,
  options,
  highlighted = [],
  highlightedBefore = [],
  follows = false,
  children,
}: StatechartProps) {
  const key = JSON.stringify([chart, options])
  const [isWhole, setWhole] = useState(false)
  const off = useMemo(() => (options === undefined ? [] : disabledStates(chart, options)), [key])
  // A rollout that started with other options may be in a disabled state.
  const without = isWhole || highlighted.some(one => off.includes(one)) ? [] : off
  const graph = useMemo(() => buildLayoutGraph(chart, { options, without }), [key, without.length])
  const transitions = useMemo(() => arcsOf(chart, options), [key]).filter(({ to }) => !without.includes(to))
  const drawn = useLayout(graph)
  const [pointed, setPointed] = useState<string>()
  const [chosen, setChosen] = useState<string>()
  const shown = pointed ?? chosen
  const path = shown === ANY_STATE ? '' : shown
  const out = transitions.filter(({ from }) => from === path)
  const frame = useRef<HTMLDivElement>(null)
  const followed = follows ? highlighted.at(-1) : undefined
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
            <StatechartPicture
              drawing={drawn}
              highlighted={highlighted}
              taken={transitions.filter(
                ({ from, to }) =>
                  from !== to &&
                  highlightedBefore.includes(from) &&
                  highlighted.includes(to) &&
                  !highlightedBefore.includes(to),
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

/** Scrolls the frame, never the page, to show the active state, or else the normal path. */
export function keepInView(frame: HTMLElement | null): void {
  const state = frame?.querySelector('.lit.state') ?? frame?.querySelector('.usual.state')
  if (!frame || !state) return
  const [outer, inner] = [frame.getBoundingClientRect(), state.getBoundingClientRect()]
  const isBeside = inner.left < outer.left || inner.right > outer.right
  const isBeyond = inner.top < outer.top || inner.bottom > outer.bottom
  frame.scrollBy({
    // The normal path is on the left, so show as much of that side as possible.
    left: isBeside ? Math.min(inner.right + 24 - outer.right, inner.left - outer.left) : 0,
    top: isBeyond ? inner.y + inner.height / 2 - (outer.y + outer.height / 2) : 0,
  })
}

/** Lays out a graph in a worker. The previous drawing stays until the next is ready, to avoid flicker during typing. */
export function useLayout(graph: GraphNode): StatechartDrawing | 'failed' | undefined {
  const [drawn, setDrawn] = useState<StatechartDrawing | 'failed'>()
  useEffect(() => {
    let isGone = false
    void layOutInWorker(graph)
      .then(toStatechartDrawing)
      .catch(() => 'failed' as const)
      .then(found => isGone || setDrawn(found))
    return () => {
      isGone = true
    }
  }, [graph])
  return drawn
}

let elk: { layout(graph: GraphNode): Promise<unknown> } | undefined

export function layOutInWorker(graph: GraphNode): Promise<PlacedNode> {
  elk ??= new ELK({ workerUrl: `${BASE}/assets/elk-worker.js` }) as unknown as NonNullable<typeof elk>
  return elk.layout(graph) as Promise<PlacedNode>
}

/** Describes one state: its purpose, entry actions and outgoing transitions. */
function StateCard({ chart, path, out, options }: StateCardProps) {
  const state = path === undefined ? undefined : stateAt(chart, path)
  const does = [state?.entry ?? []].flat().map(refText)
  return (
    <div class="state-card" id="state-card">
      {state === undefined ? (
        <p class="quiet">
          The straight line is the normal path. Labels read “event [guard] / actions”. Hover over a state, or
          focus it with Tab, to trace its transitions.
        </p>
      ) : (
        <div>
          <p>
            <strong>{path === '' ? 'any state' : path}</strong>
            {state.description !== undefined &&
              `: ${state.description.replaceAll('`', '').replace(/[^.]$/, '$&.')}`}
            {state.type === 'final' && <span class="quiet"> (final state)</span>}
            {does.length > 0 && <span class="quiet"> On entry: {does.join(', ')}.</span>}
          </p>
          <ul>
            {out.map(({ id, to, when }) => (
              <li key={id}>
                → <strong>{to}</strong>{' '}
                {when
                  .map(text => withDuration(text, options) || (out.length > 1 ? 'otherwise' : 'immediately'))
                  .join(', ')}
              </li>
            ))}
          </ul>
        </div>
      )}
    </div>
  )
}

/** Appends the option's value to a delay: `after bake` becomes `after bake (10m)`. */
function withDuration(text: string, options: Options = {}): string {
  return text.replace(/^after (\S+)/, (whole, name: string) =>
    typeof options[name] === 'string' ? `${whole} (${options[name]})` : whole,
  )
}
