import test from 'ava'
import { ours, runSpread } from './detection-table.ts'
import { quantile } from '../kit/statistics.test.kit.ts'

const full = process.env.KONOR_TEST === 'full'
const LOSS = 0.25

/** Goals for the median time to reach all members, in ms. Digest comparison repairs updates that gossip misses. */
const GOALS: readonly (readonly [members: number, runs: number, medianMs: number])[] = full
  ? [
      [10, 1_000, 200],
      [100, 300, 450],
      // At this size, refuted suspicions fill the datagrams and compete with the change.
      [1_000, 15, 1_200],
    ]
  : [
      [10, 200, 200],
      [100, 30, 450],
    ]

for (const [members, runs, medianMs] of GOALS) {
  test(`${members} members: a change reaches all members despite 25% datagram loss`, t => {
    t.timeout(600_000)
    const spreads = Array.from({ length: runs }, (_, run) =>
      runSpread(ours('lan'), members, `lossy ${members}/${run}`, { loss: LOSS }),
    )
    const times = spreads.map(({ allMs }) => allMs)
    t.true(quantile(times, 0.5) <= medianMs, `${quantile(times, 0.5)}`)
    // A run ends after a minute. A member that gossip missed must learn of the change earlier, through a digest.
    t.true(quantile(times, 1) < 30_000, `${quantile(times, 1)}`)
  })
}
