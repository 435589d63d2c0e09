import test from 'ava'
import { groupView } from '../../server/central/reads/group-view.ts'
import { groupAddress } from '../../../actors/vocabulary/addresses.ts'
import type { ProgramReport } from '../../../actors/vocabulary/report.ts'
import { ADMIN, declare, TestEngine } from './engine.test.kit.ts'
import { PolicyStory } from './policies.test.kit.ts'

const MINUTE = 61_000
const billing = (state: ProgramReport['state']): ProgramReport => ({
  process: 'billing',
  instance: '1',
  revision: 1,
  state,
  sinceMs: 0,
})

function viewOf({ leader, clock }: TestEngine) {
  const record = leader.view.get(groupAddress('web'))
  if (record === undefined) throw new Error('there is no group')
  return groupView(leader.view, record, { timeMs: leader.position.timeMs, wallMs: clock.wallMs() })
}

test('where no program reads a group its agents decide, and nobody has applied anything', async t => {
  const engine = await TestEngine.start()
  const nodes = ['n1', 'n2', 'n3', 'n4']
  await engine.apply(declare('one'))
  await engine.join('web', ...nodes)
  for (const node of nodes) engine.programs.set(node, [])
  await engine.applied('web', 1, ...nodes)
  await engine.apply(declare('two'))
  await engine.applied('web', 2, 'n1')
  t.like(viewOf(engine), { rollout: { by: 'agents' }, committed: { revision: 1 } })
  await engine.applied('web', 2, 'n2', 'n3', 'n4')
  t.like(viewOf(engine), {
    committed: { revision: 2 },
    counts: { nodes: 4, has: 4, applied: 0, programs: 0 },
  })
  await engine.stop()
})

test('the first wave goes to the node whose program runs, and the word of agents decides nothing', async t => {
  const story = await PolicyStory.begin('{ uses: gradual, with: { waves: [1, 50%, 100%], bake: 1m } }')
  const { engine } = story
  const others = ['a', 'b', 'c', 'd', 'f']
  for (const node of others) engine.programs.set(node, node === 'a' ? [billing('gone')] : [])
  await engine.applied('web', 1, ...others)
  await story.publish('two')
  t.deepEqual(story.offered(), ['e'])
  await story.passWave(2)
  await story.wait(MINUTE)
  t.is(story.offered().length, 3, 'the one with a program, and half of the others')
  t.false(story.offered().includes('a'), 'where a program is gone it goes last')
  await engine.stop()
})

test('a program that is gone has not applied: the rollout waits for it by name, and goes on when it is back', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  await engine.join('web', 'n1', 'n2')
  await engine.applied('web', 1, 'n1', 'n2')
  engine.programs.set('n2', [billing('gone')])
  await engine.apply(declare('two'))
  await engine.applied('web', 2, 'n1', 'n2')
  const { rollout, committed, counts } = viewOf(engine)
  t.is(committed?.revision, 1)
  t.like(rollout, { by: 'programs', counts: { applied: 1, has: 2 } })
  t.regex(rollout?.waitsFor ?? '', /billing on n2 has been down since/)
  t.like(counts, { programs: 2 })
  engine.clock.advanceBy(11 * MINUTE)
  await engine.quiet()
  t.like(
    viewOf(engine),
    { state: 'paused', committed: { revision: 1 } },
    'nobody refused, so nothing goes back',
  )
  engine.programs.set('n2', [billing('running')])
  await engine.applied('web', 2, 'n2')
  await engine.submit(ADMIN, 'control', {
    group: 'web',
    action: 'resume',
  })
  await engine.quiet()
  t.is(viewOf(engine).committed?.revision, 2)
  await engine.stop()
})
