import test from 'ava'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { contextOf, stateValueOf } from '../../kernel/actor-record.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'

test('an undrained node counts again and is up to date once it has applied', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  await core.join('web', 'n1', 'n2')
  await core.applied('web', 1, 'n1', 'n2')
  const lifecycle = () => (stateValueOf(core.record(nodeAddress('n2'))) as { lifecycle: string }).lifecycle

  await core.submit(ADMIN, 'drain-node', { node: 'n2' })
  t.is(core.group('web').nodes, 1)
  await core.apply(declare('two', 'strong'))
  await core.staged('web', 2, 'n1')
  await core.applied('web', 2, 'n1')
  t.is(core.group('web').committed?.revision, 2, 'a rollout does not wait for a draining node')

  await core.submit(ADMIN, 'undrain-node', { node: 'n2' })
  t.is(core.group('web').nodes, 2)
  await core.applied('web', 2, 'n2')
  t.is(lifecycle(), 'operating')
  t.is(contextOf(core.record(nodeAddress('n2'))).groups['web'], 'applied')
  await t.throwsAsync(core.submit(ADMIN, 'undrain-node', { node: 'n2' }), {
    code: 'KONOR_ENGINE_NOT_POSSIBLE',
  })
  await core.stop()
})
