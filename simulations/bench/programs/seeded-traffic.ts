// Seeded traffic for the judge of failed requests. The judge is the real one, and it runs as often as in a rollout.

import {
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
  type RequestCount,
} from '../../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../../actors/domain/request-reports.ts'
import type { Random } from '../../../runtime/lib/ports/random.ts'
import { judgeRequests } from '../../../runtime/monitoring/checks/requests/judge-requests.ts'
import { SAMPLED_NODES_MAX } from '../../../runtime/monitoring/checks/requests/sample-nodes.ts'

const SLOT_S = REQUEST_SLOT_MS / 1_000
const REQUESTS_PER_S = 10
export const USUAL_RATE = 0.005
/** Every request fails during a burst. Each node has its own bursts, and the fleet has shared ones. */
const BURST = { everyS: 3_600, shortestS: 2, longestS: 10 }
/** After an activation, this rate is added. It falls to zero in a straight line. */
const WARM_UP = { rate: 0.2, lengthS: 15 }
const BAKE_S = 30
/** A wave without a verdict by then counts as stalled. */
const STALLED_S = 300
const BASELINE_S = REQUEST_SLOTS_MAX * SLOT_S

export interface WaveTraffic {
  readonly added: number
  readonly others: number
  /** The failure rate with the change. */
  readonly rate: number
  readonly warmsUp: boolean
  /** The nodes of earlier waves. The run adds this wave's nodes. */
  readonly passed?: SeededNode[]
}

export interface WaveOutcome {
  readonly ending: 'passed' | 'failed' | 'stalled'
  readonly afterS: number
}

/** Seconds since the activation. */
type Burst = readonly [fromS: number, toS: number]

export interface SeededNode {
  bursts: readonly Burst[]
  readonly recent: RequestCount[]
  readonly baseline: RequestCount[]
}

export function runWave(
  random: Random,
  { added, others, rate, warmsUp, passed = [] }: WaveTraffic,
): WaveOutcome {
  const shared = drawBursts(random)
  const nodesOf = (count: number): SeededNode[] =>
    Array.from({ length: Math.min(count, SAMPLED_NODES_MAX) }, () => ({
      bursts: [...shared, ...drawBursts(random)],
      recent: [],
      baseline: [],
    }))
  const [wave, controls] = [nodesOf(added), nodesOf(others)]
  for (const { bursts, baseline } of wave)
    for (let atS = 0; atS > -BASELINE_S; atS -= SLOT_S)
      baseline.push(drawSlot(random, atS, USUAL_RATE, bursts))
  const earlier = passed.slice(-SAMPLED_NODES_MAX)
  for (const node of earlier) node.bursts = [...shared, ...drawBursts(random)]
  passed.push(...wave)
  for (let atS = SLOT_S; atS < STALLED_S; atS += SLOT_S) {
    const warmUp = warmsUp ? WARM_UP.rate * Math.max(0, 1 - (atS - SLOT_S / 2) / WARM_UP.lengthS) : 0
    const advance = (nodes: typeof wave, own: number, hasCandidate: boolean): NodeRequests[] =>
      nodes.map(({ bursts, recent, baseline }) => {
        recent.unshift(drawSlot(random, atS, own, bursts))
        return {
          candidateMs: hasCandidate ? recent.length * REQUEST_SLOT_MS : null,
          processes: [{ process: 'web', recent: recent.slice(0, REQUEST_SLOTS_MAX), baseline }],
        }
      })
    const { verdict } = judgeRequests({
      bakeMs: BAKE_S * 1_000,
      wave: advance(wave, rate + warmUp, true),
      earlier: advance(earlier, rate, true),
      controls: advance(controls, USUAL_RATE, false),
    })
    if (verdict === 'failed' || (verdict === 'passed' && atS >= BAKE_S))
      return { ending: verdict, afterS: atS }
  }
  return { ending: 'stalled', afterS: STALLED_S }
}

function drawBursts(random: Random): readonly Burst[] {
  const spanS = BASELINE_S + STALLED_S
  return Array.from({ length: drawPoisson(random, spanS / BURST.everyS) }, () => {
    const fromS = random.fraction() * spanS - BASELINE_S
    return [fromS, fromS + BURST.shortestS + random.fraction() * (BURST.longestS - BURST.shortestS)]
  })
}

function drawSlot(random: Random, endS: number, rate: number, bursts: readonly Burst[]): RequestCount {
  const overlapsS = bursts.map(([fromS, toS]) => Math.min(toS, endS) - Math.max(fromS, endS - SLOT_S))
  const goodS = (SLOT_S - Math.max(0, ...overlapsS)) * (1 - rate)
  const failed = drawPoisson(random, REQUESTS_PER_S * (SLOT_S - goodS))
  return { total: failed + drawPoisson(random, REQUESTS_PER_S * goodS), failed }
}

/** Inverts the cumulative distribution. */
export function drawPoisson(random: Random, mean: number): number {
  let [count, chance] = [0, Math.exp(-mean)]
  for (let rest = random.fraction() - chance; rest > 0 && chance > 0; rest -= chance) chance *= mean / ++count
  return count
}
