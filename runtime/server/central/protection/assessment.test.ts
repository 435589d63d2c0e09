import test, { type ExecutionContext } from 'ava'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN, TestCore } from '../../../core/leader/core.test.kit.ts'
import { evidenceText } from '../../../core/contract/service-evidence.ts'
import { createReads } from '../reads/create-reads.ts'
import { readsOf } from '../writes/writes.test.kit.ts'
import { Assessment } from './assessment.ts'

const DAY_MS = 86_400_000
const NODES = ['n1', 'n2', 'n3', 'n4']
const WEB = { process: 'web', instance: '1', revision: 1, state: 'running', sinceMs: 0 } as const
const GOOD = 'Policy good { uses: guarded-strict, with: { failureBudget: 1 } }'

/** The waves of four nodes have one, one and two of them. */
const withPeak = (peak: number, peakAtMs = 2 * DAY_MS) => ({
  traffic: { perHour: 20 * peak, routes: 2, peak, peakAtMs, busiestHour: 20 * peak },
})

/** An agent reports traffic only for a process that has counted requests. */
function withTraffic(report: ProcessReport): ProcessReport {
  return report.requests === 'counted' ? { ...withPeak(5), ...report } : report
}

/** Starts a group without findings. `report` changes the process of the first nodes. */
async function setup(t: ExecutionContext) {
  const core = await TestCore.start()
  t.teardown(() => core.leader.stop())
  const declare = (spec: string, ...more: string[]) =>
    core.apply(manifests(...more, `Group shop { sets: [/shop], ${spec} }`))
  const report = async (fields: Partial<ProcessReport>, count = NODES.length) => {
    for (const [index, node] of NODES.entries()) {
      core.programs.set(node, [withTraffic({ ...WEB, requests: 'counted', ...(index < count && fields) })])
      await core.applied('shop', 1, node)
    }
  }
  const findings = () => new Assessment(core.leader.view, { wallMs: 2 * DAY_MS }).of(core.group('shop'))
  const levels = () => findings().map(({ level, code }) => `${level} ${code}`)
  await declare('policy: good, processes: [web]', GOOD, 'ConfigSet /shop { entries: { a: 1 } }')
  await core.join('shop', ...NODES)
  await report({})
  t.deepEqual(levels(), [])
  return { core, declare, report, findings, levels }
}

test("a service's reports decide the level of its findings", async t => {
  const { report, levels } = await setup(t)
  for (const [fields, count, expected] of [
    [{ requests: 'uncounted' }, 4, 'fail uncounted'],
    [{ requests: 'unsupported' }, 1, 'warn uncounted'],
    [{ requests: 'idle', idleSinceMs: DAY_MS + 1, ...withPeak(5, DAY_MS + 1) }, 4, 'note uncounted'],
    [{ requests: 'idle', idleSinceMs: DAY_MS - 1, ...withPeak(5, DAY_MS - 1) }, 4, 'fail uncounted'],
    [{ requests: 'uncounted', canary: 'ready' }, 4, 'fail uncounted'],
    [{ canary: 'ready' }, 4, ''],
    [withPeak(1), 4, 'fail uncounted'],
    [withPeak(2), 4, 'fail uncounted'],
    [withPeak(3), 4, 'warn uncounted'],
    [withPeak(5), 4, ''],
    [{ traffic: { ...withPeak(5).traffic, perHour: 0 } }, 4, ''],
    [{ traffic: { ...withPeak(5).traffic, perHour: 5, busiestHour: 5 } }, 4, 'fail uncounted'],
    [{ traffic: { ...withPeak(0).traffic, perHour: 6_000 } }, 4, 'fail uncounted'],
    [withPeak(9, DAY_MS - 1), 4, 'fail uncounted'],
    [{ unreadLines: true }, 1, 'warn uncounted'],
    [{ requests: 'uncounted', unreadLines: true }, 4, 'fail uncounted'],
    [{ wrapper: true, loads: 'never' }, 4, 'fail unloaded'],
    [{ wrapper: true, loads: 'never' }, 1, 'warn unloaded'],
    [{ wrapper: true, loads: 'unverified' }, 1, 'warn unverified-load'],
    [{ wrapper: true, loads: 'verified' }, 4, ''],
    [{ wrapper: true }, 4, ''],
    [{ wrapper: true, unprobed: true }, 1, 'note undetected-hang'],
    [{ countsStopped: true }, 4, 'warn uncounted'],
    [{ countsStopped: true }, 3, ''],
    [{ withoutAdmission: 'shop/config' }, 1, 'warn no-admission'],
    [{ unusedConfigMaps: 'shop/config' }, 1, 'fail unused-binding'],
    [{ otherSecrets: 'shop/db,shop/tls' }, 1, 'note other-secrets'],
    [{ withoutRoutes: true }, 1, 'warn no-routes'],
    [{ withoutDurations: true }, 1, 'note no-durations'],
    [{ ends: 'abrupt' }, 2, 'warn unclean-exit'],
    [{ ends: 'abrupt' }, 1, 'note unclean-exit'],
    [{ ends: 'abrupt', wrapper: true }, 4, ''],
    [{ ends: 'clean' }, 4, ''],
    [{ state: 'gone' }, 1, 'warn missing-process'],
    [{ state: 'gone' }, 2, 'fail missing-process'],
    [{ state: 'gone' }, 4, 'fail no-process'],
  ] as const) {
    await report(fields, count)
    t.is(levels().join(), expected, `${JSON.stringify(fields)} on ${count} nodes`)
  }
})

