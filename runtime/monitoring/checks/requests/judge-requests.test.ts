import test from 'ava'
import type { RequestCount } from '../../../../actors/domain/request-counts.ts'
import { judgeRequests, type NodeAnswer, type RequestEvidence } from './judge-requests.ts'
import { SAMPLED_NODES_MAX, sampleNodes, sampleOf } from './sample-nodes.ts'

/** Slots for `seconds`, in each of which `failed` of `total` requests fail. */
const slots = (seconds: number, failed: number, total = 50): RequestCount[] =>
  Array.from({ length: seconds / 5 }, () => ({ total, failed }))

const HEALTHY = slots(180, 0)

const changed = (recent: RequestCount[], baseline = HEALTHY, process = 'web'): NodeAnswer => ({
  candidateMs: recent.length * 5_000,
  processes: [{ process, recent, baseline }],
})
const unchanged = (recent: RequestCount[]): NodeAnswer => ({
  candidateMs: null,
  processes: [{ process: 'web', recent, baseline: [] }],
})
const judge = (wave: NodeAnswer | NodeAnswer[], more: Partial<RequestEvidence> = {}) =>
  judgeRequests({ bakeMs: 30_000, wave: [wave].flat(), controls: [unchanged(HEALTHY)], ...more })

const failing = changed(slots(30, 5))
const flapping = [...slots(10, 0), ...slots(10, 50), ...slots(10, 0)]
const outage = { controls: [unchanged(slots(180, 50))] }

const ejected = (seconds: number) => changed([...slots(seconds - 5, 0, 10), ...slots(5, 3, 13)])
const refusing = (refused: number, total = 50) =>
  changed(slots(30, 0, total).map(one => ({ ...one, refused })))
const refusedSlots = (refused: number, total: number) =>
  slots(180, 0, total).map(one => ({ ...one, refused }))
const strict = { onRefusals: 'rollback' } as const
const afterBurst: NodeAnswer = {
  candidateMs: 30_000,
  processes: [{ process: 'web', recent: slots(30, 0, 0), baseline: HEALTHY, isBursty: true }],
}
const idle = (candidateMs: number | null): NodeAnswer => ({
  ...Object(unchanged(slots(90, 0, 0))),
  candidateMs,
})

const CASES: readonly (readonly [string, string, ...Parameters<typeof judge>])[] = [
  ['a wave that is no worse', 'passed', changed(slots(30, 0))],
  ['the fix for an outage', 'passed', changed(slots(30, 0), slots(180, 50)), outage],
  [
    'a partial fix for an outage that just began',
    'passed',
    changed(slots(30, 25), [...slots(20, 50), ...slots(160, 0)]),
    outage,
  ],
  ['a node that always failed more than the others', 'passed', changed(slots(30, 10), slots(180, 10))],
  ['bursts that the process always had', 'passed', changed(flapping, [...flapping, ...flapping])],
  ['new bursts', 'inconclusive', changed(flapping)],
  ['25 s of failures', 'inconclusive', changed(slots(25, 50))],
  ['a warm-up of 25 s', 'inconclusive', changed([...slots(5, 0), ...slots(25, 50)])],
  ['failures that began just now', 'inconclusive', changed([...slots(5, 5), ...slots(175, 0)])],
  ['30 s of failures in a long bake', 'inconclusive', failing, { bakeMs: 61_000 }],
  ['60 s of failures in a long bake', 'failed', changed(slots(60, 5)), { bakeMs: 61_000 }],
  ['failures in the last wave', 'failed', failing, { controls: [] }],
  ['failures without a baseline', 'failed', changed(slots(30, 5), [])],
  ['failures with a tiny baseline', 'failed', changed(slots(30, 5), slots(5, 0, 6))],
  [
    'failures after an outage that has ended',
    'failed',
    changed(slots(30, 5), [...slots(20, 0), ...slots(160, 50)]),
  ],
  ['a rise from 60% to 100%', 'failed', changed(slots(30, 50), slots(180, 30)), { controls: [] }],
  ['failures of a process with little traffic', 'failed', changed(slots(30, 1, 1), slots(180, 0, 1))],
  ['failures beside a much busier process', 'failed', [failing, changed(slots(30, 0, 1e6), [], 'cache')]],
  ['failures while the other nodes are silent', 'inconclusive', failing, { controls: ['silent'] }],
  ['a shared outage', 'unknown', changed(slots(60, 50)), outage],
  ['requests that stopped', 'unknown', changed(slots(30, 0, 0))],
  ['requests that stopped after a while', 'unknown', changed([...slots(10, 0, 0), ...slots(20, 0)])],
  ['a crawler that left', 'passed', changed(slots(30, 0), refusedSlots(950, 1_000))],
  ['a crawler and the users that left', 'unknown', changed(slots(30, 0, 0), refusedSlots(950, 1_000))],
  ['redirects that stopped', 'unknown', changed(slots(30, 0, 0), refusedSlots(50, 50))],
  ['a burst that ended everywhere', 'inconclusive', afterBurst, { controls: [idle(null)] }],
  [
    'a burst that also ended in an earlier wave',
    'inconclusive',
    afterBurst,
    { controls: [], earlier: [idle(90_000)] },
  ],
  ['a burst that continues on the other nodes', 'unknown', afterBurst],
  ['a burst that ended on the only node', 'unknown', afterBurst, { controls: [] }],
  ['steady traffic that stopped everywhere', 'unknown', changed(slots(30, 0, 0)), { controls: [idle(null)] }],
  ['55 s after an ejection', 'inconclusive', ejected(55)],
  ['60 s after an ejection', 'failed', ejected(60)],
  ['an ejection in the last wave', 'unknown', ejected(60), { controls: [] }],
  ['less traffic without failures', 'passed', changed(slots(60, 0, 10))],
  ['refusals by default', 'passed', refusing(50)],
  ['refusals that halve the successes', 'failed', refusing(25), strict],
  ['fewer refusals', 'passed', refusing(24), strict],
  ['refusals without other nodes', 'passed', refusing(40), { ...strict, controls: [] }],
  ['a crawler beside the usual successes', 'passed', refusing(450, 500), strict],
  [
    'steady refusals on a wave that alone lost its successes',
    'inconclusive',
    changed(
      slots(30, 0, 10).map(one => ({ ...one, refused: 10 })),
      HEALTHY.map(one => ({ ...one, refused: 10 })),
    ),
    strict,
  ],
  ['failures of an earlier wave', 'failed', changed(slots(30, 0)), { earlier: [failing] }],
  [
    'an earlier wave that became idle',
    'passed',
    changed(slots(30, 0)),
    { earlier: [changed(slots(60, 0, 0)), 'silent'] },
  ],
  ['a silent canary', 'unknown', 'silent'],
  ['mostly failures, with nothing to compare', 'unknown', changed(slots(30, 50), []), { controls: [] }],
]

