import { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import type { Bench } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { type QueueOptions, QUEUES, queueTraffic } from '../programs/seeded-queues.ts'
import { type ModelOutcome, runModelRollout } from '../programs/symptom-rollout.ts'

const SEEDS = 200
/** The rule was chosen on lower seeds. */
const FIRST_SEED = 10_000
const WAVES = [
  [1, 2],
  [1, 2, 4],
  [1, 3, 6, 9, 12],
]

type QueueName = keyof typeof QUEUES

export const stoppedWorkBench: Bench = {
  name: 'stopped-work',
  about: 'how often onStoppedWork misjudges a change, on seeded queues with 2, 4 and 12 workers',
  run: () =>
    Promise.resolve([
      ...(Object.keys(QUEUES) as QueueName[]).map(harmless),
      { ...broken('a shared queue', 10), goals: [{ of: 'value', atLeast: 90 }] },
      broken('a shared queue', 4),
      broken('batches of five minutes, with pauses of two', 10),
    ]),
}

function harmless(queue: QueueName): Figure {
  const outcomes = [10, 60].flatMap(jobsPerMinute => rollouts(queue, { jobsPerMinute }))
  return {
    name: `harmless changes that stop: ${queue}`,
    unit: '%',
    ours: { value: percentOf(outcomes, ({ ending }) => ending !== 'committed') },
    goals: [{ of: 'value', atMost: 0.5 }],
    note: `${outcomes.length} rollouts. ${percentOf(outcomes, ({ warnings }) => warnings.length > 0).toFixed(1)} % warned`,
  }
}

function broken(queue: QueueName, jobsPerMinute: number): Figure {
  const outcomes = rollouts(queue, { jobsPerMinute, isBroken: true })
  return {
    name: `stopped workers that stop at one node: ${queue}, ${jobsPerMinute} jobs a minute`,
    unit: '%',
    ours: { value: percentOf(outcomes, ({ ending, reached }) => ending !== 'committed' && reached === 1) },
    note: `${outcomes.length} rollouts`,
  }
}

function rollouts(queue: QueueName, options: Omit<QueueOptions, 'nodes'>): readonly ModelOutcome[] {
  return WAVES.flatMap(waves =>
    Array.from({ length: SEEDS }, (_, seed) => {
      const [random, nodes] = [new SeededRandom(FIRST_SEED + seed), waves.at(-1) ?? 0]
      return runModelRollout({ waves, traffic: queueTraffic(QUEUES[queue], random, { ...options, nodes }) })
    }),
  )
}

function percentOf(outcomes: readonly ModelOutcome[], matches: (one: ModelOutcome) => boolean): number {
  return (100 * outcomes.filter(matches).length) / outcomes.length
}
