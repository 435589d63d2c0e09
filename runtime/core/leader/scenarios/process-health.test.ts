import test from 'ava'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { groupView } from '../../../server/central/reads/group-view.ts'
import { ADMIN, type TestCore } from '../core.test.kit.ts'
import { NODES, PolicyScenario } from './policies.test.kit.ts'

const MINUTE = 61_000
const POLICIES = {
  gradual: '{ uses: gradual, with: { waves: [1, 100%], bake: 1m, progressTimeout: 5m } }',
  checked:
    '{ uses: gradual, with: { waves: [1, 100%], bake: 1m, progressTimeout: 5m, checks: [{ metric: e, max: 1 }] } }',
  canary: '{ uses: canary, with: { cohort: 1, bake: 1m, progressTimeout: 5m, then: eventual } }',
}

function viewOf({ leader, clock }: TestCore) {
  const record = leader.view.get(groupAddress('web'))
  if (record === undefined) throw new Error('there is no group')
  return groupView(leader.view, record, { timeMs: leader.position.timeMs, wallMs: clock.wallMs() })
}

async function report(
  { core }: PolicyScenario,
  node: string,
  fields: Partial<ProcessReport>,
  phase: 'staging' | 'activated' | 'applied' = 'applied',
): Promise<void> {
  core.programs.set(node, [
    { process: 'shop', instance: '1', revision: 2, state: 'running', sinceMs: 0, ...fields },
  ])
  await core.report(node, 'web', { revision: 2, phase }, phase === 'staging' ? 1 : 2)
  await core.quiet()
}

/** Starts the rollout of revision 2 and returns its first node. */
async function rollingOut(policy: string): Promise<readonly [PolicyScenario, string]> {
  const scenario = await PolicyScenario.start(policy)
  await scenario.publish('two')
  return [scenario, scenario.offered()[0] ?? '']
}

for (const [name, policy] of Object.entries(POLICIES)) {
  test(`${name}: the next nodes wait until the agent reports a complete bake`, async t => {
    const [scenario, first] = await rollingOut(policy)
    await report(scenario, first, { baking: true, restarts: 1 })
    await scenario.wait(MINUTE)
    await scenario.wait(MINUTE)
    t.deepEqual(scenario.offered(), [first])
    t.regex(viewOf(scenario.core).rollout?.waitsFor ?? '', new RegExp(`shop on ${first} restarted once`))
    await report(scenario, first, { restarts: 1 })
    t.deepEqual(scenario.offered(), NODES)
    await scenario.core.stop()
  })

  test(`${name}: a wave that keeps restarting pauses at its timeout and names the process`, async t => {
    const [scenario, first] = await rollingOut(policy)
    for (let restarts = 1; restarts <= 8; restarts++) {
      await report(scenario, first, { baking: true, restarts })
      await scenario.wait(MINUTE)
    }
    t.like(viewOf(scenario.core), { state: 'paused', committed: { revision: 1 } })
    t.regex(viewOf(scenario.core).rollout?.waitsFor ?? '', /shop on . restarted 8 times/)
    await scenario.core.rejected('web', 2, first)
    t.like(scenario.core.group('web').committed, { restores: 1 }, 'a late rejection still rolls back')
    await scenario.core.stop()
  })
}

test('the last wave does not commit while a process is baking, regardless of the failure budget', async t => {
  const [scenario] = await rollingOut(
    '{ uses: gradual, with: { waves: [100%], bake: 1m, failureBudget: 3 } }',
  )
  await scenario.passWave(2)
  await report(scenario, 'a', { state: 'gone', baking: true })
  await scenario.wait(MINUTE)
  t.is(scenario.committed, 1)
  t.regex(viewOf(scenario.core).rollout?.waitsFor ?? '', /konor node forget a shop --group web/)
  await scenario.core.submit(ADMIN, 'forget-process', { node: 'a', process: 'shop' })
  await scenario.wait(MINUTE)
  t.is(scenario.committed, 2)
  await scenario.core.stop()
})

