import type { StateSketch, SketchNodeStatus } from '../contract/verdict-views.ts'
import { activePaths } from '../drawing/statechart-graph.ts'
import { type ModelNode, type ModelState, offerTo } from './rollout-harness.ts'

const SKETCH_NODES_MAX = 12

/** Summarizes a state for a drawing. */
export function sketchState(play: ModelState): StateSketch {
  const nodes = play.nodes
    .slice(0, SKETCH_NODES_MAX)
    .map(one => ({ node: one.node, is: nodeStatusOf(play, one) }))
  return { states: activePaths(play.run.value), nodes }
}

function nodeStatusOf(play: ModelState, node: ModelNode): SketchNodeStatus {
  const phase = node.counted.progress?.phase
  if (node.counted.offline) return 'offline'
  if (phase === 'staged' || phase === 'applied' || phase === 'rejected') return phase
  return offerTo(play, node) === 'nothing' ? 'waiting' : 'offered'
}
