import test from 'ava'
import { GROUP_CODES } from '../../runtime/core/contract/protection-codes.ts'
import { CAUSES } from './causes.ts'
import { drawSetup } from './draw-setup.ts'
import { findDisagreements } from './examine.ts'

test('each code that can be a fail has a set-up in which it is the cause', t => {
  t.deepEqual(
    Object.entries(CAUSES).flatMap(([code, causes]) => (causes.length > 0 ? code : [])),
    // Only `konor run` causes `unloaded`, and only `kube-sync` causes `unused-binding`. Real programs test those.
    Object.entries(GROUP_CODES).flatMap(([code, levels]) =>
      'fail' in levels && code !== 'unloaded' && code !== 'unused-binding' ? code : [],
    ),
  )
})

// The planted bugs name these seeds: a shared ConfigSet beyond `maxNodes`, a budget of 100%, and an unbaked rest.
for (const seed of [73, 113, 189])
  test.serial(`seed ${seed}: the outcomes agree with the doctor`, async t => {
    const setup = drawSetup(seed)
    t.deepEqual(await findDisagreements(setup), [], JSON.stringify(setup))
  })
