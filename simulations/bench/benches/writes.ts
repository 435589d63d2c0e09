import { performance } from 'node:perf_hooks'
import { valueOf } from '../arrival-latch.ts'
import { processorMs } from '../../kit/resources.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import type { Bench } from '../bench.ts'
import { type Figure, type Measured, spreadOf } from '../figure.ts'
import { type CentralProgram, startCentralProgram } from '../programs/central.ts'
import { startEtcd } from '../programs/etcd.ts'
import { expectStatus } from '../programs/http-client.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { measureSyncFloor } from './disk.ts'

const ROUNDS = 3
const ROUND_MS = 1_500
const WARMUP_WRITES = 5_000
const CLIENTS_MAX = 64

/** One write by one client. Resolves when it is durable. */
type Write = (client: number) => Promise<unknown>

interface Rate {
  readonly writes: number
  readonly perSecond: Measured
  readonly latencyMs: Measured & { readonly p99: number }
}

interface Case {
  readonly name: string
  readonly clients: number
  readonly pathOf: (client: number) => string
}

const CASES: readonly Case[] = [
  { name: '1 client', clients: 1, pathOf: () => '/bench/one' },
  {
    name: '64 clients, 8 paths',
    clients: CLIENTS_MAX,
    pathOf: client => `/bench/path-${client % 8}`,
  },
]

/** A write target: central or a baseline. */
interface Server {
  readonly pid: number
  put(path: string, value: string): Promise<unknown>
}

export const writesBench: Bench = {
  name: 'writes',
  about: `accepted jobs per second (PUT of 256 bytes, 202 when durable) and etcd puts, ${ROUNDS} alternating rounds of each`,
  async run(context) {
    const floor = await measureSyncFloor(context)
    const central = await startCentralProgram(context, { connections: CLIENTS_MAX })
    const etcd = await startEtcd(context)
    const servers = [serverOf(central)]
    if (etcd !== undefined)
      servers.push({ pid: etcd.program.pid, put: async (path, value) => etcd.client.put(path).value(value) })
    for (const server of servers) await warmUp(server)
    const figures: Figure[] = [{ name: 'write + fdatasync of 1 KiB', unit: 'ms', ours: floor }]
    for (const one of CASES) {
      figures.push(...(await measureCase(central, servers, one)))
      context.log(`measured: ${one.name}`)
    }
    return figures
  },
}

function serverOf({ program, http }: CentralProgram): Server {
  return {
    pid: program.pid,
    put: async (path, value) => expectStatus(await http.send('PUT', `/api/v1/config${path}`, { value }), 202),
  }
}

/**
 * Warms up by count instead of time, because on a slow machine the JIT would still be compiling central and etcd's
 * client.
 */
async function warmUp(server: Server): Promise<void> {
  let turn = 0
  const runClient = async (client: number): Promise<void> => {
    while (turn < WARMUP_WRITES) await server.put(`/bench/warm-${client}/key`, valueOf(turn++))
  }
  await Promise.all(Array.from({ length: 8 }, (_, client) => runClient(client)))
}

async function measureCase(
  central: CentralProgram,
  servers: readonly Server[],
  { name, clients, pathOf }: Case,
): Promise<Figure[]> {
  const sides = servers.map(server => ({ server, rounds: [] as Rate[], usedMs: 0 }))
  let turn = 0
  for (let round = 0; round < ROUNDS; round++) {
    for (const side of sides) {
      const { server, rounds } = side
      const write: Write = client => server.put(`${pathOf(client)}/key-${client}`, valueOf(turn++))
      const beforeMs = await processorMs(server.pid)
      rounds.push(await writeFor(ROUND_MS, clients, write))
      await untilIdle(central)
      side.usedMs += (await processorMs(server.pid)) - beforeMs
    }
  }
  const [ours, etcd] = sides.map(({ rounds, usedMs }) => {
    const rate = summary(rounds)
    return { ...rate, cpuMs: { value: usedMs / rate.writes } }
  })
  if (ours === undefined) return []
  const both = (of: 'perSecond' | 'latencyMs' | 'cpuMs') => ({
    ours: ours[of],
    ...(etcd && { beside: { name: 'etcd put', ...etcd[of] } }),
  })
  const note = "etcd's Node.js client limits its rate, so also compare the servers' CPU times"
  return [
    { name: `accepted jobs, ${name}`, unit: '/s', ...both('perSecond'), note },
    { name: `until accepted, ${name}`, unit: 'ms', ...both('latencyMs') },
    { name: `server's CPU time per write, ${name}`, unit: 'ms', ...both('cpuMs') },
  ]
}

/** Closed-loop load: each client writes again as soon as its last write is acknowledged. */
async function writeFor(durationMs: number, clients: number, write: Write): Promise<Rate> {
  const timesMs: number[] = []
  const startMs = performance.now()
  const untilMs = startMs + durationMs
  const runClient = async (client: number): Promise<void> => {
    while (performance.now() < untilMs) {
      const beforeMs = performance.now()
      await write(client)
      timesMs.push(performance.now() - beforeMs)
    }
  }
  await Promise.all(Array.from({ length: clients }, (_, client) => runClient(client)))
  const seconds = (performance.now() - startMs) / 1_000
  return {
    writes: timesMs.length,
    perSecond: { value: timesMs.length / seconds },
    latencyMs: spreadOf(timesMs),
  }
}

/** Returns the median rate and latency across rounds. */
function summary(rounds: readonly Rate[]): Rate {
  const median = (pick: (rate: Rate) => number): number => quantile(rounds.map(pick), 0.5)
  return {
    writes: rounds.reduce((sum, rate) => sum + rate.writes, 0),
    perSecond: { value: median(rate => rate.perSecond.value) },
    latencyMs: { value: median(rate => rate.latencyMs.value), p99: median(rate => rate.latencyMs.p99) },
  }
}

/** Waits for accepted jobs to finish, so that they do not disturb the baseline's round. */
async function untilIdle({ http }: CentralProgram): Promise<void> {
  await pollUntil('the accepted jobs ended', async () => {
    const response = await http.send(
      'PUT',
      '/api/v1/config/bench/idle/key',
      { value: 1 },
      { prefer: 'wait=30' },
    )
    return expectStatus(response, 200) !== undefined
  })
}
