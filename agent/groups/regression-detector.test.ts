import test from 'ava'
import { RegressionDetector } from './regression-detector.ts'
import { DAY_MS, ruleAt } from './regression-rule.ts'

/** Serves a minute of requests on revision 1, and then activates revision 2. */
function start({ total = 10, failed = 0, ageMs = 0, refusals = false } = {}) {
  const detector = new RegressionDetector(0)
  let nowMs = 0
  const onsets: (number | undefined)[] = [undefined]
  const activate = (revision: number, isExempt = false, cleared: number[] = []) =>
    detector.follow({ revision, isExempt, cleared })
  const serve = (seconds: number, failures: number, requests = 10, refused = 0) => {
    for (let left = seconds; left > 0; left--) {
      if (requests > 0) detector.add({ total: requests, failed: failures, refused }, nowMs)
      detector.judge((nowMs += 1_000), ruleAt(ageMs, refusals))
      detector.expire(nowMs)
      const onset = detector.status(nowMs).flag?.onset
      if (onset !== onsets.at(-1)) onsets.push(onset)
    }
    return onsets.at(-1) ?? 'clear'
  }
  activate(1, true)
  serve(60, failed, total)
  activate(2)
  return { detector, activate, serve, onsets }
}

test('a flag keeps its onset and baseline through later changes and silence, until requests succeed', t => {
  const { activate, serve } = start()
  t.is(serve(25, 2), 'clear')
  activate(3)
  t.is(serve(300, 2), 2)
  activate(4, true)
  t.is(serve(300, 2), 2)
  activate(5)
  t.deepEqual([serve(7_200, 0, 0), serve(10, 0), serve(5, 0), serve(35, 2)], [2, 2, 'clear', 5])
  t.is(serve(DAY_MS / 1_000, 0, 0), 'clear')
})

test('an older change needs a longer and larger rise', t => {
  const after = (minutes: number, seconds: number, failed: number) =>
    start({ ageMs: minutes * 60_000 }).serve(seconds, failed)
  t.deepEqual([after(9, 35, 1), after(10, 125, 2), after(119, 305, 3), after(9_999, 905, 3)], [2, 2, 2, 2])
  for (const one of [
    after(10, 120, 9),
    after(10, 900, 1),
    after(60, 300, 9),
    after(60, 900, 2),
    after(120, 900, 9),
    after(1_440, 900, 9),
  ])
    t.is(one, 'clear')
})

test('an idle process keeps its last baseline, and without one most requests must fail', t => {
  const { activate, serve } = start()
  serve(7_200, 0, 0)
  activate(3)
  t.deepEqual(
    [serve(35, 2), start({ total: 0 }).serve(99, 5), start({ total: 0 }).serve(35, 6)],
    [3, 'clear', 2],
  )
})

test('refusals count only with the option, with a baseline, and if they halve the successes', t => {
  const after = (refused: number, options = {}) =>
    start({ refusals: true, ...options }).serve(35, 0, 10, refused)
  t.is(after(6), 2)
  for (const one of [after(4), after(10, { refusals: false }), after(10, { total: 0 })]) t.is(one, 'clear')
})

test('a bad candidate blames no earlier change, and its rollback leaves no trace', t => {
  const { detector, activate, serve } = start()
  serve(5, 1)
  activate(3)
  t.is(serve(60, 10), 3)
  detector.rollBack(3)
  activate(2)
  t.deepEqual([serve(1, 0, 0), serve(35, 10)], ['clear', 2])
})

test('an undo clears a flag without traffic, and accepted failures become the next baseline', t => {
  const { activate, serve } = start()
  serve(35, 10)
  activate(3, false, [2])
  t.deepEqual([serve(1, 0, 0), serve(35, 10)], ['clear', 3])
  activate(3, true, [3])
  activate(4)
  t.is(serve(99, 10), 'clear')
})

test('a flapping process changes its flag only a few times', t => {
  const { serve, onsets } = start()
  for (let round = 0; round < 100; round++) for (const failed of [10, 0]) serve(40, failed)
  t.deepEqual(onsets, [undefined, 2, undefined, 2, undefined, 2])
})

test('a pod that has only served the failing change inherits a baseline, also after a later change', t => {
  const { detector, activate, serve } = start({ total: 0 })
  serve(60, 4)
  activate(3)
  t.is(serve(60, 4), 'clear')
  detector.inherit({ process: 'shop', onset: 2, count: { total: 200, failed: 1 } }, ruleAt(0, false))
  t.is(serve(40, 4), 2)
})

test('failures that begin a day after a change do not count against the next one', t => {
  const { activate, serve } = start({ ageMs: DAY_MS })
  t.is(serve(905, 4), 2)
  activate(3)
  t.is(serve(1_000, 4), 'clear')
})

for (const [accepted, seconds, worse] of [
  [0, 60, 2],
  [2, 20, 5],
  [2, 60, 10],
] as const)
  test(`${accepted} failures in 10, accepted after ${seconds} s, are the next change's baseline`, t => {
    const { activate, serve } = start()
    serve(seconds, accepted)
    activate(2, true, [2])
    activate(3)
    t.deepEqual([serve(60, accepted), serve(60, worse)], ['clear', 3])
  })

/** Revision 2 is urgent, and fails two requests in ten. Revision 3 follows after this time. */
function afterUrgent(seconds = 60) {
  const { detector, activate, serve } = start()
  const follow = (revision: number) =>
    detector.follow({ revision, isExempt: false, cleared: [], superseded: [2] })
  const flagsAfter = (failures: number) => [serve(90, failures), detector.status(0).urgentFlag?.onset]
  serve(seconds, 2)
  follow(3)
  serve(30, 2)
  follow(3)
  return { detector, activate, follow, flagsAfter }
}

for (const seconds of [15, 60])
  test(`an urgent change's flag outlasts a change after ${seconds} s and its rollback, and hides no rise`, t => {
    const { detector, follow, flagsAfter } = afterUrgent(seconds)
    t.deepEqual(flagsAfter(2), ['clear', 2])
    detector.rollBack(3)
    follow(4)
    t.deepEqual(flagsAfter(2), ['clear', 2])
    t.is(new RegressionDetector(0, { process: 'app', ...detector.status(0) }).status(0).urgentFlag?.onset, 2)
    t.deepEqual(flagsAfter(8), [4, 2])
    t.deepEqual(flagsAfter(2), ['clear', 2])
    t.deepEqual(flagsAfter(0), ['clear', undefined])
    t.deepEqual(flagsAfter(2), [4, undefined])
  })

test("an urgent change's failures end their flag if accepted, and get a new one if they outlast its undo", t => {
  for (const isAccepted of [true, false]) {
    const { activate, flagsAfter } = afterUrgent()
    activate(isAccepted ? 3 : 4, isAccepted, [2])
    t.deepEqual(flagsAfter(2), [isAccepted ? 'clear' : 4, undefined])
  }
})

test('once a change has ended a maintenance page, the next outage is flagged', t => {
  const after = (goodSeconds: number) => {
    const { serve } = start({ failed: 10 })
    serve(60, 10)
    serve(goodSeconds, 0)
    return serve(40, 10)
  }
  t.deepEqual([after(15), after(40)], ['clear', 2])
})
