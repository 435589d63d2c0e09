import test from 'ava'
import { outdatedOutputsOf } from './shown-plan.ts'

test('an output is outdated only if the plan knows a different value', t => {
  const actions = ['update']
  const outputs = {
    host: { actions, before: 'a', after: 'b', after_unknown: false },
    gone: { actions: ['delete'], before: 'a', after: null },
    same: { actions: ['no-op'], before: ['a'], after: ['a'] },
    first: { actions: ['create'], before: null, after: 'a' },
    time: { actions, before: 'a', after_unknown: true },
    nested: { actions, before: { time: 'a' }, after: {}, after_unknown: { time: true } },
  }
  t.deepEqual(outdatedOutputsOf({ output_changes: outputs }), ['host', 'gone'])
})
