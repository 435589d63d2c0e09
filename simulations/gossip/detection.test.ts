import test from 'ava'
import {
  DETECTION_GOALS,
  detectOnce,
  measureDetection,
  ours,
  PEER,
  SPREAD_GOALS,
  summariseDetection,
} from './detection-table.ts'
import { MEMBERLIST_LAN, peerSuspicionMs } from './memberlist/memberlist-config.ts'

/** These tests use virtual time and fixed seeds, so the results are the same on every machine. */
const full = process.env.KONOR_TEST === 'full'
/** Fewer runs are too small a sample for the 99th percentile. */
const P99_RUNS_MIN = 300
const SIZES: readonly (readonly [members: number, runs: number])[] = full
  ? [
      [10, 1_000],
      [100, 300],
      [1_000, 100],
    ]
  : [
      [10, 100],
      [100, 10],
    ]

/**
 * How many runs may exceed a true 99th percentile: 1% plus three standard deviations. The goals are close to the true
 * percentiles, so a sample's own percentile often exceeds them by chance.
 */
const lateRunsMax = (runs: number): number => 0.01 * runs + 3 * Math.sqrt(0.01 * 0.99 * runs)

for (const [members, runs] of SIZES) {
  let measured: ReturnType<typeof measureDetection> | undefined
  const ofPeer = () => (measured ??= measureDetection(PEER, members, runs))

  test(`${members} members: the memberlist model matches its formulas`, t => {
    t.timeout(3_600_000)
    const row = ofPeer()
    const expectedMs = 2_000 + peerSuspicionMs(MEMBERLIST_LAN, members)
    t.true(Math.abs(row.firstDeadMeanMs / expectedMs - 1) < 0.06, `${row.firstDeadMeanMs} ≈ ${expectedMs}`)
    t.true(Math.abs(row.datagramsPerSecond - 2) < 0.1)
    t.is(row.falseDeaths, 0)
  })

  test(`${members} members: lan and fast meet their detection goals and beat memberlist`, t => {
    t.timeout(3_600_000)
    const peer = ofPeer()
    for (const preset of ['lan', 'fast'] as const) {
      const results = Array.from({ length: runs }, (_, run) =>
        detectOnce(ours(preset), members, `${members}/${run}`),
      )
      const row = summariseDetection(preset, members, results)
      const goal = DETECTION_GOALS[preset][members]
      const spread = SPREAD_GOALS[members]
      t.true(row.firstDeadMeanMs <= (goal?.deadMeanMs ?? 0), `${preset} mean ${row.firstDeadMeanMs}`)
      const late = results.filter(({ crash }) => !(crash.firstDeadMs <= (goal?.deadP99Ms ?? 0))).length
      if (runs >= P99_RUNS_MIN)
        t.true(late <= lateRunsMax(runs), `${preset}: ${late} of ${runs} runs were late`)
      t.true(row.spreadMedianMs <= (spread?.medianMs ?? 0), `${preset} spread ${row.spreadMedianMs}`)
      t.true(row.spreadP99Ms <= (spread?.p99Ms ?? 0), `${preset} spread p99 ${row.spreadP99Ms}`)
      t.true(row.firstDeadMeanMs < 0.85 * peer.firstDeadMeanMs)
      t.true(row.spreadMedianMs < 0.5 * peer.spreadMedianMs)
      t.is(row.falseDeaths, 0)
    }
  })

  test(`${members} members: lan sends about as many datagrams as memberlist`, t => {
    t.timeout(3_600_000)
    const row = measureDetection(ours('lan'), members, runs / 4)
    t.true(row.datagramsPerSecond <= 2.1, `${row.datagramsPerSecond} datagrams`)
    t.true(row.bytesPerSecond <= 600, `${row.bytesPerSecond} bytes`)
    t.true(row.copiesPerUpdate <= 4 * Math.ceil(Math.log10(members + 1)) * 1.05)
  })
}
