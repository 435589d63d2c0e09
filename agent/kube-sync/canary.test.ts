import test from 'ava'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { CanaryHealth, type CanarySighting } from './canary-health.ts'
import { CanaryRequests, type RequestRules } from './canary-requests.ts'
import { CANARY_LABEL, canaryLabelOf, leftoverWarnings, whyNoExtraPod } from './canary-template.ts'
import { GroupCanaries } from './group-canaries.ts'
import { endpointOf, metricsUrlOf } from './pod-scrape.ts'

function pod(podIP: string, container: object = {}, startMs = 1_000): KubeObject {
  const own = { name: 'app', ready: true, restartCount: 0, state: { running: {} }, ...container }
  const lastTransitionTime = new Date(startMs).toISOString()
  const conditions = [{ type: 'Ready', status: own.ready ? 'True' : 'False', lastTransitionTime }]
  const metadata = { name: podIP, creationTimestamp: new Date(0).toISOString() }
  return Object({ metadata, status: { podIP, conditions, containerStatuses: [own] } })
}

/** The requests so far by status, or a problem. */
type Traffic = (second: number) => Record<number, number> | string
const all =
  (code: number): Traffic =>
  second => ({ [code]: 10 * second })
const blocked: Traffic = () => 'timed out'
const TRAFFIC: Record<string, [own: Traffic, other: Traffic, RegExp, Partial<RequestRules>?]> = {
  'good requests': [all(200), all(200), /^40 passed it failed 0% of 300 .* 0% on the other pods$/],
  'failed requests': [all(500), all(200), /^30 failed it failed 100%/],
  'the fix for an outage': [all(200), all(500), /^40 passed/],
  'a warm-up': [second => ({ 200: 10 * second, 500: Math.min(20, 10 * second) }), all(200), /^4\d passed/],
  'an old outage of other pods': [all(500), second => ({ 200: 10 * second, 500: 1e6 }), /^30 failed/],
  'an ejected pod': [() => ({ 500: 5 }), all(200), /^300 unknown/],
  'no traffic beside busy pods': [() => ({ 200: 0 }), all(200), /^220 passed .*uptime decides/],
  'no traffic beside pods that were busy earlier': [() => ({ 200: 0 }), () => ({ 200: 900 }), /^40 passed/],
  'no counter': [() => ({}), () => ({}), /^40 passed it has no known request counter/],
  'a misspelled metric': [all(500), all(200), /^40 passed it has no counter shop with/, { metric: 'shop' }],
  refusals: [all(401), all(200), /^40 passed .*refused 100%/],
  'refusals that roll back': [all(401), all(200), /^30 failed it refused/, { onRefusals: 'rollback' }],
  'a blocked scrape': [blocked, all(200), /^300 unknown cannot scrape it: 127.0.0.2\/metrics timed out/],
  'blocked controls': [all(200), blocked, /^300 unknown cannot scrape pod 127.0.0.3/],
}

for (const [name, [own, other, expected, rules]] of Object.entries(TRAFFIC))
  test(`the verdict on ${name}`, async t => {
    let second = 0
    const scrape = async ({ hostname }: URL) => {
      const counts = (hostname === '127.0.0.2' ? own : other)(second)
      const lines = Object.entries(counts).map(
        ([code, count]) => `http_requests_total{code="${code}"} ${count}`,
      )
      return typeof counts === 'string' ? counts : Buffer.from(lines.join('\n'))
    }
    const requests = new CanaryRequests({ bakeMs: 40_000, scrape: '80', ...rules }, Object({ scrape }), 0)
    for (; second < 300; second++) {
      await requests.collect(pod('127.0.0.2'), [pod('127.0.0.3')], 1_000 * second)
      if (['passed', 'failed'].includes(requests.finding.verdict)) break
    }
    t.regex(`${second} ${requests.finding.verdict} ${requests.finding.text}`, expected)
  })

