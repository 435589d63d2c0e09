import test from 'ava'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import type { Scenario } from '../../../policies/vocabulary/policy-definition.ts'
import { runScenario } from './run-scenario.ts'

const BAKE = ['30s pass', 'the checks pass']
const canary = { when: '1 node applies it', then: 'it is in guarding' }

const SCENARIOS: readonly (Scenario & { readonly with?: object })[] = [
  {
    name: 'failed requests roll back regardless of the budget',
    with: { failureBudget: '100%' },
    given: 4,
    steps: [canary, { when: 'the checks fail', then: 'it rolls back' }],
  },
  {
    name: 'a suspicion extends the bake, also past a short timeout',
    with: { progressTimeout: '10s' },
    given: 4,
    steps: [
      canary,
      {
        when: ['30s pass', 'the checks are inconclusive', '20s pass', 'the checks are inconclusive'],
        then: '1 node is offered it',
      },
      { when: ['5s pass', 'the checks pass'], then: '2 nodes are offered it' },
    ],
  },
  {
    name: 'missing evidence pauses, although timeouts and inconclusive checks roll back',
    with: { onInconclusive: 'rollback' },
    given: 4,
    steps: [
      canary,
      {
        when: ['30s pass', 'the checks are unknown', '15m pass', 'the checks are unknown'],
        then: 'it is in paused',
      },
    ],
  },
  {
    name: 'the other checks must pass too',
    with: { checks: [{ metric: 'lag', max: 1 }] },
    given: 4,
    steps: [canary, { when: [...BAKE, 'the checks are unknown'], then: 'it is in undecided' }],
  },
  {
    name: 'one node needs one bake and no promotion',
    with: { promote: 'manual' },
    given: 1,
    steps: [canary, { when: BAKE, then: 'it commits' }],
  },
  {
    name: 'a node that was unhealthy before its offer is not waited for',
    with: { waves: [{ where: { ring: 'canary' } }, '100%'] },
    given: [{ ring: 'canary' }, {}, {}],
    steps: [
      { when: 'n2 becomes unhealthy' },
      canary,
      { when: [...BAKE, '1 node applies it', ...BAKE], then: 'it commits' },
    ],
  },
  {
    name: 'a wave that adds no node is skipped',
    given: 2,
    steps: [canary, { when: BAKE, then: '2 nodes are offered it' }],
  },
  {
    name: 'a skipped first wave keeps the one promotion',
    with: { promote: 'once', waves: [{ where: { ring: 'canary' } }, 1, '100%'] },
    given: 3,
    steps: [canary, { when: BAKE, then: 'it is in waiting' }],
  },
]

for (const scenario of SCENARIOS)
  test(`guarded: ${scenario.name}`, t => {
    const options = { waves: [1, '50%', '100%'], bake: '30s', ...scenario.with }
    const steps = runScenario(
      resolvePolicy({ name: 'mine', uses: 'guarded', with: options }) ?? t.fail(),
      scenario,
    )
    let step = steps.next()
    while (step.done !== true) step = steps.next()
    t.true(step.value.passed, step.value.problem)
  })
