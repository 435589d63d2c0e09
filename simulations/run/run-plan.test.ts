import test from 'ava'
import { drawPlan } from './run-plan.ts'
import { optionsOfSeed } from './simulation-options.ts'

test('every fault and operation has a unique ID, which ending faults and shrinking rely on', t => {
  for (let seed = 1; seed <= 300; seed++) {
    const { faults, operations } = drawPlan(optionsOfSeed(seed))
    const ids = [...faults, ...operations].map(({ id }) => id)
    t.is(new Set(ids).size, ids.length, `seed ${seed}`)
  }
})
