import type { PolicyOptions } from '../../actors/domain/policy-options.ts'
import { isPreset } from '../../actors/domain/policy-presets.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { type GroupPlan, type NodePlan, SHARED_PATH, type Topology } from '../cluster/topology.ts'
import { boundariesOfSeed, drawBoundaryFleet } from '../drills/boundaries/draw-boundaries.ts'
import { drawChurnFleet } from '../drills/draw-churn.ts'
import { drawDrillFleet } from '../drills/draw-drills.ts'
import { drawFleet } from './draw-fleet.ts'
import { POLICY_CHOICES, type PolicyChoice, type SimulationOptions } from './simulation-options.ts'

const GROUP_NAMES = ['web', 'ledger', 'mail', 'search'] as const
/** On average, one in this many processes has a second instance on its node. */
const COPIES_ONE_IN = 4
/** On average, one in this many groups rolls out in waves. */
const WAVES_ONE_IN = 3
/** On average, one in this many groups comes after an earlier group. */
const ORDERED_ONE_IN = 3
/** In a run with corrections, one in this many groups is not part of the pipeline. */
const UNSTAGED_ONE_IN = 6
/** Extends half of a pipeline's soaks, so that central notices an outage before they end. */
const LONG_SOAK_S = 8

/** Draws a run's cluster: groups with varied policies and short timeouts, their nodes, and the nodes' processes. */
export function drawTopology(random: SeededRandom, options: SimulationOptions): Topology {
  if (options.boundaries) return drawBoundaryFleet(random, boundariesOfSeed(options.seed))
  const names = GROUP_NAMES.slice(0, options.groups)
  const members = options.drills
    ? (options.churn ? drawChurnFleet : drawDrillFleet)(random, options.nodes)
    : (options.releaseCount > 0 ? drawFleet : drawPlainFleet)(random, names, options)
  const { gossip, checkpointRecords, sliceSizeMax, centrals, log, receivers } = options
  const drawn = { ...members, centrals, log, checkpointRecords, sliceSizeMax }
  return { ...drawn, ...(centrals === 1 ? { receivers } : {}), ...(gossip === 'off' ? {} : { gossip }) }
}

/** Draws the cluster of a run without releases, which uses none of the features. */
function drawPlainFleet(
  random: SeededRandom,
  names: readonly string[],
  options: SimulationOptions,
): Pick<Topology, 'groups' | 'nodes'> {
  const groups = names.map((name, index) => ({
    ...drawGroup(random.fork(name), name, index, options),
    ...drawOrder(random.fork(`order ${name}`), index),
    ...(options.correctionCount > 0 && drawStage(random.fork(`stage ${name}`), name, index)),
  }))
  const nodes = Array.from({ length: options.nodes }, (_, index) =>
    drawNode(random.fork(`node ${index}`), `n${index + 1}`, groups, options.processes),
  )
  return { groups, nodes }
}

function drawOrder(random: SeededRandom, index: number): Pick<GroupPlan, 'after'> {
  if (index === 0 || random.integer(ORDERED_ONE_IN) !== 0) return {}
  return { after: { groups: [random.pick(GROUP_NAMES.slice(0, index))], soak: `${random.integer(6)}s` } }
}

/** Makes most groups a stage of a pipeline, in which a change of the shared path soaks long enough to be corrected. */
function drawStage(random: SeededRandom, name: string, index: number): Partial<GroupPlan> {
  if (random.integer(UNSTAGED_ONE_IN) === 0) return {}
  const soakS = 2 + random.integer(8) + random.pick([0, LONG_SOAK_S])
  const after = { groups: GROUP_NAMES.slice(index - 1, index), soak: `${soakS}s` }
  return { sets: [SHARED_PATH, `/${name}`], ...(index > 0 && { after }) }
}

