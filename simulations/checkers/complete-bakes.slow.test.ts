import test from 'ava'
import { simulate } from '../run/simulate.ts'
import { optionsOfSeed } from '../run/simulation-options.ts'
import { change, planOf, webCluster } from '../scenarios/scenario.ts'

const bake = { bake: '10s', progressTimeout: '40s' }
const POLICIES = [
  { uses: 'gradual', with: { ...bake, waves: [1, '100%'] } },
  { uses: 'canary', with: { ...bake, cohort: 1 } },
] as const

for (const policy of POLICIES)
  for (const behaviour of ['crash-slowly', 'fail-probe'])
    test(`${policy.uses}: a value with the behaviour ${behaviour} does not advance`, async t => {
      const events = [change(2, 'alice', 1, behaviour)]
      const plan = planOf({
        name: behaviour,
        shows: '',
        about: '',
        topology: webCluster(3, policy),
        events,
        lastsS: 70,
      })
      const { violations, jobs } = await simulate(optionsOfSeed(1), plan)
      t.deepEqual(violations, [])
      t.true(jobs.some(({ state }) => state === (behaviour === 'fail-probe' ? 'paused' : 'failed')))
    })
