import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import type { StateConfig } from '../../../actors/vocabulary/chart.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Placed } from './chart-drawing.ts'
import { type GraphNode, graphOf } from './chart-graph.ts'
import type { Options } from './chart-ways.ts'

/** The layout that browsers load for the inspector: it comes with the package, and is written for a worker. */
const LAYOUT = fileURLToPath(new URL('../../../inspector/assets/elk-worker.js', import.meta.url))

interface Answer {
  readonly data: { readonly data?: Placed; readonly error?: unknown }
}

interface WorkerScope {
  onmessage(message: { readonly data: object }): void
  postMessage(answer: Answer['data']): void
}

/** Places a chart in this process, for a file. */
export function layOutHere(chart: StateConfig, options?: Options): Placed {
  return placeHere(graphOf(chart, { options, isSpelledOut: true }))
}

export function placeHere(graph: GraphNode): Placed {
  let answer: Answer['data'] = {}
  const scope: WorkerScope = {
    onmessage: () => undefined,
    postMessage: given => (answer = given),
  }
  compileFunction(layoutText(), ['self'])(scope)
  scope.onmessage({ data: { id: 0, cmd: 'register', algorithms: ['layered'] } })
  scope.onmessage({ data: { id: 1, cmd: 'layout', graph, layoutOptions: {}, options: {} } })
  if (answer.data !== undefined) return answer.data
  throw new KonorError('KONOR_CLI_USAGE', 'cannot draw this as SVG: omit -o svg for text output', {
    cause: answer.error,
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
