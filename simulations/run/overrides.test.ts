import test from 'ava'
import { drawPlan } from './run-plan.ts'
import { simulate } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

const SEEDS = process.env['KONOR_TEST'] === 'full' ? 40 : 1
const REGIONS = ['eu', 'us']
const OVERRIDES = REGIONS.map(region => ({ where: { region }, set: `/${region}` }))

test.serial('all guarantees hold for groups with overrides, with peers and under faults', async t => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const options = optionsOfSeed(seed, { nodes: 5, groups: 2, gossip: 'fast', stormMs: 40_000 })
    const plan = drawPlan(options)
    const groups = plan.topology.groups.map(group => ({ ...group, overrides: OVERRIDES }))
    const nodes = plan.topology.nodes.map((node, index) => {
      const region = REGIONS[index % (REGIONS.length + 1)]
      return region === undefined ? node : { ...node, labels: { region } }
    })
    const operations = plan.operations.map((one, index) =>
      one.kind === 'change' && index % 2 === 0 ? { ...one, path: '/eu' } : one,
    )
    const topology = { ...plan.topology, groups, nodes }
    const { violations, commits } = await simulate(options, { ...plan, topology, operations })
    t.deepEqual(violations, [], `seed ${seed}`)
    t.true(commits > groups.length)
  }
})
