import test from 'ava'
import { groupAddress, nodeAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { CHECKS_MAX } from '../../../policies/kit/check-options.ts'
import { createMemoryHealthStore } from '../health/memory-health-store.ts'
import type { Effect, StateView } from '../../core/kernel/kernel-state.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { RequestPoll } from './requests/request-poll.ts'
import { createCheckStep } from './check-step.ts'
import { probeName } from './check.ts'
import { MeasurementStore, BUCKET_MS } from './measurement-store.ts'
import type { Series } from './prometheus/prometheus.ts'
import type { Preparation } from '../../core/leader/preparation.ts'

const GROUP = 'web'
const COMMITTED = 4
const CANDIDATE = 5

/** Sets up a three-node group that rolls out revision 5 to n1, with n2 as the control node. */
function prepared(liveness = 'alive', series?: readonly Series[]) {
  const clock = new VirtualClock()
  const measured = new MeasurementStore(clock)
  const health = createMemoryHealthStore()
  const requests: string[] = []
  let offeredAtMs = clock.wallMs()
  const offer = (): void => {
    offeredAtMs = clock.wallMs()
  }
  const contexts = new Map<string, unknown>([
    ['check/healthy', { spec: { all: [{ prometheus: 'up', max: 0 }] } }],
    [groupAddress(GROUP), { committed: { revision: COMMITTED } }],
    [
      rolloutAddress(GROUP, CANDIDATE),
      {
        cohort: { members: ['n1'], controls: ['n2'] },
        startedAtMs: clock.wallMs(),
        get offeredAtMs() {
          return offeredAtMs
        },
      },
    ],
  ])
  const recordOf = (context: unknown, value: unknown = 'declared') =>
    ({ snapshot: { context, value } }) as never
  const get: StateView['get'] = address => {
    if (address === nodeAddress('n1')) return recordOf({}, { liveness })
    return contexts.has(address) ? recordOf(contexts.get(address)) : undefined
  }
  const step = createCheckStep({
    requests: new RequestPoll(clock),
    view: { get, listUnder: () => [] } as unknown as StateView,
    clock,
    measured,
    health,
    closing: new AbortController().signal,
    askProbe: async (probe, { nodes }) => {
      requests.push(`${probeName(probe)} of ${nodes.join()}`)
      return 'url' in probe
        ? { verdict: 'passed', how: 'answered 200' }
        : { verdict: 'passed', how: 'exited with 0', value: 7 }
    },
    askPrometheus: async query => {
      const isAge = query.includes('min by (')
      if (!isAge) requests.push(query)
      return { series: series ?? [{ labels: {}, value: isAge ? 0 : 1 }] }
    },
  })
  const judge = async (checks: readonly CborValue[], group = GROUP, span = {}) => {
    const data = { group, revision: CANDIDATE, checks, ...span }
    const result = await step.perform({ data } as unknown as Effect)
    return result(undefined as unknown as Preparation).event
  }
  const report = (node: string, revision: number, mean: number): void =>
    measured.take(node, 0, [{ group: GROUP, revision, metric: 'latencyMs', count: 1, mean }])
  return { contexts, clock, health, asked: requests, judge, offer, report, step }
}

test('compares the candidate on canary nodes with the committed revision on control nodes', async t => {
  const { clock, judge, report } = prepared()
  report('n2', COMMITTED, 9_999)
  for (let bucket = 0; bucket < 8; bucket++) {
    clock.advanceBy(BUCKET_MS)
    report('n1', CANDIDATE, 130)
    report('n1', COMMITTED, 1)
    report('n2', COMMITTED, 100)
    report('n3', COMMITTED, 1_000)
    report('n3', CANDIDATE, 1_000)
  }
  t.deepEqual(await judge([{ metric: 'latencyMs', worseThanControl: '10%' }]), {
    type: 'CHECKED',
    verdict: 'failed',
    findings: ["latencyMs 130 is 30 % worse than the control's 100"],
  })
  t.like(await judge([{ metric: 'latencyMs', worseThanControl: '50%' }]), { verdict: 'passed' })
})

test('ignores samples taken while the rollout waited for its calendar', async t => {
  const { clock, judge, offer, report } = prepared()
  const measure = (buckets: number, ...means: readonly (readonly [string, number, number])[]) => {
    for (let bucket = 0; bucket < buckets; bucket++) {
      clock.advanceBy(BUCKET_MS)
      for (const mean of means) report(...mean)
    }
  }
  measure(360, ['n2', COMMITTED, 1_000])
  offer()
  measure(8, ['n1', CANDIDATE, 130], ['n2', COMMITTED, 100])
  t.like(await judge([{ metric: 'latencyMs', worseThanControl: '10%' }]), { verdict: 'failed' })
})

test('compares agent heartbeat statistics with the control nodes', async t => {
  const { clock, health, judge } = prepared()
  for (let bucket = 0; bucket < 8; bucket++) {
    const lag = (node: string, lagMs: number) => ({
      node,
      measures: { statistics: 1, lagSum: lagMs * 10, lagMax: lagMs * 10 },
    })
    await health.write(clock.wallMs(), [lag('n1', 50), lag('n2', 5), lag('n3', 500)])
    clock.advanceBy(BUCKET_MS)
  }
  t.like(await judge([{ heartbeat: 'loopLagMs', worseThanControl: '10%' }]), {
    verdict: 'failed',
    findings: ["loopLagMs 50 is 900 % worse than the control's 5"],
  })
})

test('sends each distinct Prometheus query once', async t => {
  const { asked: requests, judge } = prepared()
  const checks = [
    { prometheus: 'up', min: 1 },
    { prometheus: 'up', max: 1 },
  ]
  t.like(await judge(checks), { verdict: 'passed' })
  t.deepEqual(requests, ['up'])
})

test('a Prometheus check needs no evidence from a member that is offline or has left', async t => {
  const series = [
    { labels: { node: 'n1' }, value: NaN },
    { labels: { node: 'n3' }, value: 0 },
  ]
  for (const [liveness, verdict] of Object.entries({ alive: 'unknown', offline: 'passed', left: 'passed' }))
    t.like(await prepared(liveness, series).judge([{ prometheus: 'ratio', max: 1 }]), { verdict })
})

test('a Prometheus check needs no evidence from an excused node', async t => {
  const { contexts, judge } = prepared('alive', [
    { labels: { node: 'n1' }, value: NaN },
    { labels: { node: 'n3' }, value: 0 },
  ])
  const rollout = contexts.get(rolloutAddress(GROUP, CANDIDATE)) ?? {}
  Object.assign(rollout, { group: GROUP, revision: CANDIDATE, excused: [{ node: 'n1' }] })
  for (const [since, verdict] of [
    [COMMITTED, 'passed'],
    [CANDIDATE, 'unknown'],
  ]) {
    contexts.set('sub/web/n1', {
      told: { progress: null, condition: { faults: [{ cause: 'missing', since }] } },
    })
    t.like(await judge([{ prometheus: 'ratio', max: 1 }]), { verdict })
  }
})

test('an empty check list passes, but invalid checks and missing data are unknown', async t => {
  const { judge, step } = prepared()
  t.deepEqual(await judge([]), { type: 'CHECKED', verdict: 'passed', findings: [] })
  t.like(await judge([{ metric: 'latencyMs' }]), { verdict: 'unknown' })
  const many = Array.from({ length: CHECKS_MAX + 1 }, () => ({ metric: 'latencyMs', max: 1 }))
  t.like(await judge(many), { verdict: 'unknown' })
  t.like(await judge([{ metric: 'latencyMs', max: 1 }], 'gone'), { verdict: 'unknown' })
  t.like(step.failed({} as Effect, new Error('secret')), {
    verdict: 'unknown',
    findings: ["cannot run the checks: see central's log"],
  })
})

test('calls each URL or program once, and a limit requires a numeric result', async t => {
  const { asked: requests, judge } = prepared()
  t.like(await judge([{ url: 'smoke' }, { program: 'lag' }, { program: 'lag', max: 5 }]), {
    verdict: 'failed',
    findings: ['program lag 7 is above 5', 'url smoke answered 200', 'program lag exited with 0'],
  })
  t.deepEqual(requests, ['url smoke of n1', 'program lag of n1'])
  t.like(await judge([{ url: 'smoke', max: 5 }]), { verdict: 'unknown' })
})

test('a name resolves to its declared checks, and an undeclared name is unknown', async t => {
  const { judge } = prepared()
  t.like(await judge(['healthy']), { verdict: 'failed', findings: ['up 1 is above 0'] })
  t.like(await judge(['gone']), { verdict: 'unknown', findings: ['the Check gone is not declared'] })
})

test('samples from an earlier wave do not make a later wave pass', async t => {
  const { clock, judge, report } = prepared()
  const checks = [{ metric: 'latencyMs', max: 100 }]
  report('n1', CANDIDATE, 1)
  clock.advanceBy(10 * BUCKET_MS)
  t.like(await judge(checks), { verdict: 'passed' })
  t.like(await judge(checks, GROUP, { lastMs: 5 * BUCKET_MS }), { verdict: 'unknown' })
})
