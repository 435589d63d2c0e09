import { isTestOnly } from './layers.ts'
import type { SourceFile } from './project-files.ts'

/** An import between two folders, with its first occurrence. */
interface Edge {
  readonly from: string
  readonly to: string
  readonly evidence: string
}

/**
 * Returns the import cycles between the direct subfolders of `parent`, ignoring tests. Each lists its imports in
 * order. Folders in a cycle are effectively one module, so move their shared code below both, behind a port.
 */
export function findFolderCycles(files: readonly SourceFile[], parent: string): string[] {
  const edges = folderEdges(files, parent)
  const found = new Map<string, string>()
  for (const start of edges.keys()) {
    const cycle = shortestCycle(edges, start)
    if (cycle === undefined) continue
    const key = cycle
      .map(edge => edge.from)
      .toSorted()
      .join(' ')
    const details = cycle.map(edge => `  ${edge.from} → ${edge.to}: ${edge.evidence}`).join('\n')
    if (!found.has(key))
      found.set(key, `${[...cycle.map(edge => edge.from), cycle[0]?.from ?? ''].join(' → ')}\n${details}`)
  }
  return [...found.values()]
}

function folderEdges(files: readonly SourceFile[], parent: string): Map<string, Map<string, Edge>> {
  const edges = new Map<string, Map<string, Edge>>()
  for (const file of files) {
    const from = folderBelow(file.path, parent)
    if (from === undefined || isTestOnly(file.path)) continue
    for (const { target, line } of file.imports) {
      const to = folderBelow(target, parent)
      if (to === undefined || to === from) continue
      const outgoing = edges.get(from) ?? new Map<string, Edge>()
      edges.set(from, outgoing)
      if (!outgoing.has(to))
        outgoing.set(to, { from, to, evidence: `${file.path}:${line} imports ${target}` })
    }
  }
  return edges
}

function folderBelow(path: string, parent: string): string | undefined {
  if (!path.startsWith(`${parent}/`)) return undefined
  const [name, ...rest] = path.slice(parent.length + 1).split('/')
  return rest.length === 0 ? undefined : name
}

/** Finds the shortest cycle through `start` by breadth-first search. */
function shortestCycle(edges: Map<string, Map<string, Edge>>, start: string): Edge[] | undefined {
  const queue: Edge[][] = [...(edges.get(start)?.values() ?? [])].map(edge => [edge])
  const seen = new Set<string>()
  for (let chain = queue.shift(); chain !== undefined; chain = queue.shift()) {
    const at = chain.at(-1)?.to
    if (at === start) return chain
    if (at === undefined || seen.has(at)) continue
    seen.add(at)
    for (const edge of edges.get(at)?.values() ?? []) queue.push([...chain, edge])
  }
  return undefined
}

/**
 * Returns the shortest import chain from files under `from` to each forbidden folder or package that they load. Type
 * imports load nothing and are ignored.
 */
export function findLoads(
  files: readonly SourceFile[],
  from: string,
  forbidden: readonly string[],
): string[] {
  const byPath = new Map(files.map(file => [file.path, file]))
  const starts = files.filter(file => file.path.startsWith(`${from}/`) && !isTestOnly(file.path))
  const queue = starts.map(file => [file.path])
  const seen = new Set(starts.map(file => file.path))
  const chains = new Map<string, string>()
  for (let chain = queue.shift(); chain !== undefined; chain = queue.shift()) {
    for (const found of byPath.get(chain.at(-1) ?? '')?.imports ?? []) {
      if (found.typeOnly || seen.has(found.target)) continue
      seen.add(found.target)
      const longer = [...chain, found.target]
      const hit = forbidden.find(name => found.target === name || found.target.startsWith(`${name}/`))
      if (hit === undefined) queue.push(longer)
      else if (!chains.has(hit)) chains.set(hit, longer.join('\n    → '))
    }
  }
  return [...chains.values()]
}