for (const [name, policy] of Object.entries(POLICIES))
  test(`${name}: forgetting a crashed process restarts its node's bake`, async t => {
    const [scenario, first] = await rollingOut(policy)
    const crashed = { state: 'gone', baking: true, crashes: 1 } as const
    const waitsFor = () => viewOf(scenario.core).rollout?.waitsFor ?? ''
    await report(scenario, first, { baking: true })
    await report(scenario, first, crashed)
    await scenario.wait(MINUTE)
    t.regex(waitsFor(), /shop on . crashed after the change .*\(to roll back, run konor job undo \S+\./)
    t.notRegex(waitsFor(), /forget/)
    const processes = [{ node: first, process: 'shop' }]
    t.deepEqual(viewOf(scenario.core).rollout?.waitCause, { code: 'blocked', processes })
    await scenario.core.submit(ADMIN, 'forget-process', { node: first, process: 'shop' })
    await scenario.wait(MINUTE / 2)
    await report(scenario, first, crashed)
    t.deepEqual(scenario.offered(), [first])
    t.regex(waitsFor(), /is baking again because a process was forgotten/)
    await scenario.wait(MINUTE / 2)
    t.deepEqual(scenario.offered(), NODES)
    await scenario.core.stop()
  })

test('a node can still reject the change during a repeated bake', async t => {
  const [scenario, first] = await rollingOut(POLICIES.gradual)
  await report(scenario, first, { baking: true })
  await report(scenario, first, { state: 'gone', baking: true })
  await scenario.core.submit(ADMIN, 'forget-process', { node: first, process: 'shop' })
  await scenario.core.rejected('web', 2, first)
  t.like(scenario.core.group('web').committed, { restores: 1 })
  await scenario.core.stop()
})

for (const [what, policy, fields] of [
  ['a restart loop', POLICIES.gradual, { baking: true, restarts: 7, revision: null }],
  ['a crash without a bake', '{ uses: eventual, with: { quorum: 100% } }', {}],
] as const)
  test(`the status suggests a rollback for ${what}`, async t => {
    const [scenario, first] = await rollingOut(policy)
    await report(scenario, first, { state: 'gone', ...fields })
    t.regex(viewOf(scenario.core).rollout?.waitsFor ?? '', /has been down since .*konor job undo /)
    await scenario.core.stop()
  })

test('forget applies to one group and rejects an ambiguous process name', async t => {
  const [scenario, first] = await rollingOut(POLICIES.gradual)
  const { core } = scenario
  await core.apply(
    '{ apiVersion: konorkestra/v1, kind: Group, metadata: { name: db }, spec: { sets: [/web], policy: eventual } }',
  )
  await core.quiet()
  await core.join('db', first)
  await report(scenario, first, { state: 'gone', revision: 1 })
  await core.report(first, 'db', { revision: 1, phase: 'applied' }, 1)
  const forget = (fields: object) =>
    core.submit(ADMIN, 'forget-process', { node: first, process: 'shop', ...fields })
  await t.throwsAsync(forget({}), { message: /several groups \(db, web\): choose one with --group/ })
  await t.throwsAsync(forget({ process: 'shpo' }), { message: `node ${first} has no process shpo` })
  await t.throwsAsync(forget({ group: 'other' }), { message: /has no process shop in group other/ })
  await forget({ group: 'db' })
  t.is(viewOf(core).rollout?.counts['missing'], 1)
  await forget({ group: 'web' })
  t.is(viewOf(core).rollout?.counts['missing'] ?? 0, 0)
  await core.stop()
})

test('a forgotten process stays forgotten until it runs again', async t => {
  const [scenario, first] = await rollingOut('{ uses: eventual, with: { quorum: 100% } }')
  const forget = (process = 'shop') => scenario.core.submit(ADMIN, 'forget-process', { node: first, process })
  const missing = () => viewOf(scenario.core).rollout?.counts['missing'] ?? 0
  await report(scenario, first, {})
  await t.throwsAsync(forget(), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  await t.throwsAsync(forget('other'), { code: 'KONOR_ENGINE_NOT_FOUND' })
  await report(scenario, first, { state: 'gone' })
  await forget()
  await forget()
  await report(scenario, first, { state: 'gone' })
  t.is(missing(), 0)
  await report(scenario, first, { instance: '2' })
  await report(scenario, first, { instance: '2', state: 'gone' })
  t.is(missing(), 1)
  await scenario.core.stop()
})

const TIMING_OUT = { ...POLICIES, eventual: '{ uses: eventual, with: { progressTimeout: 5m } }' }
for (const [name, policy] of Object.entries(TIMING_OUT))
  test(`${name}: at the timeout, a hung process causes a rollback and an absent one a pause`, async t => {
    for (const [phase, state, outcome] of [
      ['activated', 'running', 'rolled-back'],
      ['staging', 'running', 'rolled-back'],
      ['activated', 'gone', 'pending'],
    ] as const) {
      const [scenario, first] = await rollingOut(policy)
      await report(scenario, first, { revision: 1, state }, phase)
      await scenario.wait(5 * MINUTE)
      t.like(
        scenario.core.group('web').revisions.find(({ revision }) => revision === 2),
        { outcome },
      )
      await scenario.core.stop()
    }
  })

test('a rollout that an admin paused ignores a rejection', async t => {
  const [scenario, first] = await rollingOut(POLICIES.gradual)
  await scenario.core.submit(ADMIN, 'control', { group: 'web', action: 'pause' })
  await scenario.core.rejected('web', 2, first)
  t.is(viewOf(scenario.core).state, 'paused')
  await scenario.core.stop()
})

test('a wave that waits for an offline node shows the node and the command that ends the wait', async t => {
  const [scenario, first] = await rollingOut(POLICIES.gradual)
  await scenario.passWave(2)
  await scenario.core.liveness('offline', first)
  await scenario.wait(MINUTE)
  t.regex(
    viewOf(scenario.core).rollout?.waitsFor ?? '',
    new RegExp(`node ${first} was lost .*konor rollout resume web`),
  )
  await scenario.core.stop()
})