for (const [situation, verdict, ...evidence] of CASES)
  test(`the verdict on ${situation} is ${verdict}`, t =>
    t.like(judge(...evidence), { verdict, isUnjudged: false }))

test('the reason for a rollback has the rates', t => {
  t.regex(judge(failing).findings.join(), /^web failed 10% of 300 .* 0% on nodes without it and 0% before$/)
})

test('uptime decides for an older agent and an idle process', t => {
  const idle = slots(30, 0, 0)
  const judged = judge(changed(idle, idle))
  t.like(judged, { verdict: 'passed', isUnjudged: true })
  t.regex(judged.findings.join(), /uptime decides/)
})

test('the sample of a large wave is bounded, spans it, and has its rare process', t => {
  const nodes = Array.from({ length: 1_234 }, (_, at) => ({
    node: String(at),
    known: [{ process: at === 7 ? 'rare' : 'web' }],
  }))
  const sample = sampleOf(nodes as never)
  t.is(sample.length, SAMPLED_NODES_MAX + 1)
  t.true(sample.includes('7') && sample.some(node => Number(node) > 1_200))
})

test('a canary whose agent has just restarted does not pass', t => {
  t.is(judge({ candidateMs: 900, processes: [] }).verdict, 'inconclusive')
})

test('a canary that goes offline in an extended bake is asked until its place is vacant', t => {
  const waveOf = (state: string, passed: readonly string[] = []): readonly string[] => {
    const roster = { passed, places: [{ node: 'n1', state, isBaked: true, needsProcess: true }] }
    const view = { get: () => ({ snapshot: { context: { roster } } }), listBelow: () => [] }
    return sampleNodes(view as never, 'web', 2).wave
  }
  t.deepEqual([waveOf('left'), waveOf('lost')], [['n1'], ['n1']])
  t.deepEqual([waveOf('vacant'), waveOf('lost', ['n1'])], [[], []])
})

test('a quiet wave waits three minutes for its answers, and remembers older ones', t => {
  const baseline = [...slots(60, 0, 0), ...slots(20, 0, 1)]
  const after = (seconds: number, first: RequestCount[]) => {
    const { memory } = judge(changed(first, baseline))
    const idle = { process: 'web', recent: slots(180, 0, 0), baseline }
    const { verdict, status } = judge({ candidateMs: seconds * 1_000, processes: [idle] }, { memory })
    return status ?? verdict
  }
  t.deepEqual(
    [after(205, slots(10, 0, 1)), after(205, slots(15, 0, 1)), after(210, []), after(210, slots(5, 1, 1))],
    ['pending', 'passed', 'passed', 'unclear'],
  )
})

test('an ejection stays suspect after its failures have aged out, until the pace returns', t => {
  const { memory } = judge(ejected(30))
  t.is(judge(changed(slots(180, 0, 24)), { memory }).status, 'unclear')
  t.is(judge(changed(slots(180, 0, 25)), { memory }).verdict, 'passed')
})

test('a healthy wave is pending at first, which is no suspicion', t => {
  t.like(judge(changed(slots(10, 0))), { verdict: 'inconclusive', status: 'pending' })
})

