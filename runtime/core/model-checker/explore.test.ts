import test from 'ava'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import { Exploration } from './explore.ts'
import { type ModelState, offerTo, RolloutHarness } from './rollout-harness.ts'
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

test('equal steps of a rollout share their result, even if different events led to them', t => {
  const harness = new RolloutHarness(resolvePolicy({ name: 'mine', uses: 'guarded', with: {} }) ?? t.fail())
  const start = harness.begin(['n1', 'n2', 'n3'].map(node => ({ node, labels: {} })))
  const [first = '', second = ''] = start.nodes
    .filter(one => offerTo(start, one) === 'nothing')
    .map(one => one.node)
  const offline = (nodes: readonly string[]): ModelState =>
    nodes.reduce((state, node) => harness.liveness(state, node, true), start)
  t.is(offline([first, second]).rollout, offline([second, first]).rollout)
  t.not(offline([first]).rollout, offline([first, second]).rollout)
})