/** The duration of each route's successes, in milliseconds. Each route has ten a second. */
type Pace = (second: number) => readonly number[]
const LONG = { bakeMs: 180_000 }
const SLOWER = 'it is slower with the change:'
const MEDIANS = `${SLOWER} the median is 940 ms, against 21 ms on the other pods`
const PACES: Record<string, [own: Pace, other: Pace, expected: string, Partial<RequestRules>]> = {
  'one slow route of three': [
    () => [20, 20, 1_000],
    () => [20, 20, 20],
    `180 passed ${SLOWER} 33% of 5400 answers took over 110 ms, against 0% on the other pods`,
    LONG,
  ],
  'a slow warm-up': [second => [second < 60 ? 1_000 : 20], () => [20], '180 passed', LONG],
  'pods that are all slow': [() => [1_000], () => [1_000], '180 passed', LONG],
  'slow answers in a short trial': [() => [1_000], () => [20], '40 passed', {}],
  'slow answers in three minutes': [() => [1_000], () => [20], `180 passed ${MEDIANS}`, LONG],
}

for (const [name, [own, other, expected, rules]] of Object.entries(PACES))
  test(`the verdict on ${name}`, async t => {
    let second = 0
    const scrape = async ({ hostname }: URL) => {
      const past = Array.from({ length: second }, (_, one) => (hostname === '127.0.0.2' ? own : other)(one))
      const lines = own(0).flatMap((_, route) => {
        const series = (part: string) => `http_server_duration_${part}{code="200",route="/${route}"}`
        const sumMs = past.reduce((sum, pace) => sum + 10 * (pace[route] ?? 0), 0)
        return [`${series('count')} ${10 * second}`, `${series('sum')} ${sumMs}`]
      })
      return Buffer.from(lines.join('\n'))
    }
    const requests = new CanaryRequests({ bakeMs: 40_000, scrape: '80', ...rules }, Object({ scrape }), 0)
    for (; second < 300; second++) {
      await requests.collect(pod('127.0.0.2'), [pod('127.0.0.3')], 1_000 * second)
      if (['passed', 'failed'].includes(requests.finding.verdict)) break
    }
    const { verdict, warnings = [] } = requests.finding
    t.is([second, verdict, ...warnings].join(' '), expected)
  })

test('a canary fails by crashes and unreadiness, unless the cluster or a deploy may be the cause', t => {
  const outcome = (containerAt: (second: number) => object, more: Partial<CanarySighting> = {}) => {
    const health = new CanaryHealth(40_000)
    for (let second = 0; second < 900; second++) {
      const seen = { pod: pod('new', containerAt(second)), deployment: Object({}), ready: [pod('old')] }
      const blocker = health.judge({ ...seen, otherCause: undefined, nowMs: 1_000 * second, ...more })
      if (blocker?.isFinal === true) return `fails at ${second}`
      if (blocker === undefined && health.upMs >= 40_000) return `passes at ${second}`
    }
    return 'waits'
  }
  const crashes = (second: number) => ({ restartCount: Number(second >= 20) })
  const slow = (second: number) => ({ ready: second >= 100 })
  t.is(outcome(crashes), 'fails at 20')
  t.is(outcome(crashes, { otherCause: 'a deploy' }), 'waits')
  t.is(outcome(crashes, { ready: [pod('old', { restartCount: 1 })] }), 'passes at 60')
  t.is(outcome(slow), 'fails at 40')
  t.is(outcome(slow, { ready: [pod('old', {}, 90_000)] }), 'passes at 140')
  t.regex(
    outcome(second => ({ ready: second % 30 < 20 })),
    /fails/,
  )
  t.is(
    outcome(() => ({ ready: false, state: { waiting: { reason: 'ImagePullBackOff' } } })),
    'waits',
  )
})

test('a shared outage does not count against a canary that recovers last', t => {
  const health = new CanaryHealth(40_000)
  const seen = { pod: pod('new', { ready: false }), deployment: Object({}) }
  for (const nowMs of [0, 100_000])
    t.like(health.judge({ ...seen, ready: [], otherCause: 'an outage', nowMs }), { isExternal: true })
  const recovered = { ...seen, ready: [pod('old')], otherCause: undefined }
  t.like(health.judge({ ...recovered, nowMs: 101_000 }), { isFinal: false })
  t.like(health.judge({ ...recovered, nowMs: 140_000 }), { isFinal: true })
})

