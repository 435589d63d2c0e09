import test from 'ava'
import { QUEUES, queueTraffic } from '../../../../simulations/bench/programs/seeded-queues.ts'
import {
  type ModelRollout,
  runModelRollout,
  type Traffic,
} from '../../../../simulations/bench/programs/symptom-rollout.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'

const WAVES = [1, 2, 4]

interface Answer {
  readonly node: number
  readonly second: number
  /** For how long the node has had the change, or -1. */
  readonly ageS: number
  readonly index: number
}

/** Each node gives ten answers in a slot. */
function serve(durationOf: (answer: Answer) => number, options: Partial<ModelRollout> = {}) {
  const traffic: Traffic = (second, changedAt) =>
    changedAt.map((at, node) => ({
      durationsMs: Array.from({ length: 10 }, (_, index) =>
        durationOf({ node, second, ageS: at === undefined ? -1 : second - at, index }),
      ),
    }))
  return runModelRollout({ traffic, waves: WAVES, historyS: 300, ...options })
}

const poolOfOne = ({ ageS }: Answer): number => (ageS < 0 ? 200 : 5_300)
const HARMLESS = { ending: 'committed', afterS: 900, warnings: { length: 0 } }

test('slow answers roll back at one node after three minutes, also in a shorter bake', t => {
  for (const bakeS of [30, 300])
    t.like(serve(poolOfOne, { bakeS }), {
      reached: 1,
      afterS: 180,
      reason:
        'app got slower with the change: the median rose from 200 ms to 5.3 s, against 200 ms on the other nodes',
    })
})

test('a slow minority is described by its share', t => {
  const { reason } = serve(({ ageS, index }) => (ageS >= 0 && index < 3 ? 1_000 : 20))
  t.regex(reason ?? '', /: 30% of 360 answers took over 110 ms, against 0% before and 0% on the other nodes$/)
})

test('under warn, and without other nodes, slow answers lengthen no bake', t => {
  t.like(serve(poolOfOne, { onSlow: 'warn' }), { ending: 'committed', afterS: 900, warnings: { length: 1 } })
  t.like(serve(poolOfOne, { onSlow: 'warn', bakeS: 30 }), { ending: 'committed', afterS: 90 })
  t.like(serve(poolOfOne, { waves: [1] }), {
    afterS: 300,
    warnings: ['app got slower with the change: the median rose from 200 ms to 5.3 s'],
  })
})

test('a warm-up, a fix and answers below 100 ms stop nothing', t => {
  t.like(
    serve(({ ageS }) => (ageS >= 0 && ageS < 150 ? 2_000 : 40)),
    HARMLESS,
  )
  t.like(
    serve(({ ageS }) => (ageS < 0 ? 2_000 : 40)),
    HARMLESS,
  )
  t.like(
    serve(({ ageS }) => (ageS < 0 ? 5 : 90)),
    HARMLESS,
  )
})

/** Starts at `fromMs`, and falls steadily to `toMs`. Single answers differ by a factor of up to four. */
function warmUp(seconds: number, fromMs: number, toMs: number, seed = 0): (answer: Answer) => number {
  const random = new SeededRandom(seed)
  return ({ ageS }) =>
    (ageS < 0 ? 100 : toMs + (fromMs - toMs) * Math.max(0, 1 - ageS / seconds)) *
    4 ** (random.uint32() / 2 ** 32 - 0.5)
}

test('a warm-up of five minutes passes, also in a shorter bake', t => {
  for (const bakeS of [30, 300])
    for (let seed = 0; seed < 4; seed++)
      t.is(serve(warmUp(300, 800, 100, seed), { bakeS }).ending, 'committed')
})

test('a warm-up that ends slow rolls back soon after its end', t => {
  const { ending, reached, afterS } = serve(warmUp(300, 3_000, 600))
  t.deepEqual([ending, reached], ['rolled-back', 1])
  t.true(afterS > 300 && afterS < 600, `after ${afterS} s`)
})

test('a median that keeps falling rolls back at the progress timeout', t => {
  t.like(
    serve(({ ageS }) => (ageS < 0 ? 100 : 60_000 * 0.5 ** (ageS / 240))),
    { ending: 'rolled-back', reached: 1, afterS: 1_200 },
  )
})

test('a slow dependency stops nothing, even if the first host is always three times slower', t => {
  const { ending } = serve(({ node, second }) => (node === 0 ? 3 : 1) * (second < 0 ? 60 : 200))
  t.is(ending, 'committed')
})

function work(
  queue: keyof typeof QUEUES,
  seed: number,
  isBroken: boolean,
  options: Partial<ModelRollout> = {},
) {
  const nodes = (options.waves ?? WAVES).at(-1) ?? 0
  const traffic = queueTraffic(QUEUES[queue], new SeededRandom(seed), { nodes, jobsPerMinute: 20, isBroken })
  return runModelRollout({ traffic, waves: WAVES, ...options })
}

test('a stopped worker rolls back at one node, also in a shorter bake', t => {
  for (const bakeS of [30, 300]) {
    const { reached, afterS, reason = '' } = work('a shared queue', 1, true, { bakeS })
    t.deepEqual([reached, afterS], [1, 180])
    t.regex(
      reason,
      /^app has stopped its work mail .* counted \d+ in the three minutes before, and none for 180 s, against \d+ on/,
    )
  }
})

test('under warn, and without other nodes, a stopped worker lengthens no bake', t => {
  t.like(work('a shared queue', 1, true, { onStoppedWork: 'warn' }), { afterS: 900, warnings: { length: 1 } })
  t.like(work('a shared queue', 1, true, { waves: [1] }), { afterS: 300, warnings: { length: 1 } })
})

for (const queue of [
  'a scheduler whose leader moves',
  'a standby consumer',
  'a queue that runs empty',
] as const)
  test(`${queue} stops nothing`, t => {
    for (let seed = 0; seed < 8; seed++) t.is(work(queue, seed, false).ending, 'committed')
  })

test('work whose share varied only warns when it stops', t => {
  const traffic: Traffic = (second, changedAt) =>
    changedAt.map((_, node) => ({ jobs: node > 0 ? 3 : second < -400 ? 9 : second < 0 ? 3 : 0 }))
  t.like(runModelRollout({ traffic, waves: WAVES }), { ending: 'committed', warnings: { length: 1 } })
})
