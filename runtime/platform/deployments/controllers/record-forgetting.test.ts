import test from 'ava'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { RUNNER_LEASE_MS } from './dispatcher.ts'
import { manifest, output, startFakePlatform, deploymentAt } from './fake-platform.test.kit.ts'

test('a publisher can forget a deployment whose runner is lost, under the same checks as a deletion', async t => {
  const { apply, remove, forget, control, unlink, member, stack, condition, world, core } =
    await startFakePlatform(t)
  await apply(deploymentAt('/shop/net', { id: 1 }) + deploymentAt('/shop/db', { on: output('/shop/net#id') }))
  await apply(manifest('Namespace', { path: '/shop' }, { roles: { editor: ['devs'], publisher: ['leads'] } }))
  const [dev, lead] = [await member('dev', 'devs'), await member('lead', 'leads')]
  unlink()
  await t.throwsAsync(forget('/shop/net', lead), { code: 'KONOR_ENGINE_IN_USE' })
  await remove('/shop/db', dev)
  await t.throwsAsync(forget('/shop/db', dev), { message: /requires publisher/ })
  await forget('/shop/db', lead)
  t.regex(condition('/shop/db')?.waitsFor ?? '', /approval 1 of 1.*may still exist/)
  await t.throwsAsync(control('promote', '/shop/db', lead), { code: 'KONOR_REQUEST_OWN' })
  await control('promote', '/shop/db')
  t.is(stack('/shop/db'), undefined)
  t.true(contextAt(core.leader.view, configSetAddress('/shop/db'))?.head.deleted)
  t.true(world.has('/shop/db'))
})

test('a rule that forbids a destroy also forbids forgetting', async t => {
  const { apply, forget, condition } = await startFakePlatform(t)
  await apply(deploymentAt('/shop/db'))
  await apply(
    manifest('Rule', { path: '/rules/keep' }, { expression: 'plan.destroy == 0', message: 'It stays.' }) +
      manifest('Namespace', { path: '/shop' }, { approvals: 0, rules: ['/rules/keep'] }),
  )
  await forget('/shop/db')
  t.regex(condition('/shop/db')?.waitsFor ?? '', /It stays/)
})

test('forgetting waits for a running apply, and a promotion completes it if the runner is lost', async t => {
  const { apply, forget, stall, control, unlink, settle, condition, stack, core } = await startFakePlatform(t)
  await apply(deploymentAt('/db', { size: 1 }))
  await apply(deploymentAt('/db', { size: 2 }))
  stall('/db')
  await control('promote', '/db')
  await forget('/db')
  t.is(condition('/db')?.state, 'changing')
  unlink()
  core.clock.advanceBy(RUNNER_LEASE_MS)
  await settle()
  t.regex(condition('/db')?.waitsFor ?? '', /may still be running.*promote \/db\. Note: forgetting/)
  await control('promote', '/db')
  t.is(stack('/db'), undefined)
})
