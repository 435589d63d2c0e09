import test from 'ava'
import type { Topology } from '../cluster/topology.ts'
import { operation, planOf, webCluster } from '../scenarios/scenario.ts'
import { simulate } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

function set(atS: number, value: string): ReturnType<typeof operation> {
  return operation(atS, 'alice', { kind: 'release', path: '/web', key: 'limit', value, how: 'set' })
}

function run(topology: Topology, events: ReturnType<typeof operation>[]): ReturnType<typeof simulate> {
  const plan = planOf({ name: 'stopped', shows: '', about: '', topology, events, lastsS: 20 })
  return simulate(optionsOfSeed(1, { features: [] }), plan)
}

test('an admin skips a paused soak that a job queues behind, and both jobs finish', async t => {
  const policy = { uses: 'eventual', with: {} } as const
  const topology: Topology = {
    ...webCluster(2, policy),
    groups: [
      { name: 'web', sets: ['/web'], policy },
      { name: 'prod', sets: ['/web'], policy, after: { groups: ['web'], soak: '20s' } },
    ],
    nodes: [
      { name: 'n1', groups: ['web'], processes: [{ name: 'app', group: 'web' }] },
      { name: 'n2', groups: ['prod'], processes: [{ name: 'app', group: 'prod' }] },
    ],
  }
  const { violations, jobs } = await run(topology, [
    ...[1, 2, 3, 4, 5].map(index => set(index, `d${index}`)),
    operation(6, 'bob', { kind: 'remove-node', node: 'n1' }),
  ])
  t.deepEqual(violations, [])
  t.deepEqual(new Set(jobs.map(({ state }) => state)), new Set(['succeeded']))
  t.deepEqual(jobs[0]?.groups.find(({ group }) => group === 'prod')?.untested, ['limit'])
})
