import test from 'ava'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { type Check, checkOf } from './check.ts'
import { type ComparedSides, type CheckEvidence, evaluateChecks } from './evaluate-checks.ts'
import { BUCKET_MS } from './measurement-store.ts'

const NOTHING: CheckEvidence = { metrics: {}, heartbeats: {}, prometheus: {} }

function sides(candidate: number, control: number, buckets = 6): ComparedSides {
  const of = (sum: number) =>
    Array.from({ length: buckets }, (_, index) => ({ atMs: index * BUCKET_MS, count: 1, sum }))
  return { candidate: of(candidate), control: of(control) }
}

function check(value: CborValue): Check {
  const read = checkOf(value)
  if (read === undefined) throw new TypeError(`no check: ${JSON.stringify(value)}`)
  return read
}

test('compares the mean with each limit and reports one sentence', t => {
  const evidence = { ...NOTHING, metrics: { errorRate: sides(0.031, 0.001) } }
  t.deepEqual(evaluateChecks([check({ metric: 'errorRate', max: 0.01 })], evidence), {
    verdict: 'failed',
    findings: ['errorRate 0.031 is above 0.01'],
  })
  t.deepEqual(evaluateChecks([check({ metric: 'errorRate', max: 0.031 })], evidence), {
    verdict: 'passed',
    findings: ['errorRate 0.031 is not above 0.031'],
  })
  t.deepEqual(evaluateChecks([check({ metric: 'errorRate', min: 1 })], evidence).findings, [
    'errorRate 0.031 is below 1',
  ])
})

test('prints enough digits to show that a mean barely exceeds its limit', t => {
  const evidence = { ...NOTHING, metrics: { errorRate: sides(0.010004, 0) } }
  t.deepEqual(evaluateChecks([check({ metric: 'errorRate', max: 0.01 })], evidence).findings, [
    'errorRate 0.010004 is above 0.01',
  ])
})

test('reports how much worse the candidate is than the control', t => {
  const worse = check({ metric: 'latencyMs', worseThanControl: '10%' })
  const judged = (candidate: number, control: number, buckets?: number) =>
    evaluateChecks([worse], { ...NOTHING, metrics: { latencyMs: sides(candidate, control, buckets) } })
  t.deepEqual(judged(118, 97), {
    verdict: 'failed',
    findings: ["latencyMs 118 is 21.6 % worse than the control's 97"],
  })
  t.deepEqual(judged(99, 97), {
    verdict: 'passed',
    findings: ["latencyMs 99 is not more than 10 % worse than the control's 97"],
  })
  t.deepEqual(judged(118, 97, 2), {
    verdict: 'inconclusive',
    findings: ['latencyMs has too little data to compare (2 of 5 time buckets)'],
  })
  t.deepEqual(judged(3, 0).findings, ["latencyMs 3 is worse than the control's 0"])
})

test('missing data is unknown, which ranks worse than inconclusive', t => {
  const metrics = { latencyMs: { ...sides(1, 1), control: [] }, briefly: sides(1, 1, 1) }
  const checks = [
    check({ metric: 'briefly', worseThanControl: '10%' }),
    check({ metric: 'latencyMs', max: 5 }),
    check({ metric: 'latencyMs', worseThanControl: '10%' }),
    check({ metric: 'constructor', max: 5 }),
    check({ heartbeat: 'loopLagMs', max: 5 }),
    check({ heartbeat: 'mood', max: 5 }),
    check({ prometheus: 'up', min: 1 }),
  ]
  const { verdict, findings } = evaluateChecks(checks, { ...NOTHING, metrics })
  t.is(verdict, 'unknown')
  t.deepEqual(findings.slice(0, 3), [
    'no control node reported latencyMs',
    'no node with the candidate reported constructor',
    'no node with the candidate reported loopLagMs',
  ])
  t.regex(findings[3] ?? '', /^agents do not measure mood: use one of loopLagMs, /)
  t.is(findings.at(-1), 'latencyMs 1 is not above 5')
})

test('a limit applies to every Prometheus series, and the worst verdict wins', t => {
  const checks = [check({ prometheus: 'up', min: 1 }), check({ prometheus: 'errors', max: 5 })]
  const judged = evaluateChecks(checks, {
    ...NOTHING,
    prometheus: { up: { failure: 'Prometheus at h:1 is unreachable' }, errors: { values: [1, 7] } },
  })
  t.deepEqual(judged, {
    verdict: 'failed',
    findings: ['errors 7 is above 5', 'up: Prometheus at h:1 is unreachable'],
  })
})

test('an empty check list passes', t => {
  t.deepEqual(evaluateChecks([], NOTHING), { verdict: 'passed', findings: [] })
})

test('checkOf accepts valid checks and rejects everything else', t => {
  t.deepEqual(checkOf({ metric: 'm', max: 1, worseThanControl: '2.5%' }), {
    source: { metric: 'm' },
    max: 1,
    worseThanControl: 0.025,
  })
  const wrong: CborValue[] = [
    null,
    'errorRate',
    [],
    {},
    { max: 1 },
    { metric: 'm' },
    { metric: 'm', max: '1' },
    { metric: 1, max: 1 },
    { metric: 'm', heartbeat: 'h', max: 1 },
    { metric: 'm', worseThanControl: 10 },
    { metric: 'm', worseThanControl: '10' },
    { prometheus: 'up', worseThanControl: '10%' },
  ]
  for (const value of wrong) t.is(checkOf(value), undefined, JSON.stringify(value))
})
