import type { DependenciesView, DependencyNode } from '../contract/platform-views.ts'

/** More than these nobody reads in one picture, and placing them would take seconds. */
export const BOXES_MAX = 60
export const ARROWS_MAX = 120
/** A long chain is cut into so many stretches at a time. */
const STRETCHES = 6

/** The deployments of one box: one, or siblings that are folded. */
export type Box = readonly DependencyNode[]

/** The way of outputs: from the box that gives them to the box that needs them, by their places in `boxes`. */
export interface Arrow {
  readonly from: number
  readonly to: number
  readonly outputs: readonly string[]
  /** A change of the deployment that was asked for goes this way. */
  readonly isTouched: boolean
}

export interface Folded {
  readonly boxes: readonly Box[]
  readonly arrows: readonly Arrow[]
}

/**
 * The graph in at most `BOXES_MAX` boxes and `ARROWS_MAX` arrows. Every deployment is in exactly one box, `asked`
 * in one of its own, and every edge between two boxes is in an arrow. States play no part, so boxes stay while states
 * change.
 */
export function foldDependencies(view: DependenciesView, asked?: string): Folded {
  const touched = new Set([asked, ...(view.touches?.deployments ?? [])])
  const sides = partedBy(view.nodes, ({ path }) => (path === asked ? 'asked' : String(touched.has(path))))
  for (let room = BOXES_MAX; ; room = Math.floor(room * 0.7)) {
    const boxes = view.nodes.length <= room ? view.nodes.map(node => [node]) : unfolded(sides, room)
    const arrows = arrowsOf(view, boxes, touched)
    if (arrows.length <= ARROWS_MAX) return { boxes, arrows }
  }
}

/** Opens boxes round by round while there is room, in each round those first that need the least of it. */
function unfolded(first: readonly Box[], room: number): readonly Box[] {
  const closed: Box[] = []
  let count = first.length
  for (let round = first; round.length > 0;) {
    const tried = round.map(box => ({ box, parts: partsOf(box) }))
    const opened: Box[] = []
    for (const { box, parts } of tried.sort((one, other) => one.parts.length - other.parts.length)) {
      // Dozens of single siblings tell no more than their pile, and would push all else out of sight.
      const isCrowd = parts.length > STRETCHES && parts.length > box.length / 2
      const fits = parts.length > 1 && !isCrowd && count + parts.length - 1 <= room
      if (fits) count += parts.length - 1
      if (fits) opened.push(...parts)
      else closed.push(box)
    }
    round = opened
  }
  const keyOf = ([node]: Box): string => node?.path ?? ''
  return closed.sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1))
}

/** By the first thing in which they differ: the step of making, the offer, the next part of the path. */
function partsOf(box: Box): readonly Box[] {
  const first = box.reduce((least, { step }) => Math.min(least, step), Infinity)
  const steps = box.reduce((most, { step }) => Math.max(most, step), 0) - first + 1
  if (steps > 1) return partedBy(box, ({ step }) => Math.floor(((step - first) * STRETCHES) / steps))
  const offers = partedBy(box, ({ uses }) => uses)
  if (offers.length > 1) return offers
  const from = folderOf(box).length + 1
  return partedBy(box, ({ path }) => path.slice(from).split('/', 1)[0])
}

/** The longest path that all are at or below; empty where they share none. */
export function folderOf(box: Box): string {
  let folder = box[0]?.path ?? ''
  for (const { path } of box)
    while (!`${path}/`.startsWith(`${folder}/`)) folder = folder.slice(0, folder.lastIndexOf('/'))
  return folder
}

function partedBy(nodes: Box, keyOf: (node: DependencyNode) => unknown): readonly Box[] {
  const parts = new Map<unknown, DependencyNode[]>()
  for (const node of nodes) {
    const key = keyOf(node)
    const part = parts.get(key)
    if (part === undefined) parts.set(key, [node])
    else part.push(node)
  }
  return [...parts.values()]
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
