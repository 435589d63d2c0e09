/** A dot where a chart begins, a second border where it ends, and a box for what leaves any state. */
export type Mark = 'beginning' | 'end' | 'any'

/** What ELK adds to a graph. Places of children and edges count from the box around them. */
export interface Placed {
  readonly id: string
  readonly mark?: Mark
  readonly isUsual?: boolean
  readonly notes?: readonly string[]
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
  readonly labels?: readonly PlacedLabel[]
  readonly children?: readonly Placed[]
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
  readonly isUsual?: boolean
  /** The box that its points count from. */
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

/** A placed chart as what is to be drawn, in the order of drawing; all places count from the corner of the whole. */
export interface ChartDrawing {
  readonly width: number
  readonly height: number
  readonly states: readonly DrawnState[]
  readonly transitions: readonly DrawnTransition[]
}

export interface DrawnState {
  /** Its path: `baking.watching`. */
  readonly id: string
  readonly mark: Mark | undefined
  /** The outer one first. */
  readonly borders: readonly DrawnBorder[]
  readonly title: DrawnText
  /** Ways out of it that have no arrow. */
  readonly notes: readonly DrawnText[]
  /** It lies on the usual way. */
  readonly isUsual: boolean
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
  /** The room that the lines have. */
  readonly plates: readonly DrawnBorder[]
  readonly isUsual: boolean
}

/** Text with its middle above `x`, its foot at `y`. */
export interface DrawnText extends Point {
  readonly text: string
}

const LINE = 16
/** Round enough to make a dot of the small box of a beginning. */
const CORNER = 8
const BORDER_GAP = 4

export function drawingOf(placed: Placed): ChartDrawing {
  const { width, height } = placed
  const boxes = new Map<string, Point>([[placed.id, { x: 0, y: 0 }]])
  const states = statesIn(placed, { x: 0, y: 0 }, boxes)
  const transitions = transitionsIn(placed, boxes)
  return { width, height, states, transitions }
}

function transitionsIn(
  { id, edges = [], children = [] }: Placed,
  boxes: Map<string, Point>,
): readonly DrawnTransition[] {
  return [
    ...edges.map(edge => transitionOf(edge, boxes.get(edge.container ?? id))),
    ...children.flatMap(child => transitionsIn(child, boxes)),
  ]
}

/** A box stands before those within it, so that it is below them. */
function statesIn({ children = [] }: Placed, from: Point, boxes: Map<string, Point>): readonly DrawnState[] {
  return children.flatMap(child => {
    const { id, mark, width, height, labels, isUsual = false } = child
    const [x, y] = [from.x + child.x, from.y + child.y]
    boxes.set(id, { x, y })
    const foot = child.notes === undefined ? height / 2 + 5 : 22
    const title = { text: labels?.[0]?.text ?? '', x: x + width / 2, y: y + foot }
    const notes = (child.notes ?? []).map((text, at) => ({
      text,
      x: title.x,
      y: title.y + (at + 1) * LINE + 1,
    }))
    const borders = (mark === 'end' ? [0, BORDER_GAP] : [0]).map(gap => ({
      x: x + gap,
      y: y + gap,
      width: width - 2 * gap,
      height: height - 2 * gap,
      rx: CORNER - gap,
    }))
    return [{ id, mark, borders, title, notes, isUsual }, ...statesIn(child, { x, y }, boxes)]
  })
}

function transitionOf(
  { id, sections = [], labels = [], isUsual = false }: PlacedEdge,
  from: Point = { x: 0, y: 0 },
): DrawnTransition {
  const points = sections
    .flatMap(({ startPoint, bendPoints = [], endPoint }) => [startPoint, ...bendPoints, endPoint])
    .map(({ x, y }) => ({ x: from.x + x, y: from.y + y }))
  const path = points.map(({ x, y }, index) => `${index === 0 ? 'M' : 'L'}${x} ${y}`).join('')
  const plates = labels.map(({ x, y, width, height }) => ({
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
  return { id, path, points, lines, plates, isUsual }
}
