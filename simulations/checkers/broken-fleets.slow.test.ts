// The checkers must accept these correct runs, which few seeds draw.

import test from 'ava'
import { simulate } from '../run/simulate.ts'
import { optionsOfSeed } from '../run/simulation-options.ts'
import { change, EVENTUAL, fault, operation, planOf, STRONG, webCluster } from '../scenarios/scenario.ts'

const urgent = operation(20, 'bob', { kind: 'set-keys', path: '/web', keys: ['limit'], urgent: true })

const RUNS = [
  {
    name: 'an urgent change commits under strong without an offline node',
    topology: webCluster(2, STRONG),
    events: [fault(1, { kind: 'power', machine: 'n2', downMs: 30_000 }), urgent],
    state: 'succeeded',
  },
  {
    name: 'an urgent change commits while the only process hangs',
    topology: webCluster(1, EVENTUAL),
    events: [change(1, 'alice', 1, 'hang'), urgent],
    state: 'succeeded',
  },
  {
    name: 'a wave whose only node rejects rolls back within its budget',
    topology: webCluster(2, { uses: 'gradual', with: { waves: [1, '100%'], bake: '5s', failureBudget: 1 } }),
    events: [change(30, 'alice', 1, 'reject')],
    state: 'failed',
  },
]

for (const { state, ...run } of RUNS)
  test.serial(run.name, async t => {
    const plan = planOf({ ...run, shows: '', about: '', lastsS: 35 })
    const { violations, jobs } = await simulate(optionsOfSeed(1), plan)
    t.deepEqual(violations, [])
    t.like(jobs[0], { state })
  })
