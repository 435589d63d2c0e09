import test from 'ava'
import { upgradePolicy } from '../../../platform/deployments/upgrades/upgrade-policy.ts'
import { groupDesiredStateOf } from '../../../server/central/link-host/desired-state.ts'
import { TestCore } from '../core.test.kit.ts'
import { policyNamed } from '../prepare/versions/policy-named.ts'
import { PolicyScenario } from './policies.test.kit.ts'

const document = (kind: string, metadata: object, spec: object): string =>
  `---\n${JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })}\n`
const SET = document('ConfigSet', { path: '/web' }, { entries: { value: 1 } })
const GROUP = document('Group', { name: 'web' }, { sets: ['/web'] })

test('a Group without a policy uses guarded-strict', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  await core.apply(SET + GROUP)
  t.is(core.group('web').policy, 'guarded-strict')
})

test('a policy with only a calendar sends a change to one node first', async t => {
  const scenario = await PolicyScenario.start('{ uses: constrained }')
  t.teardown(() => scenario.core.stop())
  await scenario.publish('two')
  t.is(scenario.offered().length, 1)
})

test('an omitted then means the built-in policy, even if a Policy has its name', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  await core.apply(SET + document('Policy', { name: 'guarded-strict' }, { uses: 'constrained' }) + GROUP)
  t.like(policyNamed(core.leader.view, 'guarded-strict')?.then?.options, { bake: '5m' })
  t.true(groupDesiredStateOf(core.leader.view, 'web').watchRequests)
})

test('an offer upgrade accepts gradual, unless the policy asks for watched requests', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  const resolve = (uses: string, options = {}) =>
    upgradePolicy(core.leader.view, 'p', [{ name: 'p', uses, with: options }])
  t.false(upgradePolicy(core.leader.view, 'gradual').options.watchRequests)
  t.false(resolve('gradual').options.watchRequests)
  t.throws(() => resolve('gradual', { watchRequests: true }), { message: /watches requests/ })
  t.throws(() => resolve('guarded'), { message: /watches requests/ })
})
