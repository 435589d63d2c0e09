import { childPath, refText, targetPath, transitionsIn } from '../../actors/vocabulary/chart-parts.ts'
import type { StateConfig } from '../../actors/vocabulary/chart.ts'
import type { Mark } from './chart-drawing.ts'

/** A statechart as boxes and arrows, for the layout of ELK. Sizes are in pixels. */

export interface GraphNode {
  readonly id: string
  readonly mark?: Mark
  readonly width?: number
  readonly height?: number
  readonly labels: readonly GraphLabel[]
  readonly layoutOptions?: Readonly<Record<string, string>>
  readonly children?: readonly GraphNode[]
  readonly edges?: readonly GraphEdge[]
}

export interface GraphLabel {
  /** Lines, parted by line breaks. */
  readonly text: string
  readonly width: number
  readonly height: number
}

export interface GraphEdge {
  readonly id: string
  readonly sources: readonly string[]
  readonly targets: readonly string[]
  readonly labels: readonly GraphLabel[]
}

const LETTER = 6.6
const LINE = 16
const LABEL_MAX = 44
const DOT = 14
const ROOT = ''
/** Ids of what is drawn and is no state have a `#`, which no name of a state has. */
const BEGINNING = '#beginning'
const ANY_STATE = '#any'

const LAYOUT = {
  'elk.algorithm': 'layered',
  'elk.direction': 'DOWN',
  'elk.hierarchyHandling': 'INCLUDE_CHILDREN',
  'elk.edgeRouting': 'ORTHOGONAL',
  // From top to bottom as the author wrote the states: only what goes back points up.
  'elk.layered.cycleBreaking.strategy': 'MODEL_ORDER',
  'elk.spacing.nodeNode': '36',
  'elk.spacing.edgeLabel': '4',
  'elk.layered.spacing.nodeNodeBetweenLayers': '44',
  'elk.layered.spacing.edgeNodeBetweenLayers': '20',
} as const

/** The whole chart below one root. Transitions that leave no state are not drawn: they change nothing to be seen. */
export function graphOf(chart: StateConfig): GraphNode {
  const edges = edgesOf(chart, ROOT)
  const isLeftAnywhere = edges.some(({ sources }) => sources.includes(ANY_STATE))
  const any = isLeftAnywhere ? [{ ...boxOf(ANY_STATE, 'any state'), mark: 'any' as const }] : []
  return {
    id: '#chart',
    labels: [],
    layoutOptions: LAYOUT,
    children: [...any, ...childrenOf(chart, ROOT)],
    edges,
  }
}

function childrenOf(state: StateConfig, path: string): readonly GraphNode[] {
  const states = Object.entries(state.states ?? {}).map(([name, child]): GraphNode => {
    const id = childPath(path, name)
    const children = childrenOf(child, id)
    if (children.length === 0) return { ...boxOf(id, name), ...(child.type === 'final' && { mark: 'end' }) }
    const layoutOptions = { 'elk.padding': '[top=34,left=16,bottom=16,right=16]' }
    return { id, labels: [labelOf(name)], children, layoutOptions }
  })
  if (initialOf(state) === undefined) return states
  return [
    { id: childPath(path, BEGINNING), mark: 'beginning', labels: [], width: DOT, height: DOT },
    ...states,
  ]
}

/** The regions of a parallel state all begin at once. */
function initialOf({ type, initial = '', states = {} }: StateConfig): string | undefined {
  return type !== 'parallel' && Object.hasOwn(states, initial) ? initial : undefined
}

function boxOf(id: string, name: string): GraphNode {
  const label = labelOf(name)
  return { id, labels: [label], width: Math.max(72, label.width + 28), height: 36 }
}

/** Transitions between the same two states share an arrow, with a line of text for each. */
function edgesOf(state: StateConfig, path: string): readonly GraphEdge[] {
  const texts = new Map<string, string[]>()
  const tables = [
    ['', state.always] as const,
    ...Object.entries(state.on ?? {}),
    ...Object.entries(state.after ?? {}).map(([delay, one]) => [`after ${delay}`, one] as const),
  ]
  for (const [event, given] of tables) {
    for (const { target, guard } of transitionsIn(given)) {
      if (typeof target !== 'string') continue
      const to = targetPath(path, target)
      const text = `${event}${guard === undefined ? '' : ` [${refText(guard)}]`}`.trim()
      texts.set(to, [...(texts.get(to) ?? []), ...(text === '' ? [] : [text])])
    }
  }
  const initial = initialOf(state)
  return [
    ...(initial === undefined ? [] : [edgeOf(childPath(path, BEGINNING), childPath(path, initial), [])]),
    ...[...texts].map(([to, lines]) => edgeOf(path === ROOT ? ANY_STATE : path, to, lines)),
    ...Object.entries(state.states ?? {}).flatMap(([name, child]) => edgesOf(child, childPath(path, name))),
  ]
}

function edgeOf(from: string, to: string, lines: readonly string[]): GraphEdge {
  const labels = lines.length === 0 ? [] : [labelOf(...lines)]
  return { id: `${from}>${to}`, sources: [from], targets: [to], labels }
}

function labelOf(...lines: readonly string[]): GraphLabel {
  const shown = lines.map(line => (line.length > LABEL_MAX ? `${line.slice(0, LABEL_MAX - 1)}…` : line))
  const width = Math.max(...shown.map(line => line.length)) * LETTER
  return { text: shown.join('\n'), width, height: shown.length * LINE }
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
