import { DEPLOYMENT_STATES, DEPLOYMENT_TONES } from '../contract/deployment-states.ts'
import type { DependenciesView } from '../contract/platform-views.ts'
import {
  type DrawnBorder,
  toStatechartDrawing,
  type DrawnTransition,
  type PlacedNode,
} from './statechart-drawing.ts'
import type { GraphNode } from './statechart-graph.ts'
import { type Arrow, type Box, collapseDependencies, folderOf } from './collapse-dependencies.ts'
import type { Colour, Shape } from './shapes.ts'

/** A monospace font, so that box sizes can be computed without a browser. */
const FONT = "ui-monospace, 'SF Mono', 'Cascadia Mono', Menlo, Consolas, monospace"
const FONT_SIZE = 13
const CHAR_WIDTH = 7.9
const LINE = 18
const PADDING = 10
/** A longer line is truncated in the middle. The box's title has the full text. */
const LABEL_CHARS_MAX = 44
/** With more arrows, output names would take more space than the boxes. */
const NAMED_ARROWS_MAX = 12
const STATE_LETTERS = Math.max(...DEPLOYMENT_STATES.map(state => state.length))
const WORST_FIRST = ['bad', 'warn', 'busy', 'good'] as const

const LAYOUT = {
  'elk.algorithm': 'layered',
  'elk.direction': 'RIGHT',
  'elk.edgeRouting': 'ORTHOGONAL',
  // Place each box in the earliest column that its dependencies allow.
  'elk.layered.layering.strategy': 'LONGEST_PATH_SOURCE',
  'elk.layered.considerModelOrder.strategy': 'NODES_AND_EDGES',
  'elk.layered.nodePlacement.bk.fixedAlignment': 'LEFTUP',
  'elk.separateConnectedComponents': 'false',
  'elk.spacing.nodeNode': '14',
  'elk.spacing.edgeLabel': '2',
  'elk.layered.spacing.nodeNodeBetweenLayers': '28',
  'elk.layered.spacing.edgeNodeBetweenLayers': '18',
  'elk.layered.spacing.edgeEdgeBetweenLayers': '6',
} as const

interface TextSpan {
  readonly text: string
  readonly fill: Colour
}

/** The text of a box. The first line is its name. */
interface Card {
  readonly box: Box
  readonly lines: readonly (readonly TextSpan[])[]
  readonly tone: Colour
}

export interface DependencyPicture {
  /** The input for ELK. It does not change when only the states of individual deployments change. */
  readonly graph: GraphNode
  readonly isFolded: boolean
  /** Returns the `svg` element. `linkOf` returns a box's link target, for use in a page. */
  shapes(placed: PlacedNode, linkOf?: (box: Box) => string): Shape
}

/** Draws dependencies from left to right in creation order. `selected` is the path that the view was requested for. */
export function drawDependencies(view: DependenciesView, selected?: string): DependencyPicture {
  const { boxes, arrows } = collapseDependencies(view, selected)
  const cards = boxes.map(cardOf)
  const labelOf = ({ outputs }: Arrow) => {
    const text = shortened(outputs.join(', '), LABEL_CHARS_MAX / 2)
    return arrows.length > NAMED_ARROWS_MAX ? [] : [{ text, width: text.length * CHAR_WIDTH, height: 16 }]
  }
  const graph: GraphNode = {
    id: 'dependencies',
    labels: [],
    layoutOptions: LAYOUT,
    children: cards.map((card, at) => ({
      id: `box-${at}`,
      labels: [],
      layoutOptions: { 'elk.alignment': 'LEFT' },
      ...sizeOf(card),
    })),
    edges: arrows.map((arrow, at) => ({
      id: `arrow-${at}`,
      sources: [`box-${arrow.from}`],
      targets: [`box-${arrow.to}`],
      labels: labelOf(arrow),
    })),
  }
  const shapes: DependencyPicture['shapes'] = (placed, linkOf) => {
    const { states, transitions, ...size } = toStatechartDrawing(placed)
    const [width, height] = [Math.ceil(size.width), Math.ceil(size.height)]
    const borders = new Map(states.map(({ id, borders: [outer] }) => [id, outer]))
    const edges = new Map(transitions.map(edge => [edge.id, edge]))
    const drawnCards = cards.flatMap((card, at): Shape[] => {
      const border = borders.get(`box-${at}`)
      const link = linkOf && { tag: 'a', attributes: { href: linkOf(card.box) } }
      const isSelected = card.box[0]?.path === selected
      return border ? [{ tag: 'g', ...link, children: cardShapes(card, border, isSelected) }] : []
    })
    const font = { 'font-family': FONT, 'font-size': FONT_SIZE }
    return {
      tag: 'svg',
      attributes: { viewBox: `0 0 ${width} ${height}`, width, height, ...font },
      children: [
        { tag: 'defs', children: [headOf('link'), headOf('ink-quiet')] },
        { tag: 'rect', attributes: { width, height }, fill: 'ground' },
        ...arrows.flatMap((arrow, at) => arrowShapes(arrow, edges.get(`arrow-${at}`))),
        ...drawnCards,
      ],
    }
  }
  return { graph, isFolded: boxes.length < view.nodes.length, shapes }
}

