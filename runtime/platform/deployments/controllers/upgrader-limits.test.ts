import test from 'ava'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { upgradeWrites } from '../writes/upgrade-writes.ts'
import { manifest, output, deploymentAt } from './fake-platform.test.kit.ts'
import { db, dbOffer, startFakeUpgrades } from './fake-upgrades.test.kit.ts'

const ALL_AT_ONCE = { waves: ['100%'], failureBudget: 0 }

test('production does not substitute for a staging wave that cannot be upgraded', async t => {
  const { apply, pass, world, on, upgrade, controlUpgrade } = await startFakeUpgrades(t, {
    waves: [{ where: { env: 'staging' } }, '100%'],
  })
  const production = ['/a', '/b']
  await apply(manifest('Deployment', { path: '/s', labels: { env: 'staging' } }, { uses: 'db' }))
  await apply(db('/a') + db('/b'))
  world.set('/s', { release: 'by hand' })
  // The first upgrade finds the drift, and the second starts with it already recorded.
  for (const release of [2, 3]) {
    await apply(dbOffer({ release }))
    t.like(upgrade(), { version: release, wave: 1, needsPerson: true })
    await pass(24)
    t.deepEqual(on(1, production), production)
  }
  await controlUpgrade('promote')
  await pass(1)
  await pass(1)
  t.deepEqual([on(3, production), upgrade().state], [production, 'incomplete'])
})

test('a later wave waits for its calendar', async t => {
  const freezes = [{ from: '2000-01-01', to: '2100-01-01' }]
  const { apply, pass, on, upgrade } = await startFakeUpgrades(t, { waves: [1, '100%'], freezes })
  await apply(db('/a') + db('/b'))
  await apply(dbOffer({ release: 2 }))
  await pass(24)
  t.regex(upgrade().reason, /waiting for the calendar/)
  t.is(on(2, ['/a', '/b']).length, 1)
})

test("the user who requested an upgrade cannot approve it, but the deployment's author can", async t => {
  const { apply, member, control, controlUpgrade, on, remove, retry, world } = await startFakeUpgrades(
    t,
    ALL_AT_ONCE,
  )
  const [sam, dana] = [await member('sam', 'shop'), await member('dana', 'shop')]
  await apply(manifest('Team', { name: 'shop' }, { members: ['shop-lead'] }))
  await apply(dbOffer({ release: 2 }, { owner: 'shop' }))
  await apply(manifest('Namespace', { path: '/shop' }, { roles: { publisher: ['shop'] } }))
  await apply(db('/shop/a'), sam)
  await control('promote', '/shop/a', dana)
  const own = { code: 'KONOR_REQUEST_OWN' }

  await apply(dbOffer({ release: 3 }, { owner: 'shop', upgrade: { policy: 'waves' } }), dana)
  await t.throwsAsync(control('promote', '/shop/a', dana), own)
  await control('promote', '/shop/a', sam)
  t.deepEqual(on(3, ['/shop/a']), ['/shop/a'])

  world.set('/shop/a', { release: 'by hand' })
  await retry('/shop/a')
  await t.throwsAsync(control('promote', '/shop/a', sam), own, 'a repair is attributed to its author again')
  await control('promote', '/shop/a', dana)

  await controlUpgrade('undo', sam)
  await t.throwsAsync(control('promote', '/shop/a', sam), own)
  await control('promote', '/shop/a', dana)

  await remove('/shop/a', dana)
  await t.throwsAsync(control('promote', '/shop/a', dana), own)
})

test('a retry right after an abort adopts the open operation and rolls it back if it fails', async t => {
  const { apply, core, settle, control, upgrade, condition } = await startFakeUpgrades(t, ALL_AT_ONCE)
  await apply(db('/a'))
  await apply(dbOffer({ release: 2, size: 2, fail: 'apply' }))
  for (const action of ['pause', 'abort', 'retry'] as const)
    await upgradeWrites(core).controlUpgrade('db', action, ROOT)
  await settle()
  await control('promote', '/a')
  t.like(upgrade(), { number: 2, state: 'undone' })
  t.is(condition('/a')?.state, 'ready')
})

test('an operation blocked by a failed dependency needs a user, in both upgrade and rollback', async t => {
  const { apply, upgrade, controlUpgrade } = await startFakeUpgrades(t, ALL_AT_ONCE)
  await apply(
    deploymentAt('/net', { id: 1 }) + db('/a', { id: output('/net#id') }) + db('/b', { id: output('/a#id') }),
  )
  await apply(deploymentAt('/net', { id: 1, fail: 'apply' }))
  await apply(dbOffer({ release: 2 }, { upgrade: { policy: 'waves' }, driftCheckInterval: 'never' }))
  t.like(upgrade(), { state: 'rolling', needsPerson: true, counts: { upgrading: 0 } })
  await controlUpgrade('abort')
  t.like(upgrade(), { state: 'returning', needsPerson: true })
  await apply(deploymentAt('/net', { id: 1 }))
  t.is(upgrade().state, 'undone')
})

test('finished upgrades leave no policy run, and no turn for a deleted deployment', async t => {
  const { apply, pass, core, forget, upgrade } = await startFakeUpgrades(t, ALL_AT_ONCE)
  const runsOfGroups = core.leader.view.count('policy-run')
  await apply(db('/a'))
  for (const defaults of [{ release: 2 }, { fail: 'plan' }, { size: 2 }]) {
    await apply(dbOffer(defaults))
    await pass(1)
  }
  await forget('/a')
  await pass(1)
  t.regex(upgrade().reason, /none has been verified/)
  const { view } = core.leader
  t.deepEqual([upgrade().number, view.count('policy-run'), view.count('turn')], [3, runsOfGroups, 0])
})
