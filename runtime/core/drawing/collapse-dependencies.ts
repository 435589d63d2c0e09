import type { DependenciesView, DependencyNode } from '../contract/platform-views.ts'

/** A larger graph is unreadable, and its layout would take seconds. */
export const BOXES_MAX = 60
export const ARROWS_MAX = 120
/** Number of segments that a long chain is split into per round. */
const CHAIN_SEGMENTS = 6

/** The deployments in one box: a single one, or collapsed siblings. */
export type Box = readonly DependencyNode[]

/** The flow of outputs from the producing box to the consuming box, as indexes into `boxes`. */
export interface Arrow {
  readonly from: number
  readonly to: number
  readonly outputs: readonly string[]
  /** Whether a change to the selected deployment propagates along this arrow. */
  readonly isTouched: boolean
}

export interface CollapsedGraph {
  readonly boxes: readonly Box[]
  readonly arrows: readonly Arrow[]
}

/**
 * Collapses the graph to at most `BOXES_MAX` boxes and `ARROWS_MAX` arrows. Every deployment is in exactly one box,
 * `selected` has its own, and every edge between two boxes maps to an arrow. Deployment states are ignored, so the
 * boxes are stable when states change.
 */
export function collapseDependencies(view: DependenciesView, selected?: string): CollapsedGraph {
  const touched = new Set([selected, ...(view.touches?.deployments ?? [])])
  const sides = partitionBy(view.nodes, ({ path }) =>
    path === selected ? 'asked' : String(touched.has(path)),
  )
  for (let budget = BOXES_MAX; ; budget = Math.floor(budget * 0.7)) {
    const boxes = view.nodes.length <= budget ? view.nodes.map(node => [node]) : expand(sides, budget)
    const arrows = arrowsOf(view, boxes, touched)
    if (arrows.length <= ARROWS_MAX) return { boxes, arrows }
  }
}

/** Expands boxes in rounds while the budget allows, starting each round with those that have the fewest parts. */
function expand(first: readonly Box[], budget: number): readonly Box[] {
  const closed: Box[] = []
  let count = first.length
  for (let round = first; round.length > 0;) {
    const tried = round.map(box => ({ box, parts: splitBox(box) }))
    const opened: Box[] = []
    for (const { box, parts } of tried.sort((one, other) => one.parts.length - other.parts.length)) {
      // Dozens of single siblings add no information and would crowd out everything else.
      const isTooFragmented = parts.length > CHAIN_SEGMENTS && parts.length > box.length / 2
      const fits = parts.length > 1 && !isTooFragmented && count + parts.length - 1 <= budget
      if (fits) count += parts.length - 1
      if (fits) opened.push(...parts)
      else closed.push(box)
    }
    round = opened
  }
  const keyOf = ([node]: Box): string => node?.path ?? ''
  return closed.sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1))
}

/** Splits a box by the first attribute that differs: creation step, offer, then next path segment. */
function splitBox(box: Box): readonly Box[] {
  const first = box.reduce((least, { step }) => Math.min(least, step), Infinity)
  const steps = box.reduce((most, { step }) => Math.max(most, step), 0) - first + 1
  if (steps > 1) return partitionBy(box, ({ step }) => Math.floor(((step - first) * CHAIN_SEGMENTS) / steps))
  const offers = partitionBy(box, ({ uses }) => uses)
  if (offers.length > 1) return offers
  const from = folderOf(box).length + 1
  return partitionBy(box, ({ path }) => path.slice(from).split('/', 1)[0])
}

/** Returns the longest common path prefix, or an empty string if there is none. */
export function folderOf(box: Box): string {
  let folder = box[0]?.path ?? ''
  for (const { path } of box)
    while (!`${path}/`.startsWith(`${folder}/`)) folder = folder.slice(0, folder.lastIndexOf('/'))
  return folder
}

function partitionBy(nodes: Box, keyOf: (node: DependencyNode) => unknown): readonly Box[] {
  return [...Map.groupBy(nodes, keyOf).values()]
}

function arrowsOf(
  { edges }: DependenciesView,
  boxes: readonly Box[],
  touched: ReadonlySet<string | undefined>,
): readonly Arrow[] {
  const places = new Map(boxes.flatMap((box, at) => box.map(({ path }) => [path, at] as const)))
  const arrows = new Map<number, Omit<Arrow, 'outputs'> & { readonly outputs: Set<string> }>()
  for (const edge of edges) {
    const [from, to] = [places.get(edge.to), places.get(edge.from)]
    if (from === undefined || to === undefined || from === to) continue
    const key = from * boxes.length + to
    const arrow = arrows.get(key) ?? { from, to, outputs: new Set(), isTouched: touched.has(edge.to) }
    for (const output of edge.outputs) arrow.outputs.add(output)
    arrows.set(key, arrow)
  }
  return [...arrows.values()].map(arrow => ({ ...arrow, outputs: [...arrow.outputs].sort() }))
}
