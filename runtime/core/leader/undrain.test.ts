import test from 'ava'
import { nodeAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextOf, valueOf } from '../kernel/actor-record.ts'
import { ADMIN, declare, TestEngine } from './engine.test.kit.ts'

test('a node that comes back from a drain counts again, and is in step when it has applied', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one', 'strong'))
  await engine.join('web', 'n1', 'n2')
  await engine.applied('web', 1, 'n1', 'n2')
  const lifecycle = () => (valueOf(engine.record(nodeAddress('n2'))) as { lifecycle: string }).lifecycle

  await engine.submit(ADMIN, 'drain-node', { node: 'n2' })
  t.is(engine.group('web').nodes, 1)
  await engine.apply(declare('two', 'strong'))
  await engine.staged('web', 2, 'n1')
  await engine.applied('web', 2, 'n1')
  t.is(engine.group('web').committed?.revision, 2, 'nobody waits for a node in a drain')

  await engine.submit(ADMIN, 'undrain-node', { node: 'n2' })
  t.is(engine.group('web').nodes, 2)
  await engine.applied('web', 2, 'n2')
  t.is(lifecycle(), 'operating')
  t.is(contextOf(engine.record(nodeAddress('n2'))).groups['web'], 'applied')
  await t.throwsAsync(engine.submit(ADMIN, 'undrain-node', { node: 'n2' }), {
    code: 'KONOR_ENGINE_NOT_POSSIBLE',
  })
  await engine.stop()
})
