// Draws the drills of `churn=true`: one harmful value in a fleet with continuous ordinary events.

import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { GroupPlan, Topology } from '../cluster/topology.ts'
import { drawHarm, WAVES } from './draw-drills.ts'
import { drillPolicy } from './drill-policy.ts'
import { CHURN_BAKE_MS, type Drill, DRILL_GROUP, drillWrite, type Harm, type ProcessEffect } from './drill.ts'
import { PLATFORM_EVENTS, platformNodes, SERVICE, WORKER } from './platforms.ts'

export function drawChurnFleet(random: SeededRandom, nodes: number): Pick<Topology, 'groups' | 'nodes'> {
  const platform = random.pick(['hosts', 'hosts', 'pods', 'pods', 'daemon-set'] as const)
  const policy = drillPolicy(random.pick(['guarded', 'guarded', 'gradual', 'canary'] as const), {
    waves: random.pick([...WAVES, [3, '100%']]),
    bake: `${CHURN_BAKE_MS / 1_000}s`,
    failureBudget: random.pick([0, '5%', '5%', 1]),
  })
  const listed = platform !== 'daemon-set' && random.integer(2) === 0 && { processes: [SERVICE] }
  return {
    groups: [{ name: DRILL_GROUP, sets: [`/${DRILL_GROUP}`], policy, ...listed }],
    nodes: platformNodes(platform, DRILL_GROUP, nodes),
  }
}

export function drawChurnDrills(random: SeededRandom, { nodes, groups }: Topology): Drill[] {
  const hasPods = nodes.some(({ isEphemeral }) => isEphemeral)
  const hosts = nodes.some(({ processes }) => processes.length === 0) ? 'daemon-set' : 'hosts'
  const events = PLATFORM_EVENTS[hasPods ? 'pods' : hosts].filter(() => random.integer(3) > 0)
  return groups.map(group => {
    const { replacesHarmless: _, ...ofMachine } = drawHarm(random, hasPods, true)
    const harm = random.integer(4) === 0 ? { ...ofMachine, writes: 1 } : drawProcessHarm(random, group)
    return { ...drillWrite('v1'), harm, events }
  })
}

/** Draws only harms that the group's policy promises to stop. */
function drawProcessHarm(random: SeededRandom, { policy, processes }: GroupPlan): Harm {
  const isGuarded = policy.uses === 'guarded'
  // A canary bakes only its cohort, and a budget of one node tolerates the loss of the only worker.
  const isRare = policy.uses !== 'canary' && policy.with.failureBudget !== 1 && random.integer(2) === 0
  const effects: ProcessEffect[] = ['crash', 'hang']
  // A group that lists its processes does not wait for another one that ends cleanly.
  if (!isRare || processes === undefined) effects.push('exit', 'exit', 'liveness-kill', 'liveness-kill')
  if (!isRare && isGuarded) effects.push('fail-requests')
  const effect = random.pick(effects)
  // Only `guarded` notices a hang after the acknowledgement. Failed requests need most of a bake for a verdict.
  const isImmediate = effect === 'fail-requests' || (effect === 'hang' && !isGuarded)
  return {
    effect,
    process: isRare ? WORKER : SERVICE,
    at: 'load',
    afterMs: isImmediate ? 0 : random.pick([0, 2_000, 10_000, 0.75 * CHURN_BAKE_MS]),
    downMs: random.pick([1_000, 10_000, 25_000]),
    writes: 1,
    gapMs: 0,
  }
}