function drawGroup(
  random: SeededRandom,
  name: string,
  index: number,
  { haste, policies, correctionCount }: SimulationOptions,
): GroupPlan {
  // If all policies are allowed, the draws below choose one.
  const chosen = policies.length === POLICY_CHOICES.length ? undefined : random.fork('policy').pick(policies)
  const isIn = (choices: readonly PolicyChoice[], byChance: boolean): boolean =>
    chosen === undefined ? byChance : choices.includes(chosen)
  const sets = random.fraction() < 0.5 ? [SHARED_PATH, `/${name}`] : [`/${name}`]
  const seconds = (least: number, spread: number): string =>
    `${Math.max(1, Math.round((least + random.integer(spread)) / haste))}s`
  const common = { prepareTimeout: seconds(2, 10), applyTimeout: seconds(4, 20) }
  const waves = random.fork('waves')
  const hasWaves = waves.integer(WAVES_ONE_IN) === 0 || (correctionCount > 0 && waves.integer(2) === 0)
  if (isIn(['gradual', 'guarded', 'guarded-strict', 'canary', 'constrained'], hasWaves)) {
    const drawn = drawWaves(waves, common, () => seconds(2, 6), seconds(20, 60))
    const policy =
      drawn.find(({ uses }) => uses === (isPreset(chosen) ? 'gradual' : chosen)) ?? waves.pick(drawn)
    return { name, sets, policy: { ...policy, uses: chosen ?? policy.uses } }
  }
  if (isIn(['eventual'], random.fraction() < 0.5 === (index % 2 === 0))) {
    const quorum = random.pick(['majority', '100%', '60%'])
    return {
      name,
      sets,
      policy: { uses: 'eventual', with: { ...common, quorum, progressTimeout: seconds(20, 60) } },
    }
  }
  const onApplyFailure = random.pick(['rollback', 'hold'] as const)
  const timeouts = { stageTimeout: seconds(15, 40), settleTimeout: seconds(15, 40) }
  return { name, sets, policy: { uses: 'strong', with: { ...common, ...timeouts, onApplyFailure } } }
}

/** Draws progressive policies with short timeouts. Repeated entries have more weight. */
function drawWaves(
  random: SeededRandom,
  common: PolicyOptions,
  soon: () => string,
  progressTimeout: string,
): readonly GroupPlan['policy'][] {
  const gradual = {
    uses: 'gradual',
    with: {
      ...common,
      waves: random.pick([
        [1, '50%', '100%'],
        ['50%', '100%'],
        [1, 2, '100%'],
      ]),
      bake: soon(),
      failureBudget: random.pick([0, 1, '50%']),
      progressTimeout,
    },
  } as const
  const canary = {
    uses: 'canary',
    with: {
      ...common,
      cohort: random.pick([1, '40%']),
      bake: soon(),
      checkEvery: '2s',
      progressTimeout,
      then: random.pick([
        { uses: 'eventual', with: { ...common, progressTimeout } },
        {
          uses: 'strong',
          with: { ...common, stageTimeout: progressTimeout, settleTimeout: progressTimeout },
        },
      ]),
    },
  } as const
  const constrained = { uses: 'constrained', with: { every: soon(), then: gradual } } as const
  return [gradual, { ...gradual, uses: 'guarded' }, canary, constrained]
}

function drawNode(
  random: SeededRandom,
  name: string,
  groups: readonly GroupPlan[],
  processes: number,
): NodePlan {
  const chosen = groups.filter((_, index) => index === 0 || random.fraction() < 0.7).map(group => group.name)
  const letters = ['a', 'b', 'c', 'd']
  const plans = letters.slice(0, processes).map(letter => ({ name: letter, group: random.pick(chosen) }))
  const copies = random.fork('copies')
  const duplicated = plans.filter(() => copies.integer(COPIES_ONE_IN) === 0)
  return {
    name,
    groups: chosen,
    processes: [
      ...plans,
      ...duplicated.map(plan => ({ ...plan, name: `${plan.name}2`, process: plan.name })),
    ],
  }
}
