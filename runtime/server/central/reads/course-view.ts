import type { CourseQuery, CourseView, CourseWave, NodeWay } from '../../../core/contract/course-views.ts'
import { isTrouble, type Standing } from '../../../core/contract/standing.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import type { CourseTrace, TracedStep, TracedWave } from './course-trace.ts'

/** A wave of so many nodes is told node by node; of a larger one, so many nodes in trouble are. */
const WAYS_MAX = 12
const TROUBLED_MAX = 6
/** Moments at which the nodes of one wave are counted. */
const COUNTS_MAX = 80

/** What a trace knew after record `atSeq`, in a size that does not grow with the fleet. */
export function courseView(trace: CourseTrace, { node, atSeq = Infinity }: CourseQuery): CourseView {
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
    ...(node === undefined || steps.length === 0 ? {} : { way: wayOf([node, steps]) }),
  }
}

type Way = readonly [node: string, steps: readonly TracedStep[]]

function waveView(wave: TracedWave, until: (steps: readonly TracedStep[]) => TracedStep[]): CourseWave {
  const ways = [...wave.nodes]
    .map(([node, steps]): Way => [node, until(steps)])
    .filter(([, steps]) => steps.length > 0)
  const troubled = ways.filter(([, steps]) => steps.some(({ is }) => isTrouble(is)))
  // A node that is still in trouble comes before one that got over it.
  const weightOf = ([, steps]: Way): number => Number(!isTrouble(steps.at(-1)?.is ?? 'offered'))
  const single =
    ways.length <= WAYS_MAX
      ? ways
      : troubled.toSorted((a, b) => weightOf(a) - weightOf(b)).slice(0, TROUBLED_MAX)
  return {
    target: wave.target,
    offeredAt: isoTime(wave.wallMs),
    nodes: ways.length,
    counts: countsOf(ways),
    ways: single.map(wayOf),
    troubled: troubled.length,
  }
}

function wayOf([node, steps]: Way): NodeWay {
  return {
    node,
    steps: steps.map(({ wallMs, is, reason }) => ({ at: isoTime(wallMs), is, ...(reason && { reason }) })),
  }
}

type Counts = Partial<Record<Standing, number>>

function countsOf(ways: readonly Way[]): CourseWave['counts'] {
  const moves = new Map<number, { readonly wallMs: number; readonly by: Counts }>()
  for (const [, steps] of ways)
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
