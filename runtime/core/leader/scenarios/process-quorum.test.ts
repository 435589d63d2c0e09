import test from 'ava'
import { groupView } from '../../../server/central/reads/group-view.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'
import { PolicyScenario } from './policies.test.kit.ts'

const MINUTE = 61_000
const billing = (state: ProcessReport['state']): ProcessReport => ({
  process: 'billing',
  instance: '1',
  revision: 1,
  state,
  sinceMs: 0,
})

function viewOf({ leader, clock }: TestCore) {
  const record = leader.view.get(groupAddress('web'))
  if (record === undefined) throw new Error('there is no group')
  return groupView(leader.view, record, { timeMs: leader.position.timeMs, wallMs: clock.wallMs() })
}

test('agents decide the quorum if no process reads the group, and no node counts as applied', async t => {
  const core = await TestCore.start()
  const nodes = ['n1', 'n2', 'n3', 'n4']
  await core.apply(declare('one'))
  await core.join('web', ...nodes)
  for (const node of nodes) core.programs.set(node, [])
  await core.applied('web', 1, ...nodes)
  await core.apply(declare('two'))
  await core.applied('web', 2, 'n1')
  t.like(viewOf(core), { rollout: { by: 'agents' }, committed: { revision: 1 } })
  await core.applied('web', 2, 'n2', 'n3', 'n4')
  t.like(viewOf(core), {
    committed: { revision: 2 },
    counts: { nodes: 4, has: 4, applied: 0, programs: 0 },
  })
  await core.stop()
})

test('the first wave goes to a node with a running process, and nodes without one do not decide', async t => {
  const scenario = await PolicyScenario.start('{ uses: gradual, with: { waves: [1, 50%, 100%], bake: 1m } }')
  const { core } = scenario
  const others = ['a', 'b', 'c', 'd', 'f']
  for (const node of others) core.programs.set(node, node === 'a' ? [billing('gone')] : [])
  await core.applied('web', 1, ...others)
  await scenario.publish('two')
  t.deepEqual(scenario.offered(), ['e'])
  await scenario.passWave(2)
  await scenario.wait(MINUTE)
  t.is(scenario.offered().length, 3, 'the one with a program, and half of the others')
  t.false(scenario.offered().includes('a'), 'where a program is gone it goes last')
  await core.stop()
})

test('a rollout waits for a missing process, names it, and continues when it reconnects', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1', 'n2')
  await core.applied('web', 1, 'n1', 'n2')
  core.programs.set('n2', [billing('gone')])
  await core.apply(declare('two'))
  await core.applied('web', 2, 'n1', 'n2')
  const { rollout, committed, counts } = viewOf(core)
  t.is(committed?.revision, 1)
  t.like(rollout, { by: 'programs', counts: { applied: 1, has: 2 } })
  t.regex(rollout?.waitsFor ?? '', /billing on n2 has been down since/)
  t.like(counts, { programs: 2 })
  core.clock.advanceBy(11 * MINUTE)
  await core.quiet()
  t.like(
    viewOf(core),
    { state: 'paused', committed: { revision: 1 } },
    'no node rejected it, so nothing is rolled back',
  )
  core.programs.set('n2', [billing('running')])
  await core.applied('web', 2, 'n2')
  await core.submit(ADMIN, 'control', {
    group: 'web',
    action: 'resume',
  })
  await core.quiet()
  t.is(viewOf(core).committed?.revision, 2)
  await core.stop()
})
