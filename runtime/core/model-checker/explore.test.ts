import test from 'ava'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import { Exploration } from './explore.ts'
import { RolloutHarness } from './rollout-harness.ts'
import { testGroupsFor } from './test-groups.ts'

for (const role of ['broken', 'young'])
  test(`the search reaches a valid commit with one ${role} node of four, and none with two`, t => {
    const policy = resolvePolicy({ name: 'mine', uses: 'gradual', with: { waves: ['100%'] } }) ?? t.fail()
    const unfinished = new Set<number>()
    const exploration = new Exploration(new RolloutHarness(policy), {
      statesMax: 1_000,
      wavesMax: 1,
      keepsLabels: false,
      onState: () => {},
      onFault: () => t.fail(),
      onStep({ model: { committedOn, isPromoted, cutShort, nodes } }) {
        if (committedOn === null || isPromoted) return
        t.is(cutShort, undefined)
        unfinished.add(nodes.filter(({ ran, counted }) => !ran || counted.owes !== undefined).length)
      },
    })
    const group = testGroupsFor({}, 4).all.find(nodes => nodes.some(one => one.role === role))
    Array.from(exploration.model(group ?? [], ''))
    t.deepEqual(
      [...unfinished].sort((a, b) => a - b),
      [0, 1],
    )
  })
