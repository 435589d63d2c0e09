import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { PolicyPlan, Topology } from '../cluster/topology.ts'
import { DRILL_POLICIES, drillPolicy } from './drill-policy.ts'
import {
  type Disturbance,
  DISTURBANCES,
  type Drill,
  DRILL_GROUP,
  drillWrite,
  type Harm,
  HARM_EFFECTS,
  POD_DISTURBANCES,
} from './drill.ts'
import { SERVICE } from './platforms.ts'

/** Repeated entries have more weight, here and in the lists below. */
export const WAVES: readonly (readonly (number | string)[])[] = [
  [1, '100%'],
  [1, '100%'],
  [1, 3, '100%'],
  [2, '100%'],
  ['20%', '100%'],
]

type Members = Pick<Topology, 'groups' | 'nodes'>

export function drillFleet(policy: PolicyPlan, nodes: number, isEphemeral: boolean): Members {
  return {
    groups: [{ name: DRILL_GROUP, sets: [`/${DRILL_GROUP}`], policy, absentAfter: '40s' }],
    nodes: Array.from({ length: nodes }, (_, index) => ({
      name: `n${index + 1}`,
      groups: [DRILL_GROUP],
      processes: [{ name: SERVICE, group: DRILL_GROUP }],
      ...(isEphemeral && { isEphemeral }),
    })),
  }
}

/** Draws one group of pods or of hosts. One bake ends before central detects a dead node, and the other after. */
export function drawDrillFleet(random: SeededRandom, nodes: number): Members {
  const policy = drillPolicy(random.pick([...DRILL_POLICIES, 'gradual', 'canary'] as const), {
    waves: random.pick(WAVES),
    bake: random.pick(['5s', '5s', '20s']),
    failureBudget: random.pick([0, 0, '10%', 1, '50%']),
    ...random.pick([{}, {}, { onTimeout: 'pause' }, { onTimeout: 'rollback' }] as const),
  })
  return drillFleet(policy, nodes, random.integer(3) > 0)
}

/** Draws a harmless write and then a harmful one. */
export function drawDrills(random: SeededRandom, { nodes, groups, gossip }: Topology): Drill[] {
  const hasPods = nodes.some(({ isEphemeral }) => isEphemeral)
  return [
    {
      ...drillWrite('v1'),
      disturbance: drawDisturbance(random.fork('disturbance'), hasPods, gossip !== undefined),
    },
    {
      ...drillWrite('v2'),
      harm: drawHarm(
        random.fork('harm'),
        hasPods,
        groups.every(({ policy }) => policy.with.bake !== undefined),
      ),
    },
  ]
}

function drawDisturbance(random: SeededRandom, hasPods: boolean, hasGossip: boolean): Disturbance {
  const kind = random.pick(DISTURBANCES.slice(hasPods ? 0 : POD_DISTURBANCES.length))
  return {
    // With gossip, pods leave a second apart. That looks like evictions, so the rollout waits for a new pod.
    kind: kind === 'scale-to-zero' && hasGossip ? 'scale-to-zero-and-back' : kind,
    wave: random.pick(['first', 'last']),
    afterMs: random.integer(3_000),
    stepMs: random.pick(kind.startsWith('deploy') ? [300, 2_000, 6_000] : [2_000, 25_000]),
  }
}

export function drawHarm(random: SeededRandom, hasPods: boolean, hasBake: boolean): Harm {
  // Only an agent that measures a bake notices a reboot that is too quick for central.
  const effect = random.pick([...HARM_EFFECTS.filter(one => hasBake || one !== 'reboot'), 'evict'] as const)
  const mayReuseName = hasPods && (effect === 'evict' || effect === 'kill')
  const replacement = mayReuseName ? random.pick(['new-name', 'same-name'] as const) : 'new-name'
  return {
    effect,
    at: random.pick(['stage', 'load', 'load']),
    afterMs: random.pick([0, 0, 100, 2_000]),
    downMs: random.pick([1_000, 4_000, 25_000]),
    ...(effect !== 'reboot' && random.integer(2) === 0 && { replacement }),
    writes: random.pick([1, 1, 1, 3, 4]),
    gapMs: random.pick([500, 7_000, 30_000, 30_000]),
    ...(random.integer(5) === 0 && { replacesHarmless: true }),
    ...(random.integer(4) === 0 && { failoverAfterMs: random.integer(random.pick([100, 3_000, 30_000])) }),
  }
}
