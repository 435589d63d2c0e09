/*
 * Finds named work that has stopped with the change. Every sampled node must have done it in both halves of the three
 * minutes before. That excludes a standby, and a scheduler whose leader moves. An empty queue stops everywhere.
 */
import { WORK_SLOT_MS } from '../../../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../../../actors/domain/request-reports.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { type Symptom, SYMPTOM_LASTS_MS } from './symptom.ts'

/** In slots. */
const LASTING = SYMPTOM_LASTS_MS / WORK_SLOT_MS
const MINUTE = 60_000 / WORK_SLOT_MS
const PERIOD = LASTING / 2
/** The work that the wave must have done before, and that its share of the work would have been since. */
const OWN_MIN = 10
/** The work that the other nodes must have done since it stopped. */
const OTHERS_MIN = 30
/** A bake continues once the wave's share would have been this much. */
const SUSPECT_MIN = 3

/** By how much a node's share may vary, apart from chance. */
const SHARE_NOISE = 0.1
/** In standard deviations. A higher value would roll back more harmless changes. */
const STEADY_Z = 1

type Counts = readonly number[]

export interface WorkEvidence {
  readonly changed: readonly NodeRequests[]
  readonly unchanged: readonly NodeRequests[]
  /** The other nodes with the change. */
  readonly peers: readonly NodeRequests[]
}

export function stoppedWorkOf(evidence: WorkEvidence): readonly Symptom[] {
  // Every node must have the name, so one node lists them all.
  const candidates = new Map(
    evidence.changed.flatMap(({ work = [] }) => work.map(one => [one.process, one.names])),
  )
  return [...candidates].flatMap(([process, names]) =>
    names.flatMap(({ name }) => judgeWork(evidence, process, name) ?? []),
  )
}

function judgeWork(
  { changed, unchanged, peers }: WorkEvidence,
  process: string,
  name: string,
): Symptom | undefined {
  const rowsOf = (nodes: readonly NodeRequests[]) =>
    nodes.flatMap(({ candidateMs, work }) => {
      const names = work?.find(one => one.process === process)?.names
      const counts = names && (names.find(one => one.name === name)?.counts ?? [])
      return counts ? { counts, age: Math.floor((candidateMs ?? 0) / WORK_SLOT_MS) } : []
    })
  const own = rowsOf(changed).map(row => ({ ...row, idle: row.counts.findIndex(count => count > 0) }))
  // Work that was under way may end in the first minute.
  if (!own.every(({ counts, age, idle }) => idle >= age - MINUTE && didBefore(counts, age))) return undefined
  const age = Math.min(...own.map(one => one.age))
  const idle = Math.min(age, ...own.map(one => one.idle))
  const before = own.reduce((sum, one) => sum + total([one.counts], one.age + 1, LASTING), 0)
  const [controls = [], further = []] = [unchanged, peers].map(nodes => rowsOf(nodes).map(one => one.counts))
  if (before < OWN_MIN || ![...controls, ...further].every(counts => didBefore(counts, age))) return undefined
  const others = controls.length > 0 ? controls : further
  const isLasting = idle >= LASTING
  const stopped = `${visibleText(process)} has stopped its work ${visibleText(name)} with the change: it counted ${before} in the three minutes before, and none for ${idle * (WORK_SLOT_MS / 1_000)} s`
  if (others.length === 0) return { text: stopped, process, isProven: isLasting, mayStop: false }
  // A batch that ends during a restart is older than this window.
  const window = Math.min(idle, Math.max(MINUTE, idle - MINUTE))
  const since = total(others, 0, window)
  const share = (since * before) / total(others, age + 1, LASTING)
  if (share < SUSPECT_MIN || others.some(one => total([one], 0, PERIOD + 1) === 0)) return undefined
  const isProven = isLasting && since >= OTHERS_MIN && share >= OWN_MIN
  const text = `${stopped}, against ${total(others, 0, idle)} on the other nodes`
  // Later, too little of the time before the change is left. More time also proves nothing about rare work.
  const isRecent = idle < 2 * LASTING
  const mayStop =
    isRecent &&
    controls.length > 0 &&
    hadSteadyShares([...own.map(one => one.counts), ...controls].map(one => periodsOf(one, age)))
  return { text, process, isProven, mayStop }
}

/** Returns the work in each period before the slot `age`, back to the first count. It covers at least three minutes. */
function periodsOf(counts: Counts, age: number): Counts {
  const length = Math.max(LASTING / PERIOD, Math.floor((counts.length - age - 1) / PERIOD))
  return Array.from({ length }, (_, index) => total([counts], age + 1 + index * PERIOD, PERIOD))
}

function didBefore(counts: Counts, age: number): boolean {
  return [0, PERIOD].every(start => total([counts], age + 1 + start, PERIOD) > 0)
}

/**
 * Whether each node kept its share of the work, by a chi-squared test. That holds for a shared queue and for a schedule
 * on every node. Work that is tied to a node, such as a tenant's partition, can pause there without any change.
 */
function hadSteadyShares(nodes: readonly Counts[]): boolean {
  const length = Math.min(...nodes.map(one => one.length))
  const periods = Array.from({ length }, (_, at) => ({ at, sum: total(nodes, at, 1) })).filter(
    ({ sum }) => sum > 0,
  )
  const all = total(nodes, 0, length)
  const deviations = nodes.flatMap(node =>
    periods.map(({ at, sum }) => {
      const expected = (sum * total([node], 0, length)) / all
      return ((node[at] ?? 0) - expected) ** 2 / (expected + (SHARE_NOISE * expected) ** 2)
    }),
  )
  const freedom = (nodes.length - 1) * (periods.length - 1)
  return total([deviations], 0, Infinity) < freedom + STEADY_Z * Math.sqrt(2 * freedom)
}

function total(all: readonly Counts[], start: number, length: number): number {
  return all.flatMap(counts => counts.slice(start, start + length)).reduce((sum, count) => sum + count, 0)
}
