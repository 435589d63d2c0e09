import test from 'ava'
import { ADMIN } from '../core.test.kit.ts'
import { PolicyScenario } from './policies.test.kit.ts'

const UNCOOPERATIVE_POLICIES = {
  'ignores it': { always: [] },
  'commits instead': { on: { ABORT: { target: 'settled', actions: 'commit' } } },
  'loops forever': { on: { ABORT: 'round' } },
  'finishes without a decision': { after: { '1s': 'settled' } },
}

for (const [what, waiting] of Object.entries(UNCOOPERATIVE_POLICIES))
  test(`an abort rolls back the candidate of a policy that ${what}`, async t => {
    const states = {
      first: { always: [{ guard: 'no-nodes', target: 'settled', actions: 'commit' }, { target: 'waiting' }] },
      waiting: { entry: ['stage', 'activate'], ...waiting },
      round: { always: { target: 'round', reenter: true, actions: 'stage' } },
      settled: { type: 'final', entry: 'finish' },
    }
    const scenario = await PolicyScenario.start(
      JSON.stringify({ machine: { initial: 'first', states }, unverified: 'a test' }),
    )
    const before = scenario.core.group('web').committed?.digest
    await scenario.publish('second')
    await scenario.wait(60_000)
    t.not(scenario.core.group('web').candidate, null)
    await scenario.core.submit(ADMIN, 'control', { group: 'web', action: 'abort' })
    const { candidate, committed, revisions } = scenario.core.group('web')
    t.deepEqual([candidate, committed?.digest], [null, before])
    t.is(revisions.find(({ revision }) => revision === 2)?.outcome, 'aborted')
    await scenario.core.stop()
  })
