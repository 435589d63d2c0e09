import { setTimeout as pause } from 'node:timers/promises'
import type { GroupView, Page } from '../../../runtime/core/contract/views.ts'
import { processorMs } from '../../kit/resources.test.kit.ts'
import { mean } from '../../kit/statistics.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import { queryScript } from '../programs/central-script.ts'
import { expectStatus } from '../programs/http-client.ts'
import { FLEET_AGENTS, SimulatedFleet, WAVES } from '../programs/simulated-fleet.ts'

const GOSSIP = { assumesGossip: true }
const GROUPS = 10
const ROLLOUTS = 3
/** Long enough for `guarded` to judge each wave by its requests. */
const BAKE = '10s'
const NODES_PER_GROUP = 50
/** An answer grows until it has three minutes of counts. */
const FULL_HISTORY_MS = 180_000
const MEASURED_MS = 60_000

export const guardedCostBench: Bench = {
  name: 'guarded-cost',
  about: `central's CPU time for a rollout to ${FLEET_AGENTS} agents with request counts`,
  isOnlyByName: true,
  async run(context) {
    const fleet = await SimulatedFleet.start(context, 'weighed-central.js', GOSSIP)
    await fleet.join(FLEET_AGENTS, 'serve-requests')
    await fleet.rollOut()
    const usedMs = { gradual: [] as number[], guarded: [] as number[] }
    for (const uses of ['gradual', 'guarded', 'guarded', 'gradual'] as const) {
      await fleet.setPolicy({ uses, with: { waves: WAVES, bake: BAKE, watchRequests: uses === 'guarded' } })
      const { job, cpuMs } = await measureRollout(fleet)
      if (uses === 'guarded') await expectJudged(fleet, job)
      usedMs[uses].push(cpuMs)
      context.log(`${uses}: ${cpuMs} ms`)
    }
    return [
      {
        name: "central's CPU time for a guarded rollout with request counts",
        unit: 'ms',
        ours: { value: mean(usedMs.guarded) },
        beside: { name: 'gradual', value: mean(usedMs.gradual) },
        goals: [{ of: 'ratio', atMost: 1.5 }],
      },
    ]
  },
}

export const manyGroupsBench: Bench = {
  name: 'many-groups',
  about: `central's cost per subscription with ${FLEET_AGENTS / GROUPS} nodes in ${GROUPS} groups each`,
  isOnlyByName: true,
  async run(context) {
    const [many, one] = [await costPerSubscription(context, GROUPS), await costPerSubscription(context, 1)]
    const rows = [
      ['CPU time of a rollout', 'µs', 'cpuMicros'],
      ['resident memory', 'kB', 'residentKb'],
    ] as const
    return rows.map(([name, unit, field]) => ({
      name: `${name} per subscription`,
      unit,
      ours: { value: many[field] },
      beside: { name: `one group of ${FLEET_AGENTS}`, value: one[field] },
      goals: [{ of: 'ratio', atMost: 1 }],
    }))
  },
}

export const manyBakesBench: Bench = {
  name: 'many-bakes',
  about: `central's CPU use while ${FLEET_AGENTS / NODES_PER_GROUP} groups of ${NODES_PER_GROUP} nodes bake with request counts`,
  isOnlyByName: true,
  async run(context) {
    const groups = FLEET_AGENTS / NODES_PER_GROUP
    const fleet = await SimulatedFleet.start(context, 'weighed-central.js', { ...GOSSIP, groups })
    await fleet.setPolicy({ uses: 'guarded', with: { waves: ['100%'], bake: '1h' } })
    await fleet.join(FLEET_AGENTS, 'serve-requests', 'one-group-each')
    await fleet.startRollout()
    await pause(FULL_HISTORY_MS)
    const { program, http } = fleet.central
    const [before, beforeMs] = [await fleet.journaled(), await processorMs(program.pid)]
    await pause(MEASURED_MS)
    const cores = ((await processorMs(program.pid)) - beforeMs) / MEASURED_MS
    const records = (await fleet.journaled()).records - before.records
    const { items } = expectStatus(
      await http.send('GET', `/api/v1/groups?limit=${groups}`),
      200,
    ) as Page<GroupView>
    const baking = items.filter(
      ({ candidate, rollout }) => candidate && rollout?.counts.applied === NODES_PER_GROUP,
    )
    return [
      {
        name: "central's CPU use, as a share of one core",
        unit: '%',
        ours: { value: 100 * cores },
        goals: [{ of: 'value', atMost: 50 }],
        note: `${baking.length} of ${groups} groups bake, ${records} records a minute, ${fleet.linksLost} links lost`,
      },
    ]
  },
}

async function costPerSubscription(context: BenchContext, groups: number) {
  const fleet = await SimulatedFleet.start(context, 'weighed-central.js', { ...GOSSIP, groups })
  const residentBytes = async (): Promise<number> =>
    (await queryScript<NodeJS.MemoryUsage>(fleet.central.program, 'weigh')).rss
  const emptyBytes = await residentBytes()
  await fleet.join(FLEET_AGENTS / groups)
  await fleet.rollOut()
  const usedMs: number[] = []
  while (usedMs.length < ROLLOUTS) usedMs.push((await measureRollout(fleet)).cpuMs)
  const residentKb = ((await residentBytes()) - emptyBytes) / FLEET_AGENTS / 1e3
  await fleet.kill()
  return { cpuMicros: (mean(usedMs) * 1e3) / FLEET_AGENTS, residentKb }
}

async function measureRollout(fleet: SimulatedFleet): Promise<{ job: string; cpuMs: number }> {
  const { pid } = fleet.central.program
  const beforeMs = await processorMs(pid)
  const job = await fleet.rollOut()
  return { job, cpuMs: (await processorMs(pid)) - beforeMs }
}

/** A job has a note if only uptime judged a wave. */
async function expectJudged({ central }: SimulatedFleet, job: string): Promise<void> {
  const view = expectStatus(await central.http.send('GET', `/api/v1/jobs/${job}`), 200)
  if (/uptime/.test(JSON.stringify(view))) throw new Error(`job ${job} was not judged by requests`)
}
