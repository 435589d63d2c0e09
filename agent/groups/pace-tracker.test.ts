import test from 'ava'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { StoredRequests } from '../store/group-record.ts'
import { RegressionDetector } from './regression-detector.ts'
import { ruleAt } from './regression-rule.ts'

/** Seconds, and the successes, refusals and failures that each of them has on average. */
type Phase = readonly [seconds: number, successes: number, refused: number, failed?: number]

const SEEDS = Array.from({ length: 10 }, (_, seed) => seed)
const HOUR = 3_600

/** Serves random arrivals for five minutes on revision 1, and then activates revision 2. */
function start(seed: number, successes: number, refused: number) {
  const random = new SeededRandom(seed)
  let [detector, nowMs, commitMs, wasFlagged] = [new RegressionDetector(0), 0, Infinity, false]
  const uniform = (): number => random.uint32() / 2 ** 32
  const draw = (mean: number): number => {
    let count = 0
    for (let product = uniform(); product > Math.exp(-mean); product *= uniform()) count++
    return count
  }
  const serve = (...phases: readonly Phase[]) => {
    for (const [seconds, ...means] of phases)
      for (let second = 0; second < seconds; second++) {
        const [good = 0, refused = 0, failed = 0] = means.map(mean => draw(mean ?? 0))
        const total = good + refused + failed
        if (total > 0) detector.add({ total, failed, refused }, nowMs)
        nowMs += 1_000
        detector.judge(nowMs, nowMs < commitMs ? undefined : ruleAt(nowMs - commitMs, true))
        wasFlagged ||= detector.status(nowMs).flag !== undefined
      }
    return { wasFlagged, flag: detector.status(nowMs).flag }
  }
  detector.follow({ revision: 1, isExempt: false, cleared: [] })
  serve([300, successes, refused])
  detector.follow({ revision: 2, isExempt: false, cleared: [] })
  return {
    serve,
    commit: () => void (commitMs = nowMs),
    restart(edit = (stored: StoredRequests) => stored) {
      detector = new RegressionDetector(nowMs, edit({ process: 'web', ...detector.status(nowMs) }))
    },
  }
}

const HARMLESS: Record<string, readonly [successes: number, refused: number, ...Phase[]]> = {
  'a scanner': [2, 0, [20, 2, 0], [600, 2, 5]],
  'a scanner on a quiet service': [0.2, 0, [600, 0.2, 5]],
  'steady refusals after the users went home': [10, 1, [60, 10, 1], [HOUR, 0, 1]],
  'a scanner that comes and goes': [
    2,
    0,
    ...SEEDS.flatMap((): Phase[] => [
      [60, 2, 20],
      [20, 2, 0],
    ]),
  ],
  'a crawler at night': [10, 0, [HOUR, 5, 0], [HOUR, 1, 0], [HOUR, 1, 20]],
  'a crawler that outlasts the users': [10, 0, [HOUR, 10, 20], [HOUR, 1, 20]],
}

for (const [situation, [successes, refused, ...phases]] of Object.entries(HARMLESS))
  test(`no flag follows ${situation}`, t => {
    for (const seed of SEEDS) {
      const { commit, serve } = start(seed, successes, refused)
      commit()
      t.false(serve(...phases).wasFlagged, `seed ${seed}`)
    }
  })

const HARMFUL: typeof HARMLESS = {
  'a wrong signing key': [10, 0, [45, 0, 10]],
  'a wrong key on a quiet service': [0.2, 0, [180, 0, 0.2]],
  'a wrong key whose users give up': [10, 0.1, [60, 0, 1]],
  'a wrong key beside many usual refusals': [4, 6, [90, 0, 10]],
  'a wrong key during a scan': [5, 0, [300, 5, 10], [120, 0, 15]],
  'a wrong key soon after a scan': [5, 0, [300, 5, 40], [30, 5, 0], [60, 0, 5]],
  'a wrong key after hours without requests': [10, 0, [3 * HOUR, 0, 0], [1_000, 0, 10]],
  'a key that expires at night': [10, 0, [3 * HOUR, 1, 0], [1_000, 0, 1]],
  'sessions that expire over half an hour': [10, 0, ...SEEDS.map((step): Phase => [180, 9 - step, 1 + step])],
}

for (const [situation, [successes, refused, ...phases]] of Object.entries(HARMFUL))
  test(`a flag follows ${situation}`, t => {
    for (const seed of SEEDS) {
      const { commit, serve } = start(seed, successes, refused)
      commit()
      t.like(serve(...phases).flag, { onset: 2, isRefusing: true }, `seed ${seed}`)
    }
  })

test('refusals that began long before the commit are flagged after it, also by a restarted agent', t => {
  for (const isRestarted of [false, true]) {
    const { commit, serve, restart } = start(1, 10, 0)
    serve([HOUR, 2, 8])
    if (isRestarted) restart()
    commit()
    t.is(serve([60, 2, 8]).flag?.onset, 2)
  }
})

test('a restarted agent keeps the pace, and learns it if the stored baseline has none', t => {
  const withoutPace = (stored: StoredRequests): StoredRequests => {
    const { pace: _, ...rest } = stored
    return rest
  }
  const isFlagged = (edit: typeof withoutPace | undefined, ...phases: Phase[]): boolean => {
    const { commit, serve, restart } = start(1, 10, 0)
    commit()
    restart(edit)
    return serve(...phases).wasFlagged
  }
  t.false(isFlagged(undefined, [120, 10, 30]))
  t.false(isFlagged(withoutPace, [30, 10, 0], [120, 10, 30]))
  t.true(isFlagged(withoutPace, [45, 0, 10]))
})

test('a flag outlasts the users, and clears when they succeed during a scan', t => {
  const { commit, serve } = start(1, 10, 1)
  commit()
  t.truthy(serve([45, 0, 11], [HOUR, 0, 1]).flag)
  t.falsy(serve([60, 10, 30]).flag)
})

test('failures during a scan are flagged as failures, and refusals in their place are no recovery', t => {
  const { commit, serve } = start(1, 10, 0)
  commit()
  t.like(serve([60, 10, 30], [45, 9, 30, 1]).flag, { onset: 2, isRefusing: undefined })
  t.truthy(serve([300, 0, 40]).flag)
})
