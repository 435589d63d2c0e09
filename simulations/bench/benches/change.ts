import { performance } from 'node:perf_hooks'
import { Arrivals, connectProcesses, startWatchers, valueOf, type Watchers } from '../arrivals.ts'
import type { Bench, BenchContext } from '../bench.ts'
import { type Baseline, type Figure, type Measured, spreadOf } from '../figure.ts'
import { type AgentProgram, startAgentProgram } from '../programs/agent.ts'
import {
  applyManifests,
  type CentralProgram,
  createToken,
  groupManifests,
  startCentralProgram,
  untilServed,
} from '../programs/central.ts'
import { startEtcd } from '../programs/etcd.ts'
import { expectStatus, followEvents } from '../programs/http-client.ts'
import { processorMs, residentBytes } from '../../kit/resources.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { measureSyncFloor } from './disk.ts'

const ROUNDS = 3
const CHANGES_PER_ROUND = 40
const GROUP = 'fleet'
const PATH = '/bench/change'

interface Size {
  readonly agents: number
  readonly processes: number
  /** Changes that are not counted, because the JIT needs them to warm up. */
  readonly warmUp: number
  /** The goal, as a multiple of etcd's time. */
  readonly atMost: number
}

const SIZES: readonly Size[] = [
  { agents: 1, processes: 10, warmUp: 400, atMost: 3 },
  { agents: 10, processes: 100, warmUp: 100, atMost: 5 },
]

interface ChangeTimes {
  readonly acceptedMs: number
  readonly swappedMs: number
  readonly endedMs: number
}

interface Fleet {
  readonly size: Size
  readonly central: CentralProgram
  readonly agents: readonly AgentProgram[]
  readonly ended: Arrivals
}

export const changeBench: Bench = {
  name: 'change',
  about: 'latency of one 256-byte PUT to the last process, compared with etcd with as many watchers',
  async run(context) {
    const figures: Figure[] = [
      { name: 'write + fdatasync of 1 KiB', unit: 'ms', ours: await measureSyncFloor(context) },
    ]
    const etcd = (await startEtcd(context))?.client
    for (const size of SIZES) {
      const fleet = await startFleet(context, size)
      const watchers = etcd && (await startWatchers(context, etcd, `bench/${size.processes}`, size.processes))
      figures.push(...changeFigures(size, '', await measureChanges(fleet, watchers, false)))
      if (size.agents > 1) {
        const preparing = await measureChanges(fleet, watchers, true)
        figures.push(...changeFigures(size, ', with a prepare phase', preparing))
        figures.push(...(await sizeFigures(fleet)))
      }
      await Promise.all([...fleet.agents, fleet.central].map(({ program }) => program.stop()))
      context.log(`measured: ${size.processes} processes`)
    }
    return figures
  },
}

interface Changes {
  readonly ours: readonly ChangeTimes[]
  readonly etcd: Measured | undefined
  /** CPU time per change, in central and in one agent. */
  readonly centralMs: number
  readonly agentMs: number
}

async function measureChanges(
  fleet: Fleet,
  watchers: Watchers | undefined,
  prepare: boolean,
): Promise<Changes> {
  const { agents, central, size } = fleet
  const sockets = agents.map(agent => agent.socketPath)
  const processes = await connectProcesses(size.processes, { group: GROUP, sockets, prepare })
  const ours: ChangeTimes[] = []
  const theirs: number[] = []
  let turn = 0
  const change = (): Promise<ChangeTimes> => changeOnce(fleet, processes.swapped, valueOf(turn++))
  while (turn < size.warmUp) {
    await change()
    await watchers?.change()
  }
  const used = () =>
    Promise.all([processorMs(central.program.pid), processorMs(...agents.map(({ program }) => program.pid))])
  const before = await used()
  for (let round = 0; round < ROUNDS; round++) {
    for (let one = 0; one < CHANGES_PER_ROUND; one++) ours.push(await change())
    if (watchers === undefined) continue
    for (let one = 0; one < CHANGES_PER_ROUND; one++) theirs.push(await watchers.change())
  }
  const after = await used()
  await processes.close()
  return {
    ours,
    etcd: theirs.length === 0 ? undefined : spreadOf(theirs),
    centralMs: (after[0] - before[0]) / ours.length,
    agentMs: (after[1] - before[1]) / ours.length / agents.length,
  }
}

/** Writes a new value and waits until every client has swapped and the job has ended. */
async function changeOnce({ central, ended }: Fleet, swapped: Arrivals, value: string): Promise<ChangeTimes> {
  const allSwapped = swapped.all(value)
  const startMs = performance.now()
  const answer = await central.http.send('PUT', `/api/v1/config${PATH}/key`, { value })
  const acceptedMs = performance.now() - startMs
  const job = expectStatus(answer, 202) as { readonly id: string }
  const [swappedAtMs, endedAtMs] = await Promise.all([allSwapped, ended.all(job.id)])
  return { acceptedMs, swappedMs: swappedAtMs - startMs, endedMs: endedAtMs - startMs }
}

function changeFigures(size: Size, how: string, { ours, etcd, centralMs, agentMs }: Changes): Figure[] {
  const named = (name: string): string => `${size.agents} × ${size.processes / size.agents}: ${name}${how}`
  const beside: { beside?: Baseline } =
    etcd === undefined ? {} : { beside: { name: 'etcd put → last watcher', ...etcd } }
  const figure = (name: string, pick: (times: ChangeTimes) => number): Figure => ({
    name: named(name),
    unit: 'ms',
    ours: spreadOf(ours.map(pick)),
  })
  return [
    figure('PUT → (a) accepted, durable', times => times.acceptedMs),
    {
      ...figure('PUT → (b) last process updated', times => times.swappedMs),
      ...beside,
      goals: [{ of: 'ratio', atMost: size.atMost }],
    },
    figure('PUT → (c) applied by a majority, journaled', times => times.endedMs),
    { name: named('central CPU time'), unit: 'ms', ours: { value: centralMs } },
    { name: named('agent CPU time'), unit: 'ms', ours: { value: agentMs } },
  ]
}

async function sizeFigures({ central, agents }: Fleet): Promise<Figure[]> {
  const ofAgents = await Promise.all(agents.map(({ program }) => residentBytes(program.pid)))
  const ofCentral = await residentBytes(central.program.pid)
  const known = ofAgents.filter(size => size !== undefined)
  if (known.length === 0 || ofCentral === undefined) return []
  const agent = quantile(known, 0.5) / 2 ** 20
  return [
    { name: 'agent process, resident', unit: 'MB', ours: { value: agent } },
    { name: 'central process, resident', unit: 'MB', ours: { value: ofCentral / 2 ** 20 } },
  ]
}

async function startFleet(context: BenchContext, size: Size): Promise<Fleet> {
  const central = await startCentralProgram(context)
  await applyManifests(central.http, groupManifests(GROUP, PATH, { uses: 'eventual', with: {} }))
  const token = await createToken(central.http, GROUP, size.agents)
  const agents = Array.from({ length: size.agents }, (_, index) =>
    startAgentProgram(context, `bench-${index}`, token),
  )
  await untilServed(central.http, GROUP, size.agents)
  const ended = new Arrivals(1)
  await followEvents(context, central.url, central.apiKey, (type, data) => {
    if (type === 'job.ended') ended.arrived(String(data['job']))
  })
  return { size, central, agents, ended }
}
