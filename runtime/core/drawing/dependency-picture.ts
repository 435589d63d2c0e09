import { DEPLOYMENT_STATES, DEPLOYMENT_TONES } from '../contract/deployment-views.ts'
import type { DependenciesView } from '../contract/platform-views.ts'
import { type DrawnBorder, drawingOf, type DrawnTransition, type Placed } from './chart-drawing.ts'
import type { GraphNode } from './chart-graph.ts'
import { type Arrow, type Box, foldDependencies, folderOf } from './fold-dependencies.ts'
import type { Colour, Shape } from './shapes.ts'

/** Every letter of the font is as wide, so the size of a box is known without a browser. */
const FONT = "ui-monospace, 'SF Mono', 'Cascadia Mono', Menlo, Consolas, monospace"
const FONT_SIZE = 13
const LETTER = 7.9
const LINE = 18
const PADDING = 10
/** Of a longer line the middle is left out; the box has the whole as its title. */
const LETTERS_MAX = 44
/** With more arrows, the names of outputs would take more room than the boxes. */
const NAMED_ARROWS_MAX = 12
const STATE_LETTERS = Math.max(...DEPLOYMENT_STATES.map(state => state.length))
const WORST_FIRST = ['bad', 'warn', 'busy', 'good'] as const

const LAYOUT = {
  'elk.algorithm': 'layered',
  'elk.direction': 'RIGHT',
  'elk.edgeRouting': 'ORTHOGONAL',
  // Each box stands in the first column in which it can be made.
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

interface Words {
  readonly text: string
  readonly fill: Colour
}

/** What a box says. Its first line is its name. */
interface Card {
  readonly box: Box
  readonly lines: readonly (readonly Words[])[]
  readonly tone: Colour
}

export interface DependencyPicture {
  /** For ELK to place. It stays the same while only states of single deployments change. */
  readonly graph: GraphNode
  readonly isFolded: boolean
  /** The `svg` element. `linkOf`: where a box leads, in a page that has links. */
  shapes(placed: Placed, linkOf?: (box: Box) => string): Shape
}

/** Dependencies from left to right in the order of making. `asked` is the path that the view was asked with. */
export function pictureOf(view: DependenciesView, asked?: string): DependencyPicture {
  const { boxes, arrows } = foldDependencies(view, asked)
  const cards = boxes.map(cardOf)
  const labelOf = ({ outputs }: Arrow) => {
    const text = shortened(outputs.join(', '), LETTERS_MAX / 2)
    return arrows.length > NAMED_ARROWS_MAX ? [] : [{ text, width: text.length * LETTER, height: 16 }]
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
    const { states, transitions, ...size } = drawingOf(placed)
    const [width, height] = [Math.ceil(size.width), Math.ceil(size.height)]
    const borders = new Map(states.map(({ id, borders: [outer] }) => [id, outer]))
    const ways = new Map(transitions.map(way => [way.id, way]))
    const drawnCards = cards.flatMap((card, at): Shape[] => {
      const border = borders.get(`box-${at}`)
      const link = linkOf && { tag: 'a', attributes: { href: linkOf(card.box) } }
      const isAsked = card.box[0]?.path === asked
      return border ? [{ tag: 'g', ...link, children: cardShapes(card, border, isAsked) }] : []
    })
    const font = { 'font-family': FONT, 'font-size': FONT_SIZE }
    return {
      tag: 'svg',
      attributes: { viewBox: `0 0 ${width} ${height}`, width, height, ...font },
      children: [
        { tag: 'defs', children: [headOf('link'), headOf('ink-quiet')] },
        { tag: 'rect', attributes: { width, height }, fill: 'ground' },
        ...arrows.flatMap((arrow, at) => arrowShapes(arrow, ways.get(`arrow-${at}`))),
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
  const name: Words = { text: shortened(nameOf(box), LETTERS_MAX), fill: 'ink' }
  const offer: Words = { text: shortened(`${box[0]?.uses} `, LETTERS_MAX - STATE_LETTERS), fill: 'ink-quiet' }
  const below = box.length === 1 ? [[offer, ...counted]] : counted.map(words => [words])
  return { box, lines: [[name], ...below], tone: counted[0]?.fill ?? 'good' }
}

/** The path of one deployment; of several, as in `1,240 × postgres below /shop`. */
function nameOf(box: Box): string {
  const folder = folderOf(box)
  if (box.length === 1) return folder
  const offer = offerOf(box)
  const what = offer === undefined ? 'deployments' : `× ${offer}`
  return `${numberText(box.length)} ${what}${folder === '' ? '' : ` below ${folder}`}`
}

/** The offer that all of a box use, where they use the same. */
export function offerOf(box: Box): string | undefined {
  return box.every(({ uses }) => uses === box[0]?.uses) ? box[0]?.uses : undefined
}

function sizeOf({ box, lines }: Card): { readonly width: number; readonly height: number } {
  // The state of one deployment has the room of the longest: the picture must not move when it changes.
  const letters = lines.map(([first, state]) => (first?.text.length ?? 0) + (state ? STATE_LETTERS : 0))
  const least = box.length === 1 ? 0 : numberText(box.length).length + 1 + STATE_LETTERS
  const width = Math.ceil(Math.max(least, ...letters) * LETTER) + 2 * PADDING
  return { width, height: lines.length * LINE + PADDING }
}

function cardShapes({ box, lines, tone }: Card, border: DrawnBorder, isAsked: boolean): readonly Shape[] {
  const { x, y } = border
  const frame = (offset: number): Shape => ({
    tag: 'rect',
    attributes: { ...border, x: x + offset, y: y + offset, 'stroke-width': isAsked ? 3.5 : 1.25 },
    fill: tone === 'bad' || tone === 'warn' ? `${tone}-ground` : 'raised',
    stroke: tone,
  })
  const texts = lines.map((words, at): Shape => ({
    tag: 'text',
    attributes: { x: x + PADDING, y: y + (at + 1) * LINE, 'font-weight': at === 0 ? 600 : 400 },
    children: words.map(({ text, fill }) => ({ tag: 'tspan', fill, text })),
  }))
  // A folded box is a pile.
  return [{ tag: 'title', text: nameOf(box) }, ...(box.length === 1 ? [0] : [4, 0]).map(frame), ...texts]
}

function arrowShapes({ outputs, isTouched }: Arrow, way: DrawnTransition | undefined): readonly Shape[] {
  if (way === undefined) return []
  const colour = isTouched ? 'link' : 'ink-quiet'
  const line = { d: way.path, fill: 'none', 'stroke-width': isTouched ? 2 : 1 }
  return [
    {
      tag: 'path',
      attributes: { ...line, 'marker-end': `url(#head-${colour})` },
      stroke: colour,
      children: [{ tag: 'title', text: outputs.join(', ') }],
    },
    ...way.lines.map(({ text, x, y }): Shape => ({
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
