import { childPath } from '../../../actors/vocabulary/chart-parts.ts'
import type { StateConfig } from '../../../actors/vocabulary/chart.ts'
import type { Mark } from './chart-drawing.ts'
import { courseOf, type Options, RANKS, type Step, type Way, waysOf } from './chart-ways.ts'

/** A statechart as boxes and arrows, for the layout of ELK. Sizes are in pixels. */

export interface GraphNode {
  readonly id: string
  readonly mark?: Mark
  readonly isUsual?: boolean
  /** Lines below its name. */
  readonly notes?: readonly string[]
  readonly width?: number
  readonly height?: number
  readonly labels: readonly GraphLabel[]
  readonly layoutOptions?: Readonly<Record<string, string>>
  readonly ports?: readonly GraphPort[]
  readonly children?: readonly GraphNode[]
  readonly edges?: readonly GraphEdge[]
}

export interface GraphLabel {
  /** Lines, parted by line breaks. */
  readonly text: string
  readonly width: number
  readonly height: number
  readonly layoutOptions?: Readonly<Record<string, string>>
}

export interface GraphEdge {
  readonly id: string
  readonly isUsual?: boolean
  readonly sources: readonly string[]
  readonly targets: readonly string[]
  readonly labels: readonly GraphLabel[]
  readonly layoutOptions?: Readonly<Record<string, string>>
}

interface GraphPort {
  readonly id: string
  readonly layoutOptions: Readonly<Record<string, string>>
}

export interface ChartLook {
  /** Those of a policy: they decide which way is the usual one. */
  readonly options?: Options | undefined
  /** For a file, where nobody can point at a side way: every transition is written out. */
  readonly isSpelledOut?: boolean
  /** Paths of states that are left out, with the ways from and to them. */
  readonly without?: readonly string[]
}

/** Of text of 12 pixels, and of the names of states, which are larger. */
export const LETTER = 6.8
const NAME_LETTER = 8.4
export const LINE = 16
const WRAP_AT = 26
const DOT = 14
const ROOT = ''
/** Ids of what is drawn and is no state have a `#`, which no name of a state has. */
const BEGINNING = '#beginning'
export const ANY_STATE = '#any'
/** So many ways to one state would cross everything: those of trouble and of people are named in their boxes. */
const CROWD = 3

const LAYOUT = {
  'elk.algorithm': 'layered',
  'elk.direction': 'DOWN',
  'elk.edgeRouting': 'ORTHOGONAL',
  'elk.separateConnectedComponents': 'false',
  // States are given in the order of their course: only what goes back points up.
  'elk.layered.cycleBreaking.strategy': 'MODEL_ORDER',
  'elk.layered.nodePlacement.strategy': 'NETWORK_SIMPLEX',
  'elk.spacing.nodeNode': '28',
  'elk.spacing.edgeNode': '16',
  'elk.spacing.edgeEdge': '12',
  'elk.layered.spacing.nodeNodeBetweenLayers': '16',
  'elk.layered.spacing.edgeNodeBetweenLayers': '12',
  'elk.layered.spacing.edgeEdgeBetweenLayers': '8',
} as const
const STRAIGHT = { 'elk.layered.priority.straightness': '1000', 'elk.layered.priority.shortness': '10' }

interface Whole {
  readonly ways: readonly Way[]
  readonly isSpelledOut: boolean
  readonly without: readonly string[]
  /** Ids of the ways that have an arrow. Boxes are made from the outside in, so a state knows its own. */
  readonly drawn: Set<string>
}

/** The whole chart below one root: the usual way is a straight line from top to bottom, the others lie beside it. */
export function graphOf(
  chart: StateConfig,
  { options, isSpelledOut = false, without = [] }: ChartLook = {},
): GraphNode {
  const ways = waysOf(chart, options)
    .filter(({ from, to }) => !without.includes(from) && !without.includes(to))
    .map(way => (way.from === ROOT ? { ...way, from: ANY_STATE } : way))
  const inside = insideOf(chart, ROOT, { ways, isSpelledOut, without, drawn: new Set() })
  return { id: '#chart', labels: [], layoutOptions: LAYOUT, ...inside }
}

function insideOf(state: StateConfig, path: string, whole: Whole) {
  const states = new Map(
    Object.entries(state.states ?? {}).map(([name, one]) => [childPath(path, name), one]),
  )
  for (const id of whole.without) states.delete(id)
  if (path === ROOT && whole.ways.some(({ from }) => from === ANY_STATE)) states.set(ANY_STATE, {})
  const holderOf = (inner: string) =>
    [...states.keys()].find(id => inner === id || inner.startsWith(`${id}.`))
  const steps = whole.ways.flatMap((way): Step[] => {
    const [from, to] = [holderOf(way.from), holderOf(way.to)]
    return from === undefined || to === undefined || from === to ? [] : [{ from, to, way }]
  })
  const first = childPath(path, state.initial ?? '')
  // The regions of a parallel state all begin at once.
  const hasFirst = state.type !== 'parallel' && states.has(first)
  const course = hasFirst
    ? courseOf(first, steps, id => states.get(id)?.type === 'final')
    : { usual: [], order: [] }
  const dot = childPath(path, BEGINNING)
  const begins = {
    from: dot,
    to: first,
    way: { id: `${dot}>${first}`, from: dot, to: first, when: [], rank: 0 },
  }
  const usual = hasFirst ? [begins, ...course.usual] : []
  const line = usual.map(({ to }) => to)
  const order = [...new Set([ANY_STATE, ...course.order, ...states.keys()])].filter(id => states.has(id))
  const sides = sideArrows(
    steps.filter(step => !usual.includes(step)),
    line,
    order,
  )
  for (const { way } of [...usual, ...sides]) whole.drawn.add(way.id)
  const { edges, portsOf } = arrowsOf(usual, sides, whole.isSpelledOut)
  const boxes = order.map((id): GraphNode => {
    const box = boxOf(id, id.slice(childPath(path, '').length), states.get(id) ?? {}, whole)
    if (!line.includes(id)) return box
    const layoutOptions = { ...box.layoutOptions, 'elk.portConstraints': 'FIXED_SIDE' }
    return { ...box, isUsual: true, ports: portsOf(id), layoutOptions }
  })
  const beginning: GraphNode = { id: dot, mark: 'beginning', labels: [], width: DOT, height: DOT }
  return { children: hasFirst ? [beginning, ...boxes] : boxes, edges }
}

