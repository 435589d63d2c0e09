import { PRESETS, type PresetName } from '../../runtime/network/gossip/core/config.ts'
import { mean, quantile } from '../kit/statistics.test.kit.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { createCluster, type Protocol } from './cluster.ts'
import { MEMBERLIST_LAN } from './memberlist/memberlist-config.ts'
import type { NetworkOptions } from './network.ts'

/** Results for one protocol and cluster size over many seeds. Times are in ms. */
export interface DetectionRow {
  readonly protocol: string
  readonly members: number
  readonly runs: number
  readonly firstSuspectMeanMs: number
  readonly firstDeadMeanMs: number
  readonly firstDeadP99Ms: number
  readonly allDeadP99Ms: number
  readonly spreadMedianMs: number
  readonly spreadP99Ms: number
  readonly datagramsPerSecond: number
  readonly bytesPerSecond: number
  readonly copiesPerUpdate: number
  readonly falseDeaths: number
}

export const PEER: Protocol = { kind: 'memberlist', name: 'memberlist', config: MEMBERLIST_LAN }

export function ours(preset: PresetName): Protocol {
  return { kind: 'ours', name: preset, config: PRESETS[preset] }
}

/** Results for one seed. */
export interface DetectionRun {
  readonly crash: CrashRun
  readonly spread: SpreadRun
}

/** Crashes a member in one cluster, and disseminates a change in another. */
export function detectOnce(protocol: Protocol, members: number, seed: string): DetectionRun {
  return { crash: runCrash(protocol, members, seed), spread: runSpread(protocol, members, seed) }
}

export function measureDetection(protocol: Protocol, members: number, runs: number): DetectionRow {
  const seeds = Array.from({ length: runs }, (_, run) => `${members}/${run}`)
  return summariseDetection(
    protocol.name,
    members,
    seeds.map(seed => detectOnce(protocol, members, seed)),
  )
}

export function summariseDetection(
  protocol: string,
  members: number,
  runs: readonly DetectionRun[],
): DetectionRow {
  const crashes = runs.map(({ crash }) => crash)
  const spreads = runs.map(({ spread }) => spread)
  const dead = crashes.map(run => run.firstDeadMs)
  const spread = spreads.map(run => run.allMs)
  return {
    protocol,
    members,
    runs: runs.length,
    firstSuspectMeanMs: mean(crashes.map(run => run.firstSuspectMs)),
    firstDeadMeanMs: mean(dead),
    firstDeadP99Ms: quantile(dead, 0.99),
    allDeadP99Ms: quantile(
      crashes.map(run => run.allDeadMs),
      0.99,
    ),
    spreadMedianMs: quantile(spread, 0.5),
    spreadP99Ms: quantile(spread, 0.99),
    datagramsPerSecond: mean(crashes.map(run => run.datagramsPerSecond)),
    bytesPerSecond: mean(crashes.map(run => run.bytesPerSecond)),
    copiesPerUpdate: mean(spreads.map(run => run.extraDatagrams)),
    falseDeaths: crashes.reduce((sum, run) => sum + run.falseDeaths, 0),
  }
}

interface Goal {
  readonly deadMeanMs: number
  readonly deadP99Ms: number
}

/** Detection goals in ms, by preset and cluster size. */
export const DETECTION_GOALS: Readonly<Record<'lan' | 'fast', Readonly<Record<number, Goal>>>> = {
  lan: {
    10: { deadMeanMs: 4_900, deadP99Ms: 7_700 },
    100: { deadMeanMs: 7_900, deadP99Ms: 11_500 },
    1_000: { deadMeanMs: 10_900, deadP99Ms: 14_400 },
    10_000: { deadMeanMs: 13_900, deadP99Ms: 17_000 },
  },
  fast: {
    10: { deadMeanMs: 2_900, deadP99Ms: 4_200 },
    100: { deadMeanMs: 5_000, deadP99Ms: 6_800 },
    1_000: { deadMeanMs: 7_000, deadP99Ms: 8_700 },
    10_000: { deadMeanMs: 9_000, deadP99Ms: 10_900 },
  },
}

/** Goals for the time until all members receive a change, in ms, by cluster size. */
export const SPREAD_GOALS: Readonly<Record<number, { readonly medianMs: number; readonly p99Ms: number }>> = {
  10: { medianMs: 100, p99Ms: 400 },
  100: { medianMs: 300, p99Ms: 650 },
  1_000: { medianMs: 500, p99Ms: 750 },
  10_000: { medianMs: 700, p99Ms: 900 },
}

