import { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import { mean } from '../../kit/statistics.test.kit.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { runWave, type SeededNode, USUAL_RATE, type WaveOutcome } from '../programs/seeded-traffic.ts'

const ROLLOUTS = 2_000
/** The judge's constants were chosen on lower seeds. */
const FIRST_SEED = 10_000
const FOUND_WITHIN_S = 45

export const requestVerdictsBench: Bench = {
  name: 'request-verdicts',
  about:
    'how often guarded misjudges a change, on seeded traffic of 10 requests a second per node with 0.5 % errors',
  run: () =>
    Promise.resolve([
      goodChanges(4),
      goodChanges(1_000),
      { ...badChanges(0.1), goals: [{ of: 'value', atLeast: 95 }] },
      badChanges(0.05),
      badChanges(0.02),
    ]),
}

function goodChanges(nodes: number): Figure {
  const reached = [1, nodes / 2, nodes]
  const rollouts = Array.from({ length: ROLLOUTS }, (_, seed) => {
    const random = new SeededRandom(FIRST_SEED + seed)
    const passed: SeededNode[] = []
    return reached.map((count, index) =>
      runWave(random, {
        added: count - (reached[index - 1] ?? 0),
        others: nodes - count,
        rate: USUAL_RATE,
        warmsUp: true,
        passed,
      }),
    )
  })
  const share = (ending: WaveOutcome['ending']): number =>
    percentOf(rollouts, waves => waves.some(one => one.ending === ending))
  const bakeS = Math.round(mean(rollouts.flat().map(({ afterS }) => afterS)))
  return {
    name: `good changes that roll back, ${nodes} nodes`,
    unit: '%',
    ours: { value: share('failed') },
    goals: [{ of: 'value', atMost: 1 }],
    note: `${ROLLOUTS} rollouts of three waves. ${share('stalled')} % stalled, and a bake of 30 s took ${bakeS} s on average`,
  }
}

/** A warm-up would add failures, and make the change easier to find. */
function badChanges(rate: number): Figure {
  const waves = Array.from({ length: ROLLOUTS }, (_, seed) =>
    runWave(new SeededRandom(FIRST_SEED + seed), { added: 1, others: 3, rate, warmsUp: false }),
  )
  return {
    name: `a rise to ${rate * 100} % on one canary, found within ${FOUND_WITHIN_S} s`,
    unit: '%',
    ours: {
      value: percentOf(waves, ({ ending, afterS }) => ending === 'failed' && afterS <= FOUND_WITHIN_S),
    },
    note: `${percentOf(waves, ({ ending }) => ending === 'passed')} % passed the canary`,
  }
}

function percentOf<Item>(items: readonly Item[], matches: (item: Item) => boolean): number {
  return (100 * items.filter(matches).length) / items.length
}
