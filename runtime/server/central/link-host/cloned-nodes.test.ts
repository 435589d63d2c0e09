import test from 'ava'
import { declare } from '../../../core/leader/core.test.kit.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { CLONE_GONE_AFTER_MS } from './cloned-nodes.ts'
import { LINK_ANSWER_MS } from './link-host-options.ts'
import { settle, TestHost } from './link-host.test.kit.ts'

test('a clone that keeps retrying is named in an alert and in the log, until it stops', async t => {
  const warnings: object[] = []
  const world = await TestHost.start({ logger: { ...silentLogger, warn: one => void warnings.push(one) } })
  t.teardown(() => world.stop())
  const subjects = () => world.host.clones.evaluate(world.core.leader.view)?.map(({ subject }) => subject)
  await world.core.apply(declare('one'))
  await world.join('n1', 'web')
  t.is(subjects(), undefined, 'a new leader leaves the alerts unchanged')
  await world.pass(CLONE_GONE_AFTER_MS)
  const original = await world.dial('n1')
  original.hello(undefined, { run: 'original' })
  await original.next('welcome')
  const rejectClone = async (): Promise<void> => {
    const clone = await world.dial('n1')
    clone.hello(undefined, { run: 'clone' })
    await settle()
    await world.pass(250)
    original.send({ t: 'pong', n: 0 })
    await world.pass(LINK_ANSWER_MS)
  }
  await rejectClone()
  t.like(warnings.at(-1), { code: 'KONOR_LINK_DUPLICATE', node: 'n1' })
  t.deepEqual(subjects(), [])
  await rejectClone()
  t.deepEqual(subjects(), ['node/n1'])
  await world.pass(CLONE_GONE_AFTER_MS)
  t.deepEqual(subjects(), [])
})
