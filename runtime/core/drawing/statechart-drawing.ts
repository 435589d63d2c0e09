/**
 * Special boxes: a dot for the initial state, a double border for a final state, and a box for transitions from any
 * state.
 */
export type Mark = 'beginning' | 'end' | 'any'

/** A graph after ELK layout. Coordinates of children and edges are relative to the enclosing box. */
export interface PlacedNode {
  readonly id: string
  readonly mark?: Mark
  readonly isMainPath?: boolean
  readonly notes?: readonly string[]
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
  readonly labels?: readonly PlacedLabel[]
  readonly children?: readonly PlacedNode[]
  readonly edges?: readonly PlacedEdge[]
}

interface PlacedLabel {
  readonly text: string
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
}

interface PlacedEdge {
  readonly id: string
  readonly isMainPath?: boolean
  /** The box that the edge's coordinates are relative to. */
  readonly container?: string
  readonly sections?: readonly {
    readonly startPoint: Point
    readonly endPoint: Point
    readonly bendPoints?: readonly Point[]
  }[]
  readonly labels?: readonly PlacedLabel[]
}

export interface Point {
  readonly x: number
  readonly y: number
}

/** A laid-out statechart as shapes in drawing order, with absolute coordinates. */
export interface StatechartDrawing {
  readonly width: number
  readonly height: number
  readonly states: readonly DrawnState[]
  readonly transitions: readonly DrawnTransition[]
}

export interface DrawnState {
  /** The state's path, such as `baking.watching`. */
  readonly id: string
  readonly mark: Mark | undefined
  /** Outermost first. */
  readonly borders: readonly DrawnBorder[]
  readonly title: DrawnText
  /** Actions, and transitions that have no arrow. Each line starts at its `x`. */
  readonly notes: readonly DrawnText[]
  /** Whether the state is on the happy path. */
  readonly isMainPath: boolean
}

/** The attributes of an SVG `rect`. */
export interface DrawnBorder extends Point {
  readonly width: number
  readonly height: number
  readonly rx: number
}

export interface DrawnTransition {
  readonly id: string
  /** The `d` of an SVG path. */
  readonly path: string
  readonly points: readonly Point[]
  readonly lines: readonly DrawnText[]
  /** Backgrounds of the label lines. */
  readonly labelBackgrounds: readonly DrawnBorder[]
  readonly isMainPath: boolean
}

/** Text centered on `x`, with its baseline at `y`. */
export interface DrawnText extends Point {
  readonly text: string
}

const LINE = 16
/** Large enough to turn the small initial marker into a dot. */
const CORNER = 8
const NOTE_INDENT = 10
const BORDER_GAP = 4

export function toStatechartDrawing(placed: PlacedNode): StatechartDrawing {
  const { width, height } = placed
  const boxes = new Map<string, Point>([[placed.id, { x: 0, y: 0 }]])
  const states = statesIn(placed, { x: 0, y: 0 }, boxes)
  const transitions = transitionsIn(placed, boxes)
  return { width, height, states, transitions }
}

function transitionsIn(
  { id, edges = [], children = [] }: PlacedNode,
  boxes: Map<string, Point>,
): readonly DrawnTransition[] {
  return [
    ...edges.map(edge => transitionOf(edge, boxes.get(edge.container ?? id))),
    ...children.flatMap(child => transitionsIn(child, boxes)),
  ]
}

/** Parents precede their children, so that children are drawn on top. */
function statesIn(
  { children = [] }: PlacedNode,
  from: Point,
  boxes: Map<string, Point>,
): readonly DrawnState[] {
  return children.flatMap(child => {
    const { id, mark, width, height, labels, isMainPath = false } = child
    const [x, y] = [from.x + child.x, from.y + child.y]
    boxes.set(id, { x, y })
    const baseline = child.notes === undefined ? height / 2 + 5 : 22
    const title = { text: labels?.[0]?.text ?? '', x: x + width / 2, y: y + baseline }
    const notes = (child.notes ?? []).map((text, at) => ({
      text,
      x: x + NOTE_INDENT,
      y: title.y + (at + 1) * LINE + 1,
    }))
    const borders = (mark === 'end' ? [0, BORDER_GAP] : [0]).map(gap => ({
      x: x + gap,
      y: y + gap,
      width: width - 2 * gap,
      height: height - 2 * gap,
      rx: CORNER - gap,
    }))
    return [{ id, mark, borders, title, notes, isMainPath }, ...statesIn(child, { x, y }, boxes)]
  })
}

function transitionOf(
  { id, sections = [], labels = [], isMainPath = false }: PlacedEdge,
  from: Point = { x: 0, y: 0 },
): DrawnTransition {
  const points = sections
    .flatMap(({ startPoint, bendPoints = [], endPoint }) => [startPoint, ...bendPoints, endPoint])
    .map(({ x, y }) => ({ x: from.x + x, y: from.y + y }))
  const path = points.map(({ x, y }, index) => `${index === 0 ? 'M' : 'L'}${x} ${y}`).join('')
  const labelBackgrounds = labels.map(({ x, y, width, height }) => ({
    x: from.x + x,
    y: from.y + y,
    width,
    height,
    rx: 3,
  }))
  const lines = labels.flatMap(({ text, x, y, width }) =>
    text.split('\n').map((line, index) => ({
      text: line,
      x: from.x + x + width / 2,
      y: from.y + y + (index + 1) * LINE - 4,
    })),
  )
  return { id, path, points, lines, labelBackgrounds, isMainPath }
}
