import test from 'ava'
import { groupAddress } from '../../../actors/vocabulary/addresses.ts'
import { checkRecord, memoryOf } from './check-record.ts'
import { foldedAs, foldNext } from './folded-as.test.kit.ts'
import { NODES, PolicyStory } from './policies.test.kit.ts'

test('older content that a node rejects leaves the group degraded, whatever was tried meanwhile', async t => {
  const story = await PolicyStory.begin('{ uses: strong }')
  const { engine } = story
  await story.publish('two')
  await engine.staged('web', 2, ...NODES)
  await engine.applied('web', 2, ...NODES)
  await engine.rollback('web')
  const [first = '', ...others] = NODES
  await engine.rejected('web', 3, first)
  await story.publish('three')
  await engine.rejected('web', 4, first)
  await engine.quiet()
  t.is(engine.stateOf(groupAddress('web')), 'steady', 'the others have not answered yet')
  await engine.rejected('web', 3, first)
  await engine.applied('web', 3, ...others)
  t.is(engine.stateOf(groupAddress('web')), 'degraded')
  await engine.stop()
})

test('a group that an older central left steady is no broken promise, until its next change', async t => {
  const story = await PolicyStory.begin('{ uses: strong }')
  const { engine } = story
  const [first = '', second = ''] = NODES
  await engine.rejected('web', 1, first)
  await story.publish('two')
  await engine.rejected('web', 2, second)
  await engine.stop()
  const kernel = await foldedAs(4, engine)
  const memory = memoryOf(kernel.state)
  foldNext(kernel, 5, 'claim')
  t.notThrows(() => checkRecord(kernel.state, [], [], memory))
  t.throws(() => checkRecord(kernel.state, [], [], { ...memory, unheard: new Set() }), {
    message: /is steady/,
  })
})