test('an idle half minute does not turn a running outage into a healthy baseline', t => {
  const baseline = [...slots(30, 0, 0), ...slots(30, 25), ...slots(120, 0)]
  t.is(judge(changed(slots(30, 25), baseline), { controls: [] }).verdict, 'passed')
})

test('successes from before a late ejection do not end it', t => {
  let last = judge(changed(HEALTHY))
  for (let seconds = 0; seconds < 240; seconds += 5) {
    const recent = [...slots(seconds, 0, 0), ...slots(5, 3, 3), ...HEALTHY].slice(0, 36)
    const node = { candidateMs: 600_000, processes: [{ process: 'web', recent, baseline: HEALTHY }] }
    last = judge(node, { memory: last.memory, controls: [], isWaiting: true })
  }
  t.is(last.status, 'unclear')
})

test('a restarted agent gets a minute to show its pace', t => {
  const { memory } = judge(ejected(10))
  const after = (seconds: number) => judge(changed(slots(seconds, 0, 10), []), { memory }).verdict
  t.deepEqual([after(5), after(60)], ['inconclusive', 'unknown'])
})

test('a restarted agent that has counted nothing ends no suspicion', t => {
  const alone = { ...strict, controls: [], awaitedGroup: 'staging' }
  const after = (before: NodeAnswer, now: NodeAnswer[] = [{ candidateMs: 60_000, processes: [] }]) =>
    judge(now, { ...alone, memory: judge(before, alone).memory }).verdict
  t.deepEqual(
    [ejected(10), refusing(50), changed(slots(30, 0))].map(one => after(one)),
    ['unknown', 'unknown', 'passed'],
  )
  t.is(after(refusing(50), []), 'unknown')
})

test('a wave that keeps its traffic is not described as having lost it', t => {
  t.regex(judge(changed(slots(20, 5))).findings.join(), /^web failed 10% of 200 .* before$/)
})

test('a crawler at night is not compared with the pace of the day', t => {
  const atNight = (refused: number) => {
    const recent = slots(180, 0, 30).map(one => ({ ...one, refused }))
    const node = { candidateMs: 36e6, processes: [{ process: 'web', recent, baseline: HEALTHY }] }
    const controls = [1, 2, 3].map(() => unchanged(slots(180, 0, 5)))
    return judge(node, { ...strict, controls, isWaiting: true }).verdict
  }
  t.deepEqual([atNight(25), atNight(28)], ['passed', 'failed'])
})

test('a short burst of refusals raises no warning, unless it fills the bake', t => {
  const burst = changed([{ total: 50, failed: 0, refused: 50 }])
  t.is(judge(burst).warning, undefined)
  t.truthy(judge(burst, { bakeMs: 5_000 }).warning)
})

test('refusals that only warn are the first finding', t => {
  const { findings } = judge([changed(slots(30, 0), HEALTHY, 'api'), refusing(50)])
  t.regex(findings.join(), /^warning: web refused 100% of 300/)
})

test('a waiting rollout reports that an earlier wave has recovered, even if its own wave counts nothing', t => {
  const wave = { candidateMs: 600_000, processes: [] }
  t.regex(judge(wave, { earlier: [changed(HEALTHY)], isWaiting: true }).findings.join(), /web failed 0%/)
})

test('a reason that stops a change names the access log, if the counts come from one', t => {
  const namesLog = (node: NodeAnswer) => /access log.*--ignore-requests/.test(JSON.stringify(judge(node)))
  const logged = (recent: RequestCount[]): NodeAnswer => ({
    candidateMs: 30_000,
    processes: [{ process: 'web', recent, baseline: HEALTHY, fromLog: true }],
  })
  const nodes = [logged(slots(30, 5)), logged(slots(30, 0, 0)), logged(slots(30, 0)), failing]
  t.deepEqual(nodes.map(namesLog), [true, true, false, false])
  t.regex(JSON.stringify(judge(logged(slots(30, 0, 0)))), /abort and retry/)
})

test('the judge records its basis, process and route as data', t => {
  const failed = { basis: 'failed-requests', process: 'web' }
  const counts = { before: { total: 90, failed: 0 }, since: { total: 14, failed: 14 } }
  const place = { process: 'web', route: 'POST /pay' }
  const routes = [{ ...place, ...counts, revision: 2, job: 'j2', succeededOn: 1, isPending: false }]
  const worse = { basis: 'worse-requests', isProven: true }
  t.deepEqual(judge(failing).harm, { ...failed, isProven: true })
  t.deepEqual(judge(changed(slots(15, 5))).harm, { ...failed, isProven: false })
  t.deepEqual(judge(failing, { routes }).harm, { ...failed, ...place, isProven: true })
  t.deepEqual(judge(changed(slots(30, 0)), { routes }).harm, { ...worse, ...place })
  t.deepEqual(judge(refusing(25), strict).harm, { ...worse, process: 'web' })
  t.is(judge(changed(slots(30, 0))).harm, undefined)
})
