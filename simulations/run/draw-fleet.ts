import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { type GroupPlan, type NodePlan, SHARED_PATH, type Topology } from '../cluster/topology.ts'
import { drawPolicy } from './draw-policy.ts'
import type { HasFeature } from './features.ts'
import type { SimulationOptions } from './simulation-options.ts'

const REGIONS = ['eu', 'us', 'ap']
const SELECTOR = { region: 'eu' }
/** On average, one in this many nodes has no process for a group, or can be relabelled. */
const SPECIAL_ONE_IN = 5

/** Draws a cluster that uses the run's features. Each group and each node has its own random stream. */
export function drawFleet(
  random: SeededRandom,
  names: readonly string[],
  options: SimulationOptions,
): Pick<Topology, 'groups' | 'nodes' | 'teams'> {
  const has: HasFeature = feature => options.features.includes(feature)
  const groups = names.map((name, index) => ({
    name,
    policy: drawPolicy(random.fork(`policy ${name}`), options.policies, has),
    ...drawTraits(random.fork(name), name, names.slice(0, index), has),
  }))
  const nodes = Array.from({ length: options.nodes }, (_, index) =>
    drawNode(random.fork(`node ${index}`), index, options.processes > 0 ? groups : [], groups, has),
  )
  const hasTeams = has('teams') || has('approvals')
  return { groups, nodes, ...(hasTeams && { teams: { approvals: has('approvals') ? 1 : 0 } }) }
}

function drawTraits(
  random: SeededRandom,
  name: string,
  earlier: readonly string[],
  has: HasFeature,
): Omit<GroupPlan, 'name' | 'policy'> {
  const mostly = (): boolean => random.integer(4) > 0
  const overrides = REGIONS.slice(0, 2).map(region => ({ where: { region }, set: `/${region}` }))
  const after = {
    groups: earlier.slice(random.pick([-1, -1, 0])),
    soak: `${random.pick([0, 3, 6, 10])}s`,
    ...random.pick([{}, {}, { untested: 'pause' as const }]),
  }
  return {
    sets: [SHARED_PATH, `/${name}`],
    ...(has('order') && earlier.length > 0 && { after }),
    ...(has('overrides') && mostly() && { overrides }),
    ...(has('deep-merge') && mostly() && { merge: 'deep' }),
    ...(has('layers') && { spareSet: `/${name}-spare` }),
    ...(has('selectors') && earlier.length === 1 && { nodes: SELECTOR }),
    ...(has('absence') && random.integer(2) === 0 && { absentAfter: '5s' }),
  }
}

/** Every node has a token for the first group. The first node is in every group, and reads each. */
function drawNode(
  random: SeededRandom,
  index: number,
  read: readonly GroupPlan[],
  all: readonly GroupPlan[],
  has: HasFeature,
): NodePlan {
  const isSpecial = (): boolean => index > 0 && random.integer(SPECIAL_ONE_IN) === 0
  const region = index === 0 ? SELECTOR.region : random.pick(REGIONS)
  const own = all.filter(({ nodes }, place) =>
    nodes === undefined ? place === 0 || !isSpecial() : region === nodes['region'],
  )
  const isRelabelled =
    (has('overrides') || has('selectors')) && has('relabelling') && (index === 1 || isSpecial())
  return {
    name: `n${index + 1}`,
    groups: own.filter(({ nodes }) => nodes === undefined).map(({ name }) => name),
    processes: own
      .filter(group => read.includes(group) && !isSpecial())
      .map(({ name }) => ({ name: `${name}-app`, group: name, requestsPerSecond: 5, failureRate: 0 })),
    labels: { region },
    ...(isRelabelled && { laterLabels: { region: random.pick(REGIONS.filter(one => one !== region)) } }),
  }
}
