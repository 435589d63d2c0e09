import test from 'ava'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf, writesOf } from '../../../server/central/writes/writes.test.kit.ts'
import { manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'
import { NODES, PolicyScenario } from '../scenarios/policies.test.kit.ts'

const NOT_POSSIBLE = 'KONOR_ENGINE_NOT_POSSIBLE'

test('keeping the running version releases the held path without waves or bakes', async t => {
  const scenario = await PolicyScenario.start(
    '{ uses: gradual, with: { waves: [1, 100%], bake: 1h, promote: manual } }',
  )
  const { core } = scenario
  const [reads, writes] = [createReads(readsOf(core)), writesOf(core)]
  await t.throwsAsync(writes.keepRunning('web', ADMIN), { code: NOT_POSSIBLE, message: /no path is held/ })
  await scenario.publish('bad')
  await t.throwsAsync(writes.keepRunning('web', ADMIN), { code: NOT_POSSIBLE, message: /still rolling out/ })
  await core.rejected('web', 2, scenario.offered()[0] ?? '')
  await core.applied('web', 3, ...NODES)
  const before = reads.group('web')
  t.is(before.held.length, 1)
  await t.throwsAsync(writes.keepRunning('web', ADMIN, 2), { code: 'KONOR_ENGINE_VERSION_MOVED' })
  const { id } = await writes.keepRunning('web', ADMIN, 3)
  await core.applied('web', 4, ...NODES)
  await core.quiet()
  t.is(reads.job(id).state, 'succeeded')
  const after = reads.group('web')
  t.deepEqual([after.held, after.rolledBack, after.policy], [[], undefined, 'mine'])
  t.is(after.committed?.digest, before.committed?.digest)
  await core.stop()
})

test("keeping the running version is rejected if it would change another group's values", async t => {
  const core = await TestCore.start()
  const writes = writesOf(core)
  await core.apply(declare('one'))
  await core.apply(declare('one', 'eventual', '/a', 'api'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await writes.changeEntries({ path: '/a', set: { a: 2 }, remove: [] }, ADMIN)
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await core.quiet()
  await t.throwsAsync(writes.keepRunning('web', ADMIN), {
    code: NOT_POSSIBLE,
    message: /group api runs other values of \/a.*konor config undo \/a --to 1/,
  })
  await core.stop()
})

test('keeping the running version requires permission to control the group', async t => {
  const { root, person } = await startTestCentral(t)
  const [editor, publisher] = [await person('ana', 'devs'), await person('bo', 'leads')]
  const declared = manifests(
    'Namespace /shop { roles: { editor: [devs], publisher: [leads] } }',
    'ConfigSet /shop/app { entries: { a: 1 } }',
    'Group shop { sets: [/shop/app], policy: eventual }',
  )
  t.true((await root('POST', 'apply', declared)).status < 300)
  t.is((await editor('POST', 'groups/shop/rollout/keep')).status, 403)
  t.is((await publisher('POST', 'groups/shop/rollout/keep')).body.code, NOT_POSSIBLE)
})
