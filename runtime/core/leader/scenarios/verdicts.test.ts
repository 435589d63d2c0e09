import test from 'ava'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { FOLD_VERSION } from '../../../../actors/domain/fold-version.ts'
import { checkRecord, invariantHistoryOf } from '../check-invariants.ts'
import { foldedAs, foldNext } from '../folded-as.test.kit.ts'
import { NODES, PolicyScenario } from './policies.test.kit.ts'

test('a node that rejects a rollback leaves the group degraded, despite rollouts in between', async t => {
  const scenario = await PolicyScenario.start('{ uses: strong }')
  const { core } = scenario
  await scenario.publish('two')
  await core.staged('web', 2, ...NODES)
  await core.applied('web', 2, ...NODES)
  await core.rollback('web')
  const [first = '', ...others] = NODES
  await core.rejected('web', 3, first)
  await scenario.publish('three')
  await core.rejected('web', 4, first)
  await core.quiet()
  t.is(core.stateOf(groupAddress('web')), 'steady', 'the others have not answered yet')
  await core.rejected('web', 3, first)
  await core.applied('web', 3, ...others)
  t.is(core.stateOf(groupAddress('web')), 'degraded')
  await core.stop()
})

test('a group that an older central left steady violates no invariant until its next change', async t => {
  const scenario = await PolicyScenario.start('{ uses: strong }')
  const { core } = scenario
  const [first = '', second = ''] = NODES
  await core.rejected('web', 1, first)
  await scenario.publish('two')
  await core.rejected('web', 2, second)
  await core.stop()
  const kernel = await foldedAs(4, core)
  const memory = invariantHistoryOf(kernel.state)
  foldNext(kernel, 5, 'claim')
  t.notThrows(() => checkRecord(kernel.state, [], [], memory))
  t.throws(() => checkRecord(kernel.state, [], [], { ...memory, legacySteady: new Set() }), {
    message: /is steady/,
  })
})

for (const uses of ['strong', 'eventual'])
  test(`the invariants refuse an urgent commit under ${uses} that most working nodes lack`, async t => {
    const { core } = await PolicyScenario.start(`{ uses: ${uses} }`)
    await core.set({ enabled: false }, '/web', { urgent: true })
    await core.applied('web', 2, ...NODES.slice(0, 1))
    await core.stop()
    const { state } = await foldedAs(FOLD_VERSION, core)
    const commit = { type: 'group.committed', data: { group: 'web', revision: 2, kind: 'change' } }
    t.throws(() => checkRecord(state, [commit] as never, [{}] as never, invariantHistoryOf(state)), {
      message: `web committed the urgent 2 without ${NODES.slice(1).join()}`,
    })
  })