function cardOf(box: Box): Card {
  const counted = WORST_FIRST.flatMap(tone =>
    ([...DEPLOYMENT_STATES, 'held'] as const)
      .filter(state => DEPLOYMENT_TONES[state === 'held' ? 'paused' : state] === tone)
      .flatMap(state => {
        const count = box.filter(node => (node.held ? 'held' : node.state) === state).length
        return count === 0
          ? []
          : [{ text: box.length === 1 ? state : `${numberText(count)} ${state}`, fill: tone }]
      }),
  )
  const name: TextSpan = { text: shortened(nameOf(box), LABEL_CHARS_MAX), fill: 'ink' }
  const offer: TextSpan = {
    text: shortened(`${box[0]?.uses} `, LABEL_CHARS_MAX - STATE_LETTERS),
    fill: 'ink-quiet',
  }
  const below = box.length === 1 ? [[offer, ...counted]] : counted.map(spans => [spans])
  return { box, lines: [[name], ...below], tone: counted[0]?.fill ?? 'good' }
}

/** Returns the path of a single deployment, or a summary such as `1,240 × postgres below /shop`. */
function nameOf(box: Box): string {
  const folder = folderOf(box)
  if (box.length === 1) return folder
  const offer = offerOf(box)
  const what = offer === undefined ? 'deployments' : `× ${offer}`
  return `${numberText(box.length)} ${what}${folder === '' ? '' : ` below ${folder}`}`
}

/** Returns the offer of a box's deployments, if they all use the same one. */
export function offerOf(box: Box): string | undefined {
  return box.every(({ uses }) => uses === box[0]?.uses) ? box[0]?.uses : undefined
}

function sizeOf({ box, lines }: Card): { readonly width: number; readonly height: number } {
  // Reserve space for the longest state name, so that a state change does not move the layout.
  const letters = lines.map(([first, state]) => (first?.text.length ?? 0) + (state ? STATE_LETTERS : 0))
  const least = box.length === 1 ? 0 : numberText(box.length).length + 1 + STATE_LETTERS
  const width = Math.ceil(Math.max(least, ...letters) * CHAR_WIDTH) + 2 * PADDING
  return { width, height: lines.length * LINE + PADDING }
}

function cardShapes({ box, lines, tone }: Card, border: DrawnBorder, isSelected: boolean): readonly Shape[] {
  const { x, y } = border
  const frame = (offset: number): Shape => ({
    tag: 'rect',
    attributes: { ...border, x: x + offset, y: y + offset, 'stroke-width': isSelected ? 3.5 : 1.25 },
    fill: tone === 'bad' || tone === 'warn' ? `${tone}-ground` : 'raised',
    stroke: tone,
  })
  const texts = lines.map((spans, at): Shape => ({
    tag: 'text',
    attributes: { x: x + PADDING, y: y + (at + 1) * LINE, 'font-weight': at === 0 ? 600 : 400 },
    children: spans.map(({ text, fill }) => ({ tag: 'tspan', fill, text })),
  }))
  // Draw a collapsed box as a stack.
  return [{ tag: 'title', text: nameOf(box) }, ...(box.length === 1 ? [0] : [4, 0]).map(frame), ...texts]
}

function arrowShapes({ outputs, isTouched }: Arrow, edge: DrawnTransition | undefined): readonly Shape[] {
  if (edge === undefined) return []
  const colour = isTouched ? 'link' : 'ink-quiet'
  const line = { d: edge.path, fill: 'none', 'stroke-width': isTouched ? 2 : 1 }
  return [
    {
      tag: 'path',
      attributes: { ...line, 'marker-end': `url(#head-${colour})` },
      stroke: colour,
      children: [{ tag: 'title', text: outputs.join(', ') }],
    },
    ...edge.lines.map(({ text, x, y }): Shape => ({
      tag: 'text',
      attributes: { x, y, 'text-anchor': 'middle' },
      fill: colour,
      text,
    })),
  ]
}

function headOf(fill: Colour): Shape {
  const size = { markerUnits: 'userSpaceOnUse', markerWidth: 8, markerHeight: 8 }
  return {
    tag: 'marker',
    attributes: { id: `head-${fill}`, viewBox: '0 0 8 8', refX: 8, refY: 4, orient: 'auto', ...size },
    children: [{ tag: 'path', attributes: { d: 'M0 0 8 4 0 8Z' }, fill }],
  }
}

function shortened(text: string, lettersMax: number): string {
  if (text.length <= lettersMax) return text
  const head = Math.floor(lettersMax / 3)
  return `${text.slice(0, head)}…${text.slice(head + 1 - lettersMax)}`
}

function numberText(count: number): string {
  return count.toLocaleString('en')
}
