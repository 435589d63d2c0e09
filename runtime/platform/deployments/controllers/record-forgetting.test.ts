import test from 'ava'
import { configSetAddress } from '../../../../actors/vocabulary/address.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { RUNNER_LEASE_MS } from './dispatcher.ts'
import { manifest, output, playedPlatform, thing } from './played-platform.test.kit.ts'

test('a publisher forgets a deployment whose runner is gone; approvals and users hold as for any deletion', async t => {
  const { apply, remove, forget, steer, unlink, member, stack, condition, world, engine } =
    await playedPlatform(t)
  await apply(thing('/shop/net', { id: 1 }) + thing('/shop/db', { on: output('/shop/net#id') }))
  await apply(manifest('Namespace', { path: '/shop' }, { roles: { editor: ['devs'], publisher: ['leads'] } }))
  const [dev, lead] = [await member('dev', 'devs'), await member('lead', 'leads')]
  unlink()
  await t.throwsAsync(forget('/shop/net', lead), { code: 'KONOR_ENGINE_IN_USE' })
  await remove('/shop/db', dev)
  await t.throwsAsync(forget('/shop/db', dev), { message: /requires publisher/ })
  await forget('/shop/db', lead)
  t.regex(condition('/shop/db')?.waitsFor ?? '', /approval 1 of 1.*may still exist/)
  await t.throwsAsync(steer('promote', '/shop/db', lead), { code: 'KONOR_REQUEST_OWN' })
  await steer('promote', '/shop/db')
  t.is(stack('/shop/db'), undefined)
  t.true(contextAt(engine.leader.view, configSetAddress('/shop/db'))?.head.deleted)
  t.true(world.has('/shop/db'))
})

test('a rule that protects from a destroy protects from forgetting', async t => {
  const { apply, forget, condition } = await playedPlatform(t)
  await apply(thing('/shop/db'))
  await apply(
    manifest('Rule', { path: '/rules/keep' }, { expression: 'plan.destroy == 0', message: 'It stays.' }) +
      manifest('Namespace', { path: '/shop' }, { approvals: 0, rules: ['/rules/keep'] }),
  )
  await forget('/shop/db')
  t.regex(condition('/shop/db')?.waitsFor ?? '', /It stays/)
})

test('forgetting waits for an apply; where its runner is lost, it is said that a promotion forgets', async t => {
  const { apply, forget, stall, steer, unlink, settle, condition, stack, engine } = await playedPlatform(t)
  await apply(thing('/db', { size: 1 }))
  await apply(thing('/db', { size: 2 }))
  stall('/db')
  await steer('promote', '/db')
  await forget('/db')
  t.is(condition('/db')?.state, 'changing')
  unlink()
  engine.clock.advanceBy(RUNNER_LEASE_MS)
  await settle()
  t.regex(condition('/db')?.waitsFor ?? '', /may still be running.*promote \/db\. Note: forgetting/)
  await steer('promote', '/db')
  t.is(stack('/db'), undefined)
})
