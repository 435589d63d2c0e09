import test, { type ExecutionContext } from 'ava'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { TestCore } from '../../../core/leader/core.test.kit.ts'
import { Assessment } from './assessment.ts'

const DAY_MS = 86_400_000
const NODES = ['n1', 'n2', 'n3', 'n4']
const WEB = { process: 'web', instance: '1', revision: 1, state: 'running', sinceMs: 0 } as const
const GOOD = 'Policy good { uses: guarded-strict, with: { failureBudget: 1 } }'

/** Starts a group without findings. `report` changes the process of the first nodes. */
async function setup(t: ExecutionContext) {
  const core = await TestCore.start()
  t.teardown(() => core.leader.stop())
  const declare = (spec: string, ...more: string[]) =>
    core.apply(manifests(...more, `Group shop { sets: [/shop], ${spec} }`))
  const report = async (fields: Partial<ProcessReport>, count = NODES.length) => {
    for (const [index, node] of NODES.entries()) {
      core.programs.set(node, [{ ...WEB, requests: 'counted', ...(index < count && fields) }])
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
    [{ requests: 'uncounted' }, 3, 'note uncounted'],
    [{ requests: 'unsupported' }, 1, 'warn uncounted'],
    [{ requests: 'idle', idleSinceMs: DAY_MS + 1 }, 4, 'note uncounted'],
    [{ requests: 'idle', idleSinceMs: DAY_MS - 1 }, 4, 'fail uncounted'],
    [{ requests: 'unsupported', canary: 'ready' }, 4, ''],
    [{ countsStopped: true }, 4, 'warn uncounted'],
    [{ countsStopped: true }, 3, ''],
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

test('the fix for missing durations fits the source of the counts', async t => {
  const { report, findings } = await setup(t)
  for (const [source, fix] of [
    [{}, /^# Upgrade its SDK.* pass the duration$/],
    [{ wrapper: true }, /^# Upgrade konor run.* --scrape.* --access-log/],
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
    ['uses: canary, with: { cohort: 1 }', 'fail requests-ignored'],
    ['uses: constrained', 'fail no-waves,fail requests-ignored'],
    ['uses: guarded, with: { failureBudget: 1 }', 'warn refusals-ignored,warn routes-ignored'],
    ['uses: guarded-strict, with: { failureBudget: 1, bake: 10s }', 'warn short-bake'],
    ['uses: guarded-strict, with: { failureBudget: 1, bake: 2m }', 'note short-bake'],
    ['uses: guarded-strict, with: { failureBudget: 1, bake: 3m }', ''],
    ['uses: gradual, with: { failureBudget: 1, bake: 2m }', 'fail requests-ignored'],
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
  const checked = 'uses: gradual, with: { failureBudget: 1, checks: [{ metric: cpuShare, max: 1 }] }'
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
        { ...WEB, requests },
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
