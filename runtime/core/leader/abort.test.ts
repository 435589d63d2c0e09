import test from 'ava'
import { ADMIN } from './engine.test.kit.ts'
import { PolicyStory } from './policies.test.kit.ts'

const STUBBORN = {
  'ignores it': { always: [] },
  'commits instead': { on: { ABORT: { target: 'settled', actions: 'commit' } } },
  'goes round without an end': { on: { ABORT: 'round' } },
  'is over without a decision': { after: { '1s': 'settled' } },
}

for (const [what, waiting] of Object.entries(STUBBORN))
  test(`an abort takes the candidate back from a machine that ${what}`, async t => {
    const states = {
      first: { always: [{ guard: 'no-nodes', target: 'settled', actions: 'commit' }, { target: 'waiting' }] },
      waiting: { entry: ['stage', 'activate'], ...waiting },
      round: { always: { target: 'round', reenter: true, actions: 'stage' } },
      settled: { type: 'final', entry: 'finish' },
    }
    const story = await PolicyStory.begin(
      JSON.stringify({ machine: { initial: 'first', states }, unverified: 'a test' }),
    )
    const before = story.engine.group('web').committed?.digest
    await story.publish('second')
    await story.wait(60_000)
    t.not(story.engine.group('web').candidate, null)
    await story.engine.submit(ADMIN, 'control', { group: 'web', action: 'abort' })
    const { candidate, committed, revisions } = story.engine.group('web')
    t.deepEqual([candidate, committed?.digest], [null, before])
    t.is(revisions.find(({ revision }) => revision === 2)?.outcome, 'aborted')
    await story.engine.stop()
  })