test('a token for future nodes is named from a month before its expiry', async t => {
  const { core } = await setup(t)
  const startMs = core.clock.wallMs()
  const create = (id: string, days: number, more: object) => {
    const token = { id, group: 'shop', uses: 5, secretDigest: 'digest', idempotency: null, ...more }
    return core.submit(ADMIN, 'create-token', { ...token, expiresAtMs: startMs + days * DAY_MS })
  }
  const on = (day: number) =>
    new Assessment(core.leader.view, { wallMs: startMs + day * DAY_MS })
      .of(core.group('shop'))
      .flatMap(({ code, level, text }) => (code === 'expiring-token' ? `${level}: ${text}` : []))
      .join()
  await create('one-day', 1, {})
  await create('pods', 50, { ephemeral: true })
  t.is(on(19), '')
  t.regex(on(21), /^note: the join token pods expires at [^,]+$/)
  t.regex(on(41), /^warn: the join token pods expires at /)
  t.regex(on(51), /^warn: the join token pods expired at /)
  await core.submit(ADMIN, 'revoke-token', { id: 'pods' })
  t.is(on(51), '')
})

test('one node with enough traffic turns missing counts on the others into a note', async t => {
  const { report, levels } = await setup(t)
  await report(withPeak(10))
  await report({ requests: 'uncounted' }, 3)
  t.deepEqual(levels(), ['note uncounted'])
})