export interface CrashRun {
  /** From the crash to the first suspicion. */
  readonly firstSuspectMs: number
  /** From the crash to the first declaration of death. */
  readonly firstDeadMs: number
  /** From the first declaration until all live members have declared it dead. */
  readonly allDeadMs: number
  /** Number of times that a live member was declared dead. */
  readonly falseDeaths: number
  /** Traffic per member and second before the crash. */
  readonly datagramsPerSecond: number
  readonly bytesPerSecond: number
}

/** Minimum quiet time before the crash. Traffic is measured during it. */
const CRASH_WARM_UP_MS = 5_000
/**
 * Randomizes the crash time over several probe passes in a small cluster. A large cluster is still far from its second
 * pass.
 */
const CRASH_JITTER_MS = 40_000
const CRASH_JITTER_MEMBERS_MAX = 200
/** The run fails if detection takes longer than this. */
const CRASH_TIMEOUT_MS = 120_000

/** Crashes one member of an idle cluster at a random time. */
function runCrash(protocol: Protocol, members: number, seed: string, network: NetworkOptions = {}): CrashRun {
  const victim = 0
  const spreadMs = members <= CRASH_JITTER_MEMBERS_MAX ? CRASH_JITTER_MS : 0
  const warmUpMs = CRASH_WARM_UP_MS + new SeededRandom(`${seed}/crash`).fraction() * spreadMs
  let firstSuspectMs = NaN
  let firstDeadMs = NaN
  let allDeadMs = NaN
  let falseDeaths = 0
  const convinced = new Set<number>()
  const cluster = createCluster(protocol, {
    members,
    seed,
    network,
    onViewChange: (observer, viewChange, subject, nowMs) => {
      if (viewChange === 'dead' && subject !== victim) falseDeaths++
      if (subject !== victim || observer === victim) return
      if (viewChange === 'suspect' && Number.isNaN(firstSuspectMs)) firstSuspectMs = nowMs
      if (viewChange !== 'dead') return
      if (convinced.size === 0) firstDeadMs = nowMs
      convinced.add(observer)
      allDeadMs = nowMs
    },
  })
  cluster.runUntil(warmUpMs)
  const { datagrams, bytes } = cluster.traffic
  cluster.crash(victim)
  cluster.runUntil(warmUpMs + CRASH_TIMEOUT_MS, () => convinced.size === members - 1)
  return {
    firstSuspectMs: firstSuspectMs - warmUpMs,
    firstDeadMs: firstDeadMs - warmUpMs,
    allDeadMs: convinced.size === members - 1 ? allDeadMs - firstDeadMs : Infinity,
    falseDeaths,
    datagramsPerSecond: (datagrams * 1_000) / (members * warmUpMs),
    bytesPerSecond: (bytes * 1_000) / (members * warmUpMs),
  }
}

export interface SpreadRun {
  /** Time until the last member receives the change. Infinity on a timeout. */
  readonly allMs: number
  /** Mean number of datagrams that each member sent above its steady traffic. */
  readonly extraDatagrams: number
}

const SPREAD_WARM_UP_MS = 3_000
const SPREAD_TIMEOUT_MS = 60_000

/** Changes one member's metadata, and measures the time and the datagrams needed to reach all others. */
export function runSpread(
  protocol: Protocol,
  members: number,
  seed: string,
  network: NetworkOptions = {},
): SpreadRun {
  const received = new Set<number>()
  let lastMs = 0
  const cluster = createCluster(protocol, {
    members,
    seed,
    network,
    onViewChange: (observer, viewChange, subject, nowMs) => {
      if (viewChange !== 'updated' || subject !== 0) return
      received.add(observer)
      lastMs = nowMs
    },
  })
  cluster.runUntil(SPREAD_WARM_UP_MS)
  const steady = cluster.traffic.datagrams / SPREAD_WARM_UP_MS
  cluster.update(0)
  const before = cluster.traffic.datagrams
  cluster.runUntil(SPREAD_WARM_UP_MS + SPREAD_TIMEOUT_MS, () => received.size === members - 1)
  const allMs = received.size === members - 1 ? lastMs - SPREAD_WARM_UP_MS : Infinity
  // Let the queued updates drain.
  const settleMs = cluster.nowMs + 3_000
  cluster.runUntil(settleMs)
  const extra = cluster.traffic.datagrams - before - steady * (settleMs - SPREAD_WARM_UP_MS)
  return { allMs, extraDatagrams: extra / members }
}
