import test from 'ava'
import { ROOT } from '../../../core/leader/core.test.kit.ts'
import { manifest, startFakePlatform, deploymentAt } from './fake-platform.test.kit.ts'

const namespace = (path: string, quota?: object, more: object = {}): string =>
  manifest('Namespace', { path }, { approvals: 0, quota, ...more })

test('of 50 concurrent operations under a quota of 5, exactly five succeed', async t => {
  const { core, apply, settle, world, reads } = await startFakePlatform(t)
  await apply(namespace('/shop', { thing: 5 }))
  const orders = Array.from({ length: 50 }, (_, at) => core.apply(deploymentAt(`/shop/db-${at}`), {}, ROOT))
  const refused = (await Promise.allSettled(orders)).flatMap(one =>
    one.status === 'rejected' ? [one.reason] : [],
  )
  await settle()
  t.is(world.size, 5)
  t.is(refused.length, 45)
  t.like(refused[0], { code: 'KONOR_ENGINE_QUOTA' })
  t.regex(String(refused[0]), /thing 5 of 5 \(\/shop\/db-0, /)
  t.deepEqual(reads.quota('/shop').limits, [{ of: 'thing', max: 5, used: 5 }])
})

test('quota is released only when the engine reports the deployment deleted', async t => {
  const { apply, remove, control } = await startFakePlatform(t)
  await apply(namespace('/shop', { deployments: 1 }) + deploymentAt('/shop/a'))
  await remove('/shop/a')
  await t.throwsAsync(apply(deploymentAt('/shop/b')), { code: 'KONOR_ENGINE_QUOTA' })
  await control('promote', '/shop/a')
  await t.notThrowsAsync(apply(deploymentAt('/shop/b')))
})

test('a job fits the quota entirely or not at all, even a quota that it declares itself', async t => {
  const { apply, stack } = await startFakePlatform(t)
  await t.throwsAsync(
    apply(namespace('/shop', { deployments: 1 }) + deploymentAt('/shop/a') + deploymentAt('/shop/b')),
    {
      message: /no room for 2 more: deployments 0 of 1$/,
    },
  )
  t.is(stack('/shop/a'), undefined)
})

test('above a lowered quota, deployments can change but cannot switch to an offer without quota', async t => {
  const { apply } = await startFakePlatform(t)
  await apply(
    manifest('Offer', { name: 'dear' }, { engines: [{ script: '/dear', runners: 'runners' }] }) +
      deploymentAt('/shop/a') +
      deploymentAt('/shop/b', { fail: 'plan' }),
  )
  await apply(namespace('/shop', { deployments: 1, dear: 0 }))
  await t.notThrowsAsync(apply(deploymentAt('/shop/a', { note: 1 })))
  await t.throwsAsync(apply(deploymentAt('/shop/b', {}, { uses: 'dear' })), { message: /dear 0 of 0/ })
})

test('Namespace admins cannot bypass a quota by changing it or by adding a child Namespace', async t => {
  const { apply, member } = await startFakePlatform(t)
  const roles = { roles: { admin: ['shop'] } }
  await apply(
    manifest('Team', { name: 'shop' }, { members: [] }) + namespace('/shop', { deployments: 0 }, roles),
  )
  const admin = await member('ana', 'shop')
  for (const quota of [{ deployments: 9 }, undefined])
    await t.throwsAsync(apply(namespace('/shop', quota, roles), admin), {
      message: /may not change the quota/,
    })
  await apply(namespace('/shop/own', { deployments: 9 }, { ...roles, inherit: false }), admin)
  await t.throwsAsync(apply(deploymentAt('/shop/own/a'), admin), {
    message: /the quota of \/shop has no room/,
  })
})

test('users cannot bypass quotas and rules with a wrong path or their own labels', async t => {
  const { apply, member } = await startFakePlatform(t)
  const rule = manifest('Rule', { path: '/rule' }, { expression: 'true', message: 'No.' })
  const own = (labels: object) =>
    manifest('Namespace', { path: '/prod/shop', labels }, { roles: { admin: ['everyone'] } })
  await apply(rule + namespace('/prod', undefined, { rules: ['/rule'] }) + own({}))
  const admin = await member('ana')
  await t.throwsAsync(apply(deploymentAt('/prd/shop/db'), admin), { message: /is in no Namespace/ })
  await t.throwsAsync(apply(own({ env: 'dev' }), admin), {
    message: /^rules depend on the labels of \/prod\/shop/,
  })
})
