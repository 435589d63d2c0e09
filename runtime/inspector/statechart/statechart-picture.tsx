import type {
  StatechartDrawing,
  DrawnBorder,
  DrawnState,
  DrawnText,
  Point,
} from '../../core/drawing/statechart-drawing.ts'
import { ANY_STATE, CHAR_WIDTH, LINE, wrapped } from '../../core/drawing/statechart-graph.ts'
import type { Arc } from '../../core/drawing/statechart-arcs.ts'

interface StatechartPictureProps {
  readonly drawing: StatechartDrawing
  readonly highlighted: readonly string[]
  /** The transitions that were just taken. */
  readonly taken: readonly Arc[]
  /** The hovered or focused state, and its outgoing transitions. */
  readonly shown: string | undefined
  readonly out: readonly Arc[]
  readonly onPoint: (state: string | undefined) => void
  readonly onChoose: (state: string | undefined) => void
}

/** Side margin for transitions that are drawn only on demand. */
const MARGIN = 40
const CURVE_OFFSET = 56

export function StatechartPicture({
  drawing,
  highlighted,
  taken,
  shown,
  out,
  onPoint,
  onChoose,
}: StatechartPictureProps) {
  const { width, height, states, transitions } = drawing
  const raised = [...new Set([...out, ...taken])].flatMap(arc => arrowOf(arc, drawing) ?? [])
  const label = highlighted.length === 0 ? 'Statechart' : `Statechart; active: ${highlighted.join(', ')}`
  return (
    <svg
      class="statechart"
      width={width + 2 * MARGIN}
      height={height}
      viewBox={`${-MARGIN} 0 ${width + 2 * MARGIN} ${height}`}
      role="group"
      aria-label={label}
    >
      <Arrowheads />
      {states.map(state => (
        <State
          key={state.id}
          state={state}
          isHighlighted={highlighted.includes(state.id)}
          isOuter={highlighted.some(one => one.startsWith(`${state.id}.`))}
          isNear={state.id === shown || out.some(({ to }) => to === state.id)}
          onPoint={onPoint}
          onChoose={onChoose}
        />
      ))}
      {transitions.map(({ id, path, isMainPath }) => (
        <path key={id} class={isMainPath ? 'arc usual' : 'arc'} d={path} />
      ))}
      {raised.map(({ arc, path }) => (
        <path key={arc.id} class="arc raised" d={path} />
      ))}
      {transitions.map(({ id, labelBackgrounds, lines }) => (
        <LabelText key={id} plate={labelBackgrounds[0]} lines={lines} />
      ))}
      {placeLabels(raised, width).map(({ id, plate, lines }) => (
        <LabelText key={id} plate={plate} lines={lines} isRaised />
      ))}
    </svg>
  )
}

/** Defines the markers that the style sheet assigns to each kind of arrow. */
export function Arrowheads() {
  return (
    <defs>
      {['quiet', 'usual', 'raised'].map(kind => (
        <marker
          key={kind}
          id={`head-${kind}`}
          class={kind}
          viewBox="0 0 8 8"
          refX="7"
          refY="4"
          markerUnits="userSpaceOnUse"
          markerWidth="9"
          markerHeight="9"
          orient="auto"
        >
          <path d="M0 0 8 4 0 8Z" />
        </marker>
      ))}
    </defs>
  )
}

interface StateProps extends Pick<StatechartPictureProps, 'onPoint' | 'onChoose'> {
  readonly state: DrawnState
  readonly isHighlighted: boolean
  /** Whether a nested state is active. */
  readonly isOuter: boolean
  readonly isNear: boolean
}

function State({ state, isHighlighted, isOuter, isNear, onPoint, onChoose }: StateProps) {
  const { id, title, notes, borders, mark, isMainPath } = state
  const rects = borders.map(border => <rect key={border.rx} {...border} />)
  if (mark === 'beginning') return <g class="beginning">{rects}</g>
  return (
    <g
      class={[
        'state',
        mark === 'any' && 'any',
        isMainPath && 'usual',
        isHighlighted && (isOuter ? 'near' : 'lit'),
        isNear && 'near',
      ]
        .filter(Boolean)
        .join(' ')}
      // SVG attributes are case-sensitive.
      {...{ tabindex: 0 }}
      role="img"
      aria-label={`state ${id === ANY_STATE ? title.text : id}`}
      aria-current={isHighlighted ? 'step' : undefined}
      aria-describedby="state-card"
      onPointerEnter={() => onPoint(id)}
      onPointerLeave={() => onPoint(undefined)}
      onFocus={() => onChoose(id)}
      onBlur={() => onChoose(undefined)}
      onKeyDown={({ key }) => key === 'Escape' && [onPoint, onChoose].forEach(notify => notify(undefined))}
    >
      {rects}
      <text class="name" x={title.x} y={title.y}>
        {title.text}
      </text>
      <g class="state-notes">
        <LabelText plate={undefined} lines={notes} />
      </g>
    </g>
  )
}

