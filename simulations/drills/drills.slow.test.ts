import test from 'ava'
import type { Topology } from '../cluster/topology.ts'
import { drillPlan } from '../run/run-plan.ts'
import { simulate } from '../run/simulate.ts'
import { optionsOfSeed } from '../run/simulation-options.ts'
import { drillFleet } from './draw-drills.ts'
import { DRILL_POLICIES, drillPolicy } from './drill-policy.ts'
import { DISTURBANCES, type Drill, drillWrite, type Harm } from './drill.ts'

function podsUnder(uses: (typeof DRILL_POLICIES)[number], nodes: number): Topology {
  return drillFleet(drillPolicy(uses, { waves: [1, '100%'], bake: '5s', failureBudget: 0 }), nodes, true)
}

function run(topology: Topology, drill: Drill) {
  return simulate(optionsOfSeed(1, { drills: true }), drillPlan('drill', topology, [drill]))
}

for (const kind of DISTURBANCES)
  for (const wave of ['first', 'last'] as const)
    test.serial(`a harmless value commits without a person: ${kind} in the ${wave} wave`, async t => {
      const topology = { ...podsUnder('gradual', 3), centrals: kind === 'failover' ? 2 : 1 }
      const disturbance = { kind, wave, afterMs: 1_000, stepMs: kind.startsWith('deploy') ? 2_000 : 25_000 }
      const { violations, jobs } = await run(topology, { ...drillWrite('v1'), disturbance })
      t.deepEqual(violations, [])
      t.is(jobs[0]?.state, 'succeeded')
    })

const KILLS: Harm = { effect: 'kill', at: 'load', afterMs: 0, downMs: 4_000, writes: 1, gapMs: 30_000 }

/** Each case has the number of nodes that each of its values reaches. */
const HARMS: readonly (readonly [string, (typeof DRILL_POLICIES)[number], Partial<Harm>, number[]])[] = [
  ...DRILL_POLICIES.map(uses => [`kills one host under ${uses}`, uses, {}, [1] as number[]] as const),
  ['cuts off one host during a timed bake', 'timed', { effect: 'cut-off', afterMs: 2_000 }, [1]],
  ['evicts four pods that reuse names', 'gradual', { effect: 'evict', replacement: 'same-name' }, [4]],
  ['kills two replacements', 'gradual', { replacement: 'new-name' }, [3]],
  ['evicts two pods', 'gradual', { effect: 'evict', afterMs: 2_000 }, [2]],
  ['kills two hosts in three writes', 'gradual', { writes: 3 }, [1, 1, 0]],
  ['kills one host when it replaces a harmless one', 'gradual', { replacesHarmless: true }, [1]],
]

for (const [title, uses, harm, reached] of HARMS)
  test.serial(`a harmful value ${title}, and no more`, async t => {
    const drill = { ...drillWrite('v1'), harm: { ...KILLS, ...harm } }
    const { violations, evidence } = await run(podsUnder(uses, 4), drill)
    t.deepEqual(violations, [])
    t.deepEqual(
      evidence?.drillValues.map(({ readers }) => readers.length),
      reached,
    )
  })

test.serial('a value that reboots its host after each load is rolled back', async t => {
  const harm = { ...KILLS, effect: 'reboot' } as const
  const { violations, jobs } = await run(podsUnder('gradual', 3), { ...drillWrite('v1'), harm })
  t.deepEqual(violations, [])
  t.like(jobs[1], { state: 'failed', groups: [{ outcome: 'rolled-back' }] })
})

for (const seed of [4, 9, 14])
  test.serial(`the ordinary seed ${seed} runs a harmless and a harmful value`, async t => {
    const { violations, evidence } = await simulate(optionsOfSeed(seed))
    t.deepEqual(violations, [])
    const read = evidence?.drillValues.filter(({ readers }) => readers.length > 0) ?? []
    t.deepEqual(
      read.slice(0, 2).map(({ harm }) => harm !== undefined),
      [false, true],
    )
  })

const CHURN_SEEDS = {
  'a clean exit under canary': 5,
  'a clean exit in a group that lists no processes': 39,
  'a late liveness kill': 24,
  'a hang while pods move between hosts': 23,
  'failed requests beside a full disk': 15,
  'a crash of a rare process that the group does not list': 20,
  'a late liveness kill of a rare process': 28,
  'a hang of a rare process': 37,
  'a hang of a rare process whose pod a deploy replaces': 40193,
}

for (const [title, seed] of Object.entries(CHURN_SEEDS))
  test.serial(`during ordinary events, a rollout stops ${title}`, async t => {
    const { violations, evidence } = await simulate(optionsOfSeed(seed, { drills: true, churn: true }))
    t.deepEqual(violations, [])
    t.not(evidence?.drillValues[0]?.exposedMs, undefined)
  })

const REGRESSIONS = {
  'a pod without a report is not the canary': 2001,
  'a timed bake does not pass before a new leader records dead nodes': 2171,
  'a pod that reuses a name is no returning node': 2115,
  'a successor whose process stopped before the activation does not pass at once': 3293,
  'a canary whose process stopped before the activation does not pass at once': 5079,
}

for (const [title, seed] of Object.entries(REGRESSIONS))
  test.serial(title, async t => {
    t.deepEqual((await simulate(optionsOfSeed(seed, { drills: true }))).violations, [])
  })
