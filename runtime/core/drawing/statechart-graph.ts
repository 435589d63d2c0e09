import { childPath } from '../../../actors/domain/statechart-parts.ts'
import type { StateConfig } from '../../../actors/domain/statechart.ts'
import type { Mark } from './statechart-drawing.ts'
import {
  flowOf,
  type Options,
  RANKS,
  type Step,
  type Arc,
  arcsOf,
  internalLabels,
} from './statechart-arcs.ts'

/** A statechart as a graph for ELK layout. Sizes are in pixels. */

export interface GraphNode {
  readonly id: string
  readonly mark?: Mark
  readonly isMainPath?: boolean
  /** Lines below the state's name. */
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
  /** May contain several lines, separated by newlines. */
  readonly text: string
  readonly width: number
  readonly height: number
  readonly layoutOptions?: Readonly<Record<string, string>>
}

export interface GraphEdge {
  readonly id: string
  readonly isMainPath?: boolean
  readonly sources: readonly string[]
  readonly targets: readonly string[]
  readonly labels: readonly GraphLabel[]
  readonly layoutOptions?: Readonly<Record<string, string>>
}

interface GraphPort {
  readonly id: string
  readonly layoutOptions: Readonly<Record<string, string>>
}

export interface GraphOptions {
  /** The policy's options, which determine the happy path. */
  readonly options?: Options | undefined
  /** Paths of states to omit, together with their transitions. */
  readonly without?: readonly string[]
}

/** Character widths of 12 px text and of the larger state names. */
export const CHAR_WIDTH = 6.8
const NAME_CHAR_WIDTH = 8.4
export const LINE = 16
const WRAP_AT = 26
const NOTE_WRAP_AT = 38
/** SVG collapses ordinary spaces. */
const NO_BREAK = '\u00A0'
const DOT = 14
const ROOT = ''
/** IDs of pseudo-states contain `#`, which state names cannot. */
const INITIAL_MARKER = '#beginning'
export const ANY_STATE = '#any'
/**
 * This many edges into one state would clutter the drawing. Failure and manual transitions are then listed in their
 * source boxes.
 */
const CROWDED_ARCS_MIN = 3