test('the fix for missing durations fits the source of the counts', async t => {
  const { report, findings } = await setup(t)
  for (const [source, fix] of [
    [{}, /^# Upgrade its SDK.* pass the duration$/],
    [{ wrapper: true }, /^--port PORT # in the konor run of web/],
    [{ wrapper: true, withoutCommand: true }, /^# Upgrade konor run.* --scrape.* --access-log/],
    [{ slow: true }, /^# Upgrade kube-sync.* histogram/],
  ] as const) {
    await report({ withoutDurations: true, ...source })
    t.regex(findings()[0]?.fix ?? '', fix)
  }
})

test('options count through uses and then, and a canary is a wave', async t => {
  const { declare, levels } = await setup(t)
  for (const [policy, expected] of [
    ['uses: constrained, with: { then: good }', ''],
    ['uses: canary, with: { cohort: 1, then: good }', ''],
    ['uses: canary, with: { cohort: 1 }', 'note zero-budget'],
    ['uses: canary, with: { cohort: 1, watchRequests: false, then: eventual }', 'fail requests-ignored'],
    ['uses: canary, with: { cohort: 1, bake: 1m, onRefusals: warn, then: good }', ''],
    ['uses: constrained', 'note zero-budget'],
    ['uses: constrained, with: { then: eventual }', 'fail no-waves,fail requests-ignored'],
    ['uses: guarded, with: { failureBudget: 1 }', ''],
    [
      'uses: guarded, with: { failureBudget: 1, onRefusals: warn, onBrokenRoute: warn }',
      'warn refusals-ignored,warn routes-ignored',
    ],
    ['uses: guarded-strict, with: { failureBudget: 1, bake: 10s }', 'warn short-bake'],
    ['uses: guarded-strict, with: { failureBudget: 1, bake: 2m }', 'note short-bake'],
    ['uses: guarded-strict, with: { failureBudget: 1, bake: 3m }', ''],
    ['uses: gradual, with: { failureBudget: 1 }', ''],
    ['uses: gradual, with: { failureBudget: 1, bake: 2m, watchRequests: false }', 'fail requests-ignored'],
    ['uses: guarded-strict, with: { failureBudget: 1, waves: [100%] }', 'warn no-waves'],
    ['uses: guarded-strict', 'note zero-budget'],
  ]) {
    await declare('policy: own, processes: [web]', `Policy own { ${policy} }`)
    t.is(levels().join(), expected ?? '', policy)
  }
})

test('an accepted risk and a health check turn findings into notes, but no check excuses a stall', async t => {
  const { declare, report, findings, levels } = await setup(t)
  await report({ requests: 'uncounted' })
  await declare(`policy: good, processes: [web], ${findings()[0]?.fix}\n`)
  t.deepEqual(levels(), ['note uncounted'])
  const checked =
    'uses: gradual, with: { failureBudget: 1, watchRequests: false, checks: [{ metric: cpuShare, max: 1 }] }'
  await declare('policy: checked, processes: [web]', `Policy checked { ${checked} }`)
  t.deepEqual(levels(), ['note requests-ignored'])
  await declare('policy: checked, processes: [web, mailer]')
  t.deepEqual(levels(), ['fail missing-process', 'note requests-ignored'])
})

test('a fix quotes a process name that YAML would misread', async t => {
  const { core, declare, report, findings } = await setup(t)
  await report({ process: 'web: a, b]' })
  await declare(`policy: good, ${findings()[0]?.fix}`)
  t.deepEqual([core.group('shop').processes, findings()], [['web: a, b]'], []])
})

test('a group that shares values with staging gets the line that orders them', async t => {
  const { declare, findings, levels } = await setup(t)
  await declare('policy: good, processes: [web]', 'Group shop-staging { sets: [/shop], policy: good }')
  t.deepEqual(levels(), ['warn no-upstream'])
  await declare(`policy: good, processes: [web], ${findings()[0]?.fix}`)
  t.deepEqual(levels(), ['warn empty-upstream'])
})

test('the fix for one of two services hides nothing about the other', async t => {
  const { core, declare, findings, levels } = await setup(t)
  const report = async (requests: 'counted' | 'uncounted') => {
    for (const node of NODES) {
      core.programs.set(node, [
        withTraffic({ ...WEB, requests }),
        { ...WEB, process: 'mailer', requests: 'uncounted' },
      ])
      await core.applied('shop', 1, node)
    }
  }
  await declare('policy: good, processes: [web, mailer]')
  await report('counted')
  await declare(`policy: good, processes: [web, mailer], ${findings()[0]?.fix}\n`)
  t.deepEqual(levels(), ['note uncounted'])
  await report('uncounted')
  t.deepEqual(levels(), ['fail uncounted', 'note uncounted'])
})

test('a deploy does not erase the traffic of the last day, unless the service can no longer count', async t => {
  const { core, report } = await setup(t)
  const busyMs = core.clock.wallMs()
  const levelsAt = (wallMs: number): string =>
    new Assessment(core.leader.view, { wallMs })
      .of(core.group('shop'))
      .map(({ level, code }) => `${level} ${code}`)
      .join()
  await report(withPeak(10, busyMs), 1)
  await report({ requests: 'uncounted' })
  t.is(levelsAt(busyMs + DAY_MS), 'note uncounted')
  t.is(levelsAt(busyMs + DAY_MS + 1), 'fail uncounted')
  for (const fields of [{ requests: 'unsupported' }, { requests: 'uncounted', lostSource: true }] as const) {
    await report(fields)
    t.is(levelsAt(busyMs), 'fail uncounted')
  }
})

test('an idle group only warns if a group with traffic waits for it', async t => {
  const { core, declare, report, levels } = await setup(t)
  const prod = (policy: string) =>
    `Group prod { sets: [/shop], policy: ${policy}, after: { groups: [shop] } }`
  const serve = async (requests: 'counted' | 'uncounted') => {
    core.programs.set('p1', [{ ...WEB, requests, ...(requests === 'counted' && withPeak(10)) }])
    await core.applied('prod', 1, 'p1')
  }
  await declare('policy: good, processes: [web]', prod('good'))
  await core.join('prod', 'p1')
  await report({ requests: 'uncounted' })
  await serve('uncounted')
  t.deepEqual(levels(), ['fail uncounted'])
  await serve('counted')
  t.deepEqual(levels(), ['warn uncounted'])
  await declare('policy: good, processes: [web]', prod('eventual'))
  t.deepEqual(levels(), ['fail uncounted'])
})

test('konor run may only supervise a program that has an SDK', async t => {
  const { core, levels } = await setup(t)
  for (const node of NODES) {
    const sdk = withTraffic({ ...WEB, requests: 'counted' })
    core.programs.set(node, [sdk, { ...sdk, instance: '2', wrapper: true, loads: 'never' }])
    await core.applied('shop', 1, node)
  }
  t.deepEqual(levels(), [])
})

test('each fix for missing counts fits its service', async t => {
  const { report, findings } = await setup(t)
  for (const [fields, expected] of [
    [{ requests: 'unsupported', wrapper: true }, /^--port PORT #/],
    [{ requests: 'uncounted', wrapper: true }, /^--port PORT #/],
    [{ wrapper: true, countsStopped: true }, /^--port PORT #/],
    [{ wrapper: true, ...withPeak(1) }, /^acceptRisks: /],
    [{ requests: 'uncounted', wrapper: true, withoutCommand: true }, /^acceptRisks: /],
    [{ requests: 'unsupported', wrapper: true, withoutCommand: true }, /--access-log FILE #/],
    [{ requests: 'uncounted', wrapper: true, lostSource: true }, /--access-log FILE #/],
    [{ requests: 'uncounted', wrapper: true, unreadLines: true }, /--access-log-format '/],
  ] as const) {
    await report(fields)
    t.regex(findings()[0]?.fix ?? '', expected)
  }
})

test('no report that --port can cause gets advice about a log', async t => {
  const { report, findings } = await setup(t)
  const allFailed = { traffic: { ...withPeak(0).traffic, perHour: 6_000 } }
  for (const fields of [
    { requests: 'uncounted' },
    { countsStopped: true },
    withPeak(1),
    allFailed,
  ] as const) {
    await report({ wrapper: true, loads: 'restart', ...fields })
    t.like(findings(), [{ code: 'uncounted' }])
    t.notRegex(JSON.stringify(findings()), /\blog/)
  }
})

test("the doctor, the group's view and a job's note have the same evidence, also for an accepted risk", async t => {
  const { core, declare, report, levels } = await setup(t)
  const reads = createReads(readsOf(core))
  const { job } = core.group('shop').committed ?? { job: '' }
  await report({ wrapper: true, loads: 'restart', ...withPeak(10) })
  t.deepEqual(reads.evidence('shop')?.map(evidenceText), [
    'restarts on each change; 13 requests a minute on 2 routes',
  ])
  t.notRegex(reads.job(job).note ?? '', /untested/)
  await report({ wrapper: true, loads: 'unverified' }, 1)
  await declare('policy: good, processes: [web], acceptRisks: ["unverified-load:web"]')
  t.deepEqual(levels(), ['note unverified-load'])
  t.like(reads.evidence('shop'), [{ process: 'web', loads: 'unverified' }])
  t.regex(reads.job(job).note ?? '', /untested: web in shop, because nothing confirms that it loads a change/)
})
