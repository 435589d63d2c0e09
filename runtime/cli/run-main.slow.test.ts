import test from 'ava'
import { outcomeOf } from './outcome-of.test.kit.ts'

for (const [code, ...args] of [
  [0, '--help'],
  [2, '--group', 'web', '--gruop'],
  [2, '--group', 'web', '--grace', 'soon', '--', 'true'],
] as const)
  test(`konor run ${args.join(' ')} is the same in its own bundle and in the full program`, async t => {
    const own = await outcomeOf(['run', '--output', 'table', ...args])
    t.like(own, { code })
    // A flag before the command selects the full program.
    t.deepEqual(own, await outcomeOf(['--output', 'table', 'run', ...args]))
  })