const LAYOUT = {
  'elk.algorithm': 'layered',
  'elk.direction': 'DOWN',
  'elk.edgeRouting': 'ORTHOGONAL',
  'elk.separateConnectedComponents': 'false',
  // States are in flow order, so only back edges point up.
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

interface GraphContext {
  readonly arcs: readonly Arc[]
  readonly without: readonly string[]
  /**
   * IDs of the arcs that have an arrow. Boxes are built from the outside in, so the set is complete for a state when
   * its box is built.
   */
  readonly drawn: Set<string>
}

/** Builds the graph of a statechart. The happy path is a straight vertical line, with the other states to its side. */
export function buildLayoutGraph(
  chart: StateConfig,
  { options, without = [] }: GraphOptions = {},
): GraphNode {
  const arcs = arcsOf(chart, options)
    .filter(({ from, to }) => !without.includes(from) && !without.includes(to))
    .map(arc => (arc.from === ROOT ? { ...arc, from: ANY_STATE } : arc))
  const inside = buildSubgraph(chart, ROOT, { arcs, without, drawn: new Set() })
  return { id: '#chart', labels: [], layoutOptions: LAYOUT, ...inside }
}

function buildSubgraph(state: StateConfig, path: string, context: GraphContext) {
  const states = new Map(
    Object.entries(state.states ?? {}).map(([name, one]) => [childPath(path, name), one]),
  )
  for (const id of context.without) states.delete(id)
  if (
    path === ROOT &&
    (internalLabels(state).length > 0 || context.arcs.some(({ from }) => from === ANY_STATE))
  )
    states.set(ANY_STATE, { ...state, states: {} })
  const containingChildOf = (inner: string) =>
    [...states.keys()].find(id => inner === id || inner.startsWith(`${id}.`))
  const steps = context.arcs.flatMap((arc): Step[] => {
    const [from, to] = [containingChildOf(arc.from), containingChildOf(arc.to)]
    return from === undefined || to === undefined || from === to ? [] : [{ from, to, arc }]
  })
  const first = childPath(path, state.initial ?? '')
  // A parallel state enters all of its regions at once.
  const hasFirst = state.type !== 'parallel' && states.has(first)
  const flow = hasFirst
    ? flowOf(first, steps, id => states.get(id)?.type === 'final')
    : { mainPath: [], order: [] }
  const dot = childPath(path, INITIAL_MARKER)
  const begins = {
    from: dot,
    to: first,
    arc: { id: `${dot}>${first}`, from: dot, to: first, when: [], labels: [], rank: 0 },
  }
  const mainPath = hasFirst ? [begins, ...flow.mainPath] : []
  const line = mainPath.map(({ to }) => to)
  const order = [...new Set([ANY_STATE, ...flow.order, ...states.keys()])].filter(id => states.has(id))
  const sides = sideArrows(
    steps.filter(step => !mainPath.includes(step)),
    line,
    order,
  )
  for (const { arc } of [...mainPath, ...sides]) context.drawn.add(arc.id)
  const { edges, portsOf } = arrowsOf(mainPath, sides)
  const boxes = order.map((id): GraphNode => {
    const box = boxOf(id, id.slice(childPath(path, '').length), states.get(id) ?? {}, context)
    if (!line.includes(id)) return box
    const layoutOptions = { ...box.layoutOptions, 'elk.portConstraints': 'FIXED_SIDE' }
    return { ...box, isMainPath: true, ports: portsOf(id), layoutOptions }
  })
  const beginning: GraphNode = { id: dot, mark: 'beginning', labels: [], width: DOT, height: DOT }
  return { children: hasFirst ? [beginning, ...boxes] : boxes, edges }
}

/**
 * Selects the side transitions that get an arrow. A state off the happy path keeps at least one, so that it stays
 * connected.
 */
function sideArrows(
  steps: readonly Step[],
  line: readonly string[],
  order: readonly string[],
): readonly Step[] {
  const positionOf = ({ from }: Step): number =>
    line.includes(from) ? line.indexOf(from) : line.length + order.indexOf(from)
  return steps.filter(step => {
    const same = steps.filter(({ to }) => to === step.to).sort((a, b) => positionOf(a) - positionOf(b))
    if (same[0] === step && !line.includes(step.to)) return true
    // A labeled arrow needs a column of its own, which a rare shortcut along the happy path does not justify.
    if (line.includes(step.from) && line.includes(step.to) && step.arc.rank > RANKS.plain) return false
    const isBestExit =
      !line.includes(step.from) &&
      steps.every(({ from, arc }) => from !== step.from || arc === step.arc || arc.rank > step.arc.rank)
    return (
      (same.length < CROWDED_ARCS_MIN || step.arc.rank <= RANKS.plain || isBestExit) &&
      step.from === step.arc.from &&
      step.to === step.arc.to
    )
  })
}

/** The happy path has exclusive use of the top and bottom sides of its states, so its edges are centered. */
function arrowsOf(mainPath: readonly Step[], sides: readonly Step[]) {
  const line = mainPath.map(({ to }) => to)
  const ports = new Map<string, GraphPort[]>(line.map(id => [id, []]))
  const portAt = (box: string, side: string, { id: arc }: Arc): string => {
    const id = `${box}#${arc}`
    ports.get(box)?.push({ id, layoutOptions: { 'elk.port.side': side } })
    return ports.has(box) ? id : box
  }
  const edges = [...mainPath, ...sides].map((step): GraphEdge => {
    const { from, to, arc } = step
    const isMainPath = mainPath.includes(step)
    const side = line.includes(from) && line.includes(to) ? 'WEST' : 'EAST'
    const lines = arc.labels.flatMap(text => wrapped(text))
    return {
      id: arc.id,
      sources: [portAt(from, isMainPath ? 'SOUTH' : side, arc)],
      targets: [portAt(to, isMainPath ? 'NORTH' : side, arc)],
      labels:
        lines.length === 0 ? [] : [{ ...labelOf(lines), layoutOptions: { 'elk.edgeLabels.inline': 'true' } }],
      ...(isMainPath && { isMainPath, layoutOptions: STRAIGHT }),
    }
  })
  return { edges, portsOf: (box: string) => ports.get(box) ?? [] }
}

function boxOf(id: string, name: string, state: StateConfig, context: GraphContext): GraphNode {
  const title = id === ANY_STATE ? 'any state' : name
  const named = context.arcs.filter(arc => arc.from === id && !context.drawn.has(arc.id))
  const notes = [
    ...internalLabels(state),
    ...named.flatMap(({ labels, to }) => labels.map(text => `${text} →${NO_BREAK}${to}`)),
  ].flatMap(text =>
    wrapped(text, NOTE_WRAP_AT).map((line, at) => (at === 0 ? line : NO_BREAK.repeat(4) + line)),
  )
  const width =
    Math.ceil(Math.max(96, title.length * NAME_CHAR_WIDTH + 28, labelOf(notes).width + 24) / 2) * 2
  const height = 34 + notes.length * LINE
  const box = { id, notes, labels: [labelOf([title])] }
  if (Object.keys(state.states ?? {}).length === 0) {
    const mark = id === ANY_STATE ? 'any' : state.type === 'final' ? 'end' : undefined
    return { ...box, width, height, ...(mark && { mark }) }
  }
  const inside = buildSubgraph(state, id, context)
  const margin = Math.max(12, (width - Math.max(...inside.children.map(child => child.width ?? 0))) / 2)
  const padding = `[top=${height},left=${margin},bottom=12,right=${margin}]`
  return { ...box, ...inside, layoutOptions: { ...LAYOUT, 'elk.padding': padding } }
}

function labelOf(lines: readonly string[]): GraphLabel {
  const width = Math.max(0, ...lines.map(line => line.length)) * CHAR_WIDTH
  return { text: lines.join('\n'), width, height: lines.length * LINE }
}

/** Wraps text at word boundaries. Returns no lines for empty text. */
export function wrapped(text: string, columns = WRAP_AT): readonly string[] {
  return text.match(new RegExp(`\\S(.{0,${columns - 1}}|[^ ]*)(?= |$)`, 'g')) ?? []
}

/** Returns the paths of an actor's active states and their ancestors: `baking`, `baking.watching`. */
export function activePaths(value: unknown, path = ROOT): readonly string[] {
  if (typeof value === 'string') return [childPath(path, value)]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, inner]) => [
    childPath(path, name),
    ...activePaths(inner, childPath(path, name)),
  ])
}
