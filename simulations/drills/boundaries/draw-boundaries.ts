import { SUCCESS_BOUNDARIES } from './success-boundaries.ts'
import type { SeededRandom } from '../../../runtime/lib/ports/seeded-random.ts'
import type { GroupPlan, NodePlan, PolicyPlan, Topology } from '../../cluster/topology.ts'
import { SERVICE, WORKER } from '../platforms.ts'
import { type Boundary, downstreamOf, NODE_ZONES } from './boundary.ts'
import { BUDGET_BOUNDARIES } from './budget-boundaries.ts'
import { NODE_BOUNDARIES } from './node-boundaries.ts'
import { POLICY_BOUNDARIES } from './policy-boundaries.ts'
import { PROCESS_BOUNDARIES } from './process-boundaries.ts'
import { REQUEST_BOUNDARIES } from './request-boundaries.ts'
import { FLAG_BOUNDARIES } from './flag-boundaries.ts'
import { ONLY_WARNINGS } from '../drill-policy.ts'

/** The drills by ID. An ID also names the drill's group and its value. */
export type Boundaries = ReadonlyMap<string, Boundary>

export const BOUNDARIES: Boundaries = new Map(
  [
    ...POLICY_BOUNDARIES,
    ...PROCESS_BOUNDARIES,
    ...REQUEST_BOUNDARIES,
    ...SUCCESS_BOUNDARIES,
    ...NODE_BOUNDARIES,
    ...FLAG_BOUNDARIES,
    ...BUDGET_BOUNDARIES,
  ].map((boundary, index) => [`b${index + 1}`, boundary]),
)

const PARTS = 5

/** Every tenth seed takes the next fifth of the drills, so any 50 consecutive seeds run them all. */
export function boundariesOfSeed(seed: number): Boundaries {
  const part = (seed + Math.floor(seed / 10)) % PARTS
  return new Map(
    [...BOUNDARIES].filter(
      ([id]) => Math.floor(((Number(id.slice(1)) - 1) * PARTS) / BOUNDARIES.size) === part,
    ),
  )
}

export function drawBoundaryFleet(
  random: SeededRandom,
  boundaries: Boundaries,
): Pick<Topology, 'groups' | 'nodes'> {
  const groups: GroupPlan[] = []
  const nodes = new Map<string, NodePlan>()
  for (const [id, boundary] of boundaries) {
    const own = drawGroups(random.fork(id), id, boundary)
    groups.push(...own)
    const { machines, workers = 0, nodes: count = 3 } = boundary
    const processes = own.flatMap(({ name: group }) =>
      [SERVICE, WORKER].map(process => {
        return {
          name: `${group}-${process}`,
          process,
          group,
          requestsPerSecond: process === SERVICE && !boundary.isIdle ? 10 : 0,
          failureRate: 0,
        }
      }),
    )
    for (const [index, zone] of NODE_ZONES.slice(0, count).entries()) {
      const name = `${machines === undefined ? '' : `${id}-`}n${index + 1}`
      const known = nodes.get(name)
      nodes.set(name, {
        name,
        labels: { zone, role: index === 0 ? 'primary' : 'replica' },
        groups: [...(known?.groups ?? []), ...own.map(group => group.name)],
        processes: [
          ...(known?.processes ?? []),
          ...processes.filter(({ process }) => process === SERVICE || index < workers),
        ],
        ...(machines === 'pods' && { isEphemeral: true }),
      })
    }
  }
  return { groups, nodes: [...nodes.values()] }
}

function drawGroups(random: SeededRandom, name: string, boundary: Boundary): GroupPlan[] {
  const { group, overriddenZone: zone, soak } = boundary
  const sets = [`/${name}`]
  const layers =
    zone === undefined
      ? { sets }
      : { sets: [`/${name}-base`], overrides: [{ where: { zone }, set: `/${name}` }] }
  const first = { name, ...layers, ...group, policy: drawPolicy(random, boundary) }
  if (soak === undefined) return [first]
  return [
    first,
    {
      name: downstreamOf(name),
      sets,
      after: { groups: [name], soak },
      policy: { uses: 'eventual', with: {} },
    },
  ]
}

/** Unless the drill names its waves, the policy has one wave of all nodes. */
function drawPolicy(
  random: SeededRandom,
  { uses: choices = ['gradual', 'guarded'], options }: Boundary,
): PolicyPlan {
  const uses = random.pick(choices)
  if (options.bake === undefined) return { uses, with: options }
  const reach = uses === 'canary' ? { cohort: '100%', then: 'eventual' } : { waves: ['100%'] }
  const requests = uses === 'guarded' ? ONLY_WARNINGS : { watchRequests: false }
  return { uses, with: { ...reach, ...requests, salt: String(random.integer(1_000)), ...options } }
}