/** The side ways that get an arrow. A state beside the usual way keeps one, so that it does not float. */
function sideArrows(
  steps: readonly Step[],
  line: readonly string[],
  order: readonly string[],
): readonly Step[] {
  const placeOf = ({ from }: Step): number =>
    line.includes(from) ? line.indexOf(from) : line.length + order.indexOf(from)
  return steps.filter(step => {
    const same = steps.filter(({ to }) => to === step.to).sort((a, b) => placeOf(a) - placeOf(b))
    if (same[0] === step && !line.includes(step.to)) return true
    const isBestWayOn =
      !line.includes(step.from) &&
      steps.every(({ from, way }) => from !== step.from || way === step.way || way.rank > step.way.rank)
    return (
      (same.length < CROWD || step.way.rank === RANKS.plain || isBestWayOn) &&
      step.from === step.way.from &&
      step.to === step.way.to
    )
  })
}

/** The usual way has the top and the bottom of its states to itself, so it meets each in the middle. */
function arrowsOf(usual: readonly Step[], sides: readonly Step[], isSpelledOut: boolean) {
  const line = usual.map(({ to }) => to)
  const ports = new Map<string, GraphPort[]>(line.map(id => [id, []]))
  const portAt = (box: string, side: string, { id: way }: Way): string => {
    const id = `${box}#${way}`
    ports.get(box)?.push({ id, layoutOptions: { 'elk.port.side': side } })
    return ports.has(box) ? id : box
  }
  const edges = [...usual, ...sides].map((step): GraphEdge => {
    const { from, to, way } = step
    const isUsual = usual.includes(step)
    const side = line.includes(from) && line.includes(to) ? 'WEST' : 'EAST'
    const when = isSpelledOut ? way.when : way.when.slice(0, isUsual ? 1 : 0)
    const lines = when.flatMap(wrapped)
    return {
      id: way.id,
      sources: [portAt(from, isUsual ? 'SOUTH' : side, way)],
      targets: [portAt(to, isUsual ? 'NORTH' : side, way)],
      labels:
        lines.length === 0 ? [] : [{ ...labelOf(lines), layoutOptions: { 'elk.edgeLabels.inline': 'true' } }],
      ...(isUsual && { isUsual, layoutOptions: STRAIGHT }),
    }
  })
  return { edges, portsOf: (box: string) => ports.get(box) ?? [] }
}

function boxOf(id: string, name: string, state: StateConfig, whole: Whole): GraphNode {
  const title = id === ANY_STATE ? 'any state' : name
  const named = whole.ways.filter(way => way.from === id && !whole.drawn.has(way.id))
  const notes = whole.isSpelledOut
    ? named.flatMap(({ when, to }) => when.map(text => `${text} → ${to}`.trim()))
    : wrapped(named.length === 0 ? '' : `→ ${named.map(({ to }) => to.split('.').at(-1)).join(', ')}`)
  const width = Math.ceil(Math.max(96, title.length * NAME_LETTER + 28, labelOf(notes).width + 16) / 2) * 2
  const height = 34 + notes.length * LINE
  const box = { id, notes, labels: [labelOf([title])] }
  if (Object.keys(state.states ?? {}).length === 0) {
    const mark = id === ANY_STATE ? 'any' : state.type === 'final' ? 'end' : undefined
    return { ...box, width, height, ...(mark && { mark }) }
  }
  const inside = insideOf(state, id, whole)
  const margin = Math.max(12, (width - Math.max(...inside.children.map(child => child.width ?? 0))) / 2)
  const padding = `[top=${height},left=${margin},bottom=12,right=${margin}]`
  return { ...box, ...inside, layoutOptions: { ...LAYOUT, 'elk.padding': padding } }
}

function labelOf(lines: readonly string[]): GraphLabel {
  const width = Math.max(0, ...lines.map(line => line.length)) * LETTER
  return { text: lines.join('\n'), width, height: lines.length * LINE }
}

/** Text in lines that are broken between words; none for no text. */
export function wrapped(text: string): readonly string[] {
  return text.match(new RegExp(`\\S(.{0,${WRAP_AT - 1}}|\\S*)(?= |$)`, 'g')) ?? []
}

/** Paths of the states that an actor is in, with those around them: `baking`, `baking.watching`. */
export function activePaths(value: unknown, path = ROOT): readonly string[] {
  if (typeof value === 'string') return [childPath(path, value)]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, inner]) => [
    childPath(path, name),
    ...activePaths(inner, childPath(path, name)),
  ])
}