test("the kubelet's probes are no evidence, and real routes are", async t => {
  for (const [path, route, isUnjudged] of [
    ['/api/health', '/api/health', true],
    ['/status', '/status/:order', false],
    ['/login', '/login', false],
  ] as const) {
    let second = 0
    const scrape = async () => Buffer.from(`http_requests_total{code="200",route="${route}"} ${second}`)
    const requests = new CanaryRequests({ bakeMs: 40_000, scrape: '80' }, Object({ scrape }), 0)
    const spec = { containers: [{ readinessProbe: { httpGet: { path } } }] }
    for (; second <= 40; second++)
      await requests.collect({ ...pod('127.0.0.2'), spec }, [{ ...pod('127.0.0.3'), spec }], 1_000 * second)
    t.like(requests.finding, { verdict: 'passed', isUnjudged }, path)
  }
})

const PLAIN = { group: 'shop', namespace: 'shop', configMap: 'config' }
const WITH_CANARY = { ...PLAIN, canary: { deployment: 'web', forMs: 1_000 } }

test('the writer is warned about each workload that changes without a canary', t => {
  const warningsAfter = (...names: string[]) => {
    const trial = { revision: 2, mark: {}, deadlineMs: 0, cleared: new Map(), untested: new Set<string>() }
    const canaries = new GroupCanaries([WITH_CANARY], Object({}))
    canaries.recordUpdates(
      trial,
      names.map(name => Object({ kind: 'Deployment', metadata: { namespace: 'shop', name } })),
    )
    return canaries.summaryOf(trial, true).warnings.join()
  }
  t.regex(warningsAfter('web', 'api'), /without a canary pod.*: Deployment shop\/api$/)
  t.is(warningsAfter('web'), '')
})

test('a warning names the pod of a canary that was removed from its binding', t => {
  const pods = [
    pod('old'),
    Object({ metadata: { name: 'left', labels: { [CANARY_LABEL]: canaryLabelOf(PLAIN) } } }),
  ]
  t.regex(leftoverWarnings(PLAIN, pods).join(), /^[^,]* delete pod left$/)
  for (const binding of [WITH_CANARY, { ...PLAIN, configMap: 'other' }])
    t.deepEqual(leftoverWarnings(binding, pods), [])
})

test('a Deployment must allow an extra pod', t => {
  const why = (spec: object) => whyNoExtraPod(Object({ spec }))
  t.is(why({ strategy: { rollingUpdate: { maxSurge: '25%' } } }), undefined)
  for (const maxSurge of [0, '0%'])
    t.is(why({ strategy: { rollingUpdate: { maxSurge } } }), 'has maxSurge: 0')
  t.is(why({ template: { spec: { volumes: [{ persistentVolumeClaim: {} }] } } }), 'has a volume claim')
})

test("annotations select a port and a path on the pod's own address", t => {
  const annotated = (settings: object): KubeObject => {
    const annotations = Object.fromEntries(
      Object.entries(settings).map(([key, text]) => [`prometheus.io/${key}`, text]),
    )
    return Object({
      metadata: { annotations },
      spec: { containers: [{ ports: [{ containerPort: 81 }] }] },
      status: { podIP: '::1' },
    })
  }
  t.is(endpointOf(annotated({})), undefined)
  t.is(endpointOf(annotated({ scrape: 'false', port: '90' })), undefined)
  t.is(endpointOf(annotated({ scrape: 'true' })), '81/metrics')
  t.is(String(metricsUrlOf(annotated({ port: '90', path: '/m', scheme: 'https' }))), 'https://[::1]:90/m')
  t.regex(String(metricsUrlOf(annotated({ port: 'web' }))), /no valid port/)
})
