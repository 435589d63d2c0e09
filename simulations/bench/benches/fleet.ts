import { deepStrictEqual } from 'node:assert'
import { performance } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { PING_INTERVAL_MS_MAX } from '../../../runtime/server/central/link-host/link-host-options.ts'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { processorMs } from '../../kit/resources.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { queryScript } from '../programs/central-script.ts'
import { FLEET_AGENTS, SimulatedFleet } from '../programs/simulated-fleet.ts'

const LINKED_AGENTS = 1_000
const VIEWED_AGENTS = 5_000
/** Lets the compilation and garbage collection that follow a burst of work finish. */
const SETTLE_MS = 20_000
const QUIET_MS = 5_000
const GOSSIP = { assumesGossip: true }

interface CpuUsage {
  readonly totalMs: number
  readonly longestMs: number
  readonly handshakes: number
}

export const linksBench: Bench = {
  name: 'links',
  about: `central's idle CPU time with ${LINKED_AGENTS} agents, and the records of their reconnect`,
  async run(context) {
    const fleet = await SimulatedFleet.start(context, 'weighed-central.js', {})
    await fleet.join(LINKED_AGENTS)
    const unwatchedMs = await idleMsPerMinute(fleet)
    await fleet.restart(GOSSIP)
    await fleet.untilLinked()
    const { records } = await fleet.journaled()
    return [
      {
        name: `reconnect of ${LINKED_AGENTS} agents, journal records`,
        unit: '',
        ours: { value: records },
        goals: [{ of: 'value', atMost: 50 }],
        note: "from the start of a killed central until every agent's report is recorded",
      },
      {
        name: `idle central with ${LINKED_AGENTS} agents that gossip watches, CPU time per minute`,
        unit: 'ms',
        ours: { value: await idleMsPerMinute(fleet) },
        beside: { name: 'agents without gossip', value: unwatchedMs },
        goals: [{ of: 'ratio', atMost: 0.2 }],
        note: 'the benchmark reports the nodes as alive in gossip, so gossip traffic is not included',
      },
    ]
  },
}

export const welcomeBench: Bench = {
  name: 'welcome',
  about: "central's CPU time to build an agent's welcome, by the number of gossip members",
  async run(context) {
    const script = fileURLToPath(new URL('../programs/timed-welcome.js', import.meta.url))
    const program = new ChildProgram(context, process.execPath, [script, '1000', '10000'])
    await program.waitForOutput(/\]$/m, { timeoutMs: 120_000 })
    const [few, many] = JSON.parse(program.stdout) as [number, number]
    return [
      {
        name: 'one welcome with 10,000 members, CPU time',
        unit: 'µs',
        ours: { value: many },
        beside: { name: '1,000 members', value: few },
        goals: [{ of: 'ratio', atMost: 2 }],
      },
    ]
  },
}

export const timelineBench: Bench = {
  name: 'timeline',
  about: `CPU time of the first view of a rollout to ${VIEWED_AGENTS} nodes`,
  async run(context) {
    const fleet = await SimulatedFleet.start(context, 'timed-central.js', GOSSIP)
    await fleet.join(VIEWED_AGENTS)
    await fleet.rollOut()
    // Both views are measured without agents and after a pause, so that other work is not counted.
    await fleet.killAgents()
    await pause(QUIET_MS)
    await cpuUsageSinceLastCall(fleet)
    const live = await fleet.timeline()
    const { totalMs } = await cpuUsageSinceLastCall(fleet)
    await fleet.restart(GOSSIP)
    await pause(QUIET_MS)
    await cpuUsageSinceLastCall(fleet)
    const replayed = await fleet.timeline()
    const replay = await cpuUsageSinceLastCall(fleet)
    deepStrictEqual(live, replayed)
    return [
      {
        name: `first view of a rollout to ${VIEWED_AGENTS} nodes, CPU time`,
        unit: 'ms',
        ours: { value: totalMs },
        beside: { name: 'replayed after a restart', value: replay.totalMs },
        goals: [{ of: 'ratio', atMost: 0.1 }],
        note: 'both views are equal',
      },
    ]
  },
}

export const sharedLinksBench: Bench = {
  name: 'shared-links',
  about: `idle CPU time of the leader of three centrals with ${LINKED_AGENTS} agents`,
  isOnlyByName: true,
  async run(context) {
    const { path, missing } = needSystemProgram('nats-server')
    if (path === undefined) throw new Error(missing)
    const fleets = [
      await SimulatedFleet.startShared(context, 'weighed-central.js', path, GOSSIP),
      await SimulatedFleet.start(context, 'weighed-central.js', GOSSIP),
    ]
    for (const fleet of fleets) await fleet.join(LINKED_AGENTS)
    const [sharedMs = 0, singleMs = 0] = await Promise.all(fleets.map(idleMsPerMinute))
    return [
      {
        name: `idle leader of three centrals with ${LINKED_AGENTS} agents, CPU time per minute`,
        unit: 'ms',
        ours: { value: sharedMs },
        beside: { name: 'a single central', value: singleMs },
        goals: [{ of: 'ratio', atMost: 1.5 }],
      },
    ]
  },
}