interface LabelTextProps {
  readonly plate: DrawnBorder | undefined
  readonly lines: readonly DrawnText[]
  readonly isRaised?: boolean
}

export function LabelText({ plate, lines, isRaised = false }: LabelTextProps) {
  return (
    <g class={isRaised ? 'words raised' : 'words'}>
      {plate && <rect {...plate} />}
      {lines.map(({ text, x, y }) => (
        <text key={y} x={x} y={y}>
          {text}
        </text>
      ))}
    </g>
  )
}

interface HighlightedArc {
  readonly arc: Arc
  readonly path: string
  /** Position of its label. Undefined if the label is already drawn. */
  readonly middle: Point | undefined
}

/** Returns the layout's arrow for a transition, or else a curve. */
function arrowOf(arc: Arc, { states, transitions }: StatechartDrawing): HighlightedArc | undefined {
  const laid = transitions.find(({ id }) => id === arc.id)
  if (laid !== undefined) return { arc, path: laid.path, middle: undefined }
  const [from, to] = [arc.from || ANY_STATE, arc.to].map(
    path => states.find(({ id }) => id === path)?.borders[0],
  )
  if (from === undefined || to === undefined) return undefined
  // Side states are on the right, and curves reach them from above or below. All other curves use the left side.
  const isAcross = to.x > from.x + from.width / 2
  const isAbove = to.y < from.y
  const start = { x: isAcross ? from.x + from.width : from.x, y: from.y + 24 }
  const end = isAcross
    ? { x: to.x + to.width / 2, y: isAbove ? to.y + to.height : to.y }
    : { x: to.x, y: to.y + (from === to ? 8 : 17) }
  const first = isAcross ? start.x + CURVE_OFFSET : Math.max(-MARGIN, start.x - CURVE_OFFSET)
  const second = isAcross
    ? { x: end.x, y: end.y + (isAbove ? CURVE_OFFSET : -CURVE_OFFSET) }
    : { x: Math.max(-MARGIN, end.x - CURVE_OFFSET), y: end.y }
  // Keep the label near the hovered state, because the other end may be out of view.
  const share = Math.min(0.5, Math.sqrt(30 / Math.max(1, Math.abs(end.y - start.y))))
  const bezierAt = (a: number, b: number, c: number, d: number): number =>
    (1 - share) ** 3 * a +
    3 * (1 - share) ** 2 * share * b +
    3 * (1 - share) * share ** 2 * c +
    share ** 3 * d
  return {
    arc,
    path: `M${start.x} ${start.y}C${first} ${start.y} ${second.x} ${second.y} ${end.x} ${end.y}`,
    middle: { x: bezierAt(start.x, first, second.x, end.x), y: bezierAt(start.y, start.y, second.y, end.y) },
  }
}

/** Places the labels of highlighted transitions inside the picture, and moves them down to avoid overlaps. */
function placeLabels(raised: readonly HighlightedArc[], widthMax: number) {
  const placed: { id: string; plate: DrawnBorder; lines: readonly DrawnText[] }[] = []
  for (const { arc, middle } of raised.toSorted((a, b) => (a.middle?.y ?? 0) - (b.middle?.y ?? 0))) {
    const texts = `${arc.when[0] || 'otherwise'}${arc.when.length > 1 ? '…' : ''}`
      .split(/ (?=\[)/)
      .flatMap(text => wrapped(text))
    if (middle === undefined) continue
    const [width, height] = [
      Math.max(...texts.map(text => text.length)) * CHAR_WIDTH + 18,
      texts.length * LINE + 4,
    ]
    const x = Math.max(-MARGIN, Math.min(widthMax + MARGIN - width, middle.x - width / 2))
    const above = placed.filter(({ plate }) => plate.x < x + width && x < plate.x + plate.width)
    const y = Math.max(middle.y - height / 2, ...above.map(({ plate }) => plate.y + plate.height + 3))
    const lines = texts.map((text, at) => ({ text, x: x + width / 2, y: y + (at + 1) * LINE - 2 }))
    placed.push({ id: arc.id, plate: { x, y, width, height, rx: 4 }, lines })
  }
  return placed
}
