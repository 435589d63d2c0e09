import type {
  TimelineQuery,
  RolloutTimelineView,
  TimelineWave,
  NodeTimeline,
} from '../../../core/contract/timeline-views.ts'
import { isTrouble, type NodeRolloutStatus } from '../../../core/contract/node-status.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import type { TimelineTrace, TracedStep, TracedWave } from './timeline-trace.ts'

/** Waves up to the first limit list every node. Larger waves list only troubled nodes, up to the second limit. */
const NODES_LISTED_MAX = 12
const TROUBLED_MAX = 6
/** Maximum samples of a wave's node counts. */
const COUNTS_MAX = 80

/** Returns the timeline as of record `atSeq`. Its size does not grow with the number of nodes. */
export function timelineView(
  trace: TimelineTrace,
  { node, atSeq = Infinity }: TimelineQuery,
): RolloutTimelineView {
  const { group, revision, leftOut } = trace
  const until = <Mark extends { readonly seq: number }>(marks: readonly Mark[]): Mark[] =>
    marks.filter(({ seq }) => seq <= atSeq)
  const waves = until(trace.waves)
  const ended = trace.ended !== undefined && trace.ended.seq <= atSeq ? trace.ended : undefined
  const planned = ended === undefined ? (waves.at(-1)?.later ?? []) : []
  const steps = until(waves.map(({ nodes }) => nodes.get(node ?? '')).find(Boolean) ?? [])
  return {
    group,
    revision,
    ...(ended === undefined ? {} : { endedAt: isoTime(ended.wallMs) }),
    ...(ended?.isUndone === true ? { isUndone: true } : {}),
    waves: [
      ...waves.map(wave => waveView(wave, until)),
      ...planned.map(target => ({ target, nodes: 0, counts: [], ways: [], troubled: 0 })),
    ],
    phases: until(trace.phases),
    checks: until(trace.checks),
    decisions: until(trace.decisions),
    ...(leftOut === 0 ? {} : { leftOut }),
    ...(node === undefined || steps.length === 0 ? {} : { way: nodeStepsView([node, steps]) }),
  }
}

type NodeSteps = readonly [node: string, steps: readonly TracedStep[]]

function waveView(wave: TracedWave, until: (steps: readonly TracedStep[]) => TracedStep[]): TimelineWave {
  const nodeSteps = [...wave.nodes]
    .map(([node, steps]): NodeSteps => [node, until(steps)])
    .filter(([, steps]) => steps.length > 0)
  const troubled = nodeSteps.filter(([, steps]) => steps.some(({ is }) => isTrouble(is)))
  // Nodes that are still in trouble come before those that recovered.
  const weightOf = ([, steps]: NodeSteps): number => Number(!isTrouble(steps.at(-1)?.is ?? 'offered'))
  const single =
    nodeSteps.length <= NODES_LISTED_MAX
      ? nodeSteps
      : troubled.toSorted((a, b) => weightOf(a) - weightOf(b)).slice(0, TROUBLED_MAX)
  return {
    target: wave.target,
    offeredAt: isoTime(wave.wallMs),
    nodes: nodeSteps.length,
    counts: countsOf(nodeSteps),
    ways: single.map(nodeStepsView),
    troubled: troubled.length,
  }
}

function nodeStepsView([node, steps]: NodeSteps): NodeTimeline {
  return {
    node,
    steps: steps.map(({ wallMs, is, reason }) => ({ at: isoTime(wallMs), is, ...(reason && { reason }) })),
  }
}

type Counts = Partial<Record<NodeRolloutStatus, number>>

function countsOf(nodeSteps: readonly NodeSteps[]): TimelineWave['counts'] {
  const moves = new Map<number, { readonly wallMs: number; readonly by: Counts }>()
  for (const [, steps] of nodeSteps)
    for (const [index, { seq, wallMs, is }] of steps.entries()) {
      const move = moves.get(seq) ?? { wallMs, by: {} as Counts }
      moves.set(seq, move)
      const was = steps[index - 1]?.is
      move.by[is] = (move.by[is] ?? 0) + 1
      if (was !== undefined) move.by[was] = (move.by[was] ?? 0) - 1
    }
  const every = Math.ceil(moves.size / COUNTS_MAX)
  const counts = new Map<string, number>()
  return [...moves]
    .sort(([a], [b]) => a - b)
    .flatMap(([, { wallMs, by }], index) => {
      for (const [is, more] of Object.entries(by)) counts.set(is, (counts.get(is) ?? 0) + more)
      if (index % every !== 0 && index !== moves.size - 1) return []
      return { at: isoTime(wallMs), nodes: Object.fromEntries([...counts].filter(([, count]) => count > 0)) }
    })
}