export const fleetBench: Bench = {
  name: 'fleet',
  about: `${FLEET_AGENTS} agents (KONOR_BENCH_AGENTS) through a gradual rollout and kill -9 of central`,
  isOnlyByName: true,
  async run(context) {
    const fleet = await SimulatedFleet.start(context, 'timed-central.js', GOSSIP)
    return measurePhases(context, fleet, () => fleet.restart(GOSSIP))
  },
}

export const failoverBench: Bench = {
  name: 'failover',
  about: 'the same with the leader of three centrals, against a single central',
  isOnlyByName: true,
  async run(context) {
    const { path, missing } = needSystemProgram('nats-server')
    if (path === undefined) throw new Error(missing)
    const single = await fleetBench.run(context)
    const fleet = await SimulatedFleet.startShared(context, 'timed-central.js', path, GOSSIP)
    const shared = await measurePhases(context, fleet, async () => {
      for (const central of fleet.followers) await cpuUsageSinceLastCall({ central })
      await fleet.failOver()
    })
    return shared.map((figure, index) => ({
      ...figure,
      beside: { name: 'a single central', value: single[index]?.ours.value ?? Number.NaN },
      ...(figure.name === 'reconnect: handshakes per agent' && { goals: [{ of: 'value', atMost: 1.5 }] }),
    }))
  },
}

async function measurePhases(
  context: BenchContext,
  fleet: SimulatedFleet,
  replaceLeader: () => Promise<void>,
): Promise<Figure[]> {
  const phases = {
    join: () => fleet.join(FLEET_AGENTS),
    'gradual rollout': () => fleet.rollOut(),
    reconnect: () => replaceLeader().then(() => fleet.untilLinked()),
  }
  const figures: Figure[] = []
  for (const [name, work] of Object.entries(phases)) {
    const measured = await measurePhase(fleet, name, work)
    context.log(
      `${name}: ${measured.map(({ ours, unit }) => `${Math.round(ours.value)} ${unit}`.trim()).join(', ')}`,
    )
    figures.push(...measured)
  }
  await fleet.kill()
  return figures
}

async function measurePhase(
  fleet: SimulatedFleet,
  phase: string,
  work: () => Promise<unknown>,
): Promise<Figure[]> {
  const { central, linksLost } = fleet
  const journaled = await fleet.journaled()
  await cpuUsageSinceLastCall(fleet)
  const startMs = performance.now()
  await work()
  const elapsedMs = performance.now() - startMs
  const { totalMs, longestMs, handshakes } = await cpuUsageSinceLastCall(fleet)
  const before = fleet.central === central ? journaled : { records: 0, bytes: 0 }
  const { records, bytes } = await fleet.journaled()
  const { rss, heapUsed } = await queryScript<NodeJS.MemoryUsage>(fleet.central.program, 'weigh')
  const rows = [
    ['elapsed', 'ms', elapsedMs],
    ['CPU time', 'ms', totalMs],
    ['longest turn, CPU time', 'ms', longestMs],
    ['records', '', records - before.records],
    ['journal', 'kB', (bytes - before.bytes) / 1e3],
    ['resident afterwards', 'MB', rss / 1e6],
    ['of which JavaScript heap', 'MB', heapUsed / 1e6],
    ['handshakes per agent', '', handshakes / FLEET_AGENTS],
    ['links lost', '', fleet.linksLost - linksLost],
  ] as const
  return rows.map(([name, unit, value]) => ({ name: `${phase}: ${name}`, unit, ours: { value } }))
}

/** Returns central's CPU time since the previous call. */
function cpuUsageSinceLastCall({ central }: Pick<SimulatedFleet, 'central'>): Promise<CpuUsage> {
  return queryScript<CpuUsage>(central.program, 'spent')
}

/** Measures whole ping intervals, so that every agent is included equally. */
async function idleMsPerMinute({ central }: SimulatedFleet): Promise<number> {
  await pause(SETTLE_MS)
  const beforeMs = await processorMs(central.program.pid)
  const measuredMs = 6 * PING_INTERVAL_MS_MAX
  await pause(measuredMs)
  return (((await processorMs(central.program.pid)) - beforeMs) * 60_000) / measuredMs
}
