import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import type { StateConfig } from '../../../actors/domain/statechart.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { PlacedNode } from './statechart-drawing.ts'
import { type GraphNode, buildLayoutGraph } from './statechart-graph.ts'
import type { Options } from './statechart-arcs.ts'

/** The ELK bundle that the inspector loads. It ships with the package and expects to run in a web worker. */
const LAYOUT = fileURLToPath(new URL('../../../inspector/assets/elk-worker.js', import.meta.url))

interface WorkerResponse {
  readonly data: { readonly data?: PlacedNode; readonly error?: unknown }
}

interface WorkerScope {
  onmessage(message: { readonly data: object }): void
  postMessage(response: WorkerResponse['data']): void
}

/** Lays out a statechart in this process, for file output. */
export function layOutInProcess(chart: StateConfig, options?: Options): PlacedNode {
  return layOutGraph(buildLayoutGraph(chart, { options }))
}

export function layOutGraph(graph: GraphNode): PlacedNode {
  let response: WorkerResponse['data'] = {}
  const scope: WorkerScope = {
    onmessage: () => undefined,
    postMessage: given => (response = given),
  }
  compileFunction(layoutText(), ['self'])(scope)
  scope.onmessage({ data: { id: 0, cmd: 'register', algorithms: ['layered'] } })
  scope.onmessage({ data: { id: 1, cmd: 'layout', graph, layoutOptions: {}, options: {} } })
  if (response.data !== undefined) return response.data
  throw new KonorError('KONOR_CLI_USAGE', 'cannot draw this as SVG: omit -o svg for text output', {
    cause: response.error,
  })
}

function layoutText(): string {
  try {
    return readFileSync(LAYOUT, 'utf8')
  } catch (cause) {
    throw new KonorError('KONOR_CLI_USAGE', 'drawing requires the inspector build: run npm run build', {
      cause,
    })
  }
}
