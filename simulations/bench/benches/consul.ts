import { writeFileSync } from 'node:fs'
import { Agent, type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { performance } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import { connect } from '../../../agent/sdk/index.ts'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import { ArrivalLatch, valueOf } from '../arrival-latch.ts'
import type { Bench, BenchContext } from '../bench.ts'
import { type Figure, spreadOf } from '../figure.ts'
import { startAgentProgram } from '../programs/agent.ts'
import { applyManifests, createToken, startCentralProgram, untilServed } from '../programs/central.ts'
import { expectStatus } from '../programs/http-client.ts'

const WARM_UP = 5
const CHANGES = 15
/** Longer than any deferred write of an agent, so that each change is a lone one. */
const PAUSE_MS = 1_200
const KEY = 'key-0'
const SIZES = [
  { keys: 20, agents: 1, readers: 1, atMost: 1 },
  { keys: 20, agents: 5, readers: 50, atMost: 1 },
  { keys: 1_000, agents: 5, readers: 50, atMost: 0.15 },
]

type Size = (typeof SIZES)[number]
type Entries = Readonly<Record<string, string>>

/** A store with its readers. Each reader reports its value of `KEY` to `seen`. */
interface Fleet {
  readonly seen: ArrivalLatch
  write(value: string): Promise<unknown>
  stop(): Promise<unknown>
}

export const consulBench: Bench = {
  name: 'consul',
  about: 'time until a lone change reaches its last reader, compared with Consul',
  async run(context) {
    const { path, missing } = needSystemProgram('consul')
    if (path === undefined) {
      context.log(missing)
      return []
    }
    const figures: Figure[] = []
    for (const size of SIZES) {
      const { keys, agents, readers, atMost } = size
      const entries = Object.fromEntries(
        Array.from({ length: keys }, (_, at) => [`key-${at}`, valueOf(-at).slice(0, 90)]),
      )
      const fleets = [
        await startKonor(context, entries, size),
        await startConsul(context, path, entries, size),
      ] as const
      const [ours, theirs]: [number[], number[]] = [[], []]
      for (let turn = 1; turn <= WARM_UP + CHANGES; turn++) {
        ours.push(await changeOnce(fleets[0], turn))
        theirs.push(await changeOnce(fleets[1], turn))
      }
      for (const fleet of fleets) await fleet.stop()
      figures.push({
        name: `one key of ${keys} reaches ${readers === 1 ? 'one reader on one node' : `the last of ${readers} readers on ${agents} nodes`}`,
        unit: 'ms',
        ours: spreadOf(ours.slice(WARM_UP)),
        beside: { name: 'Consul', ...spreadOf(theirs.slice(WARM_UP)) },
        goals: [{ of: 'ratio', atMost }],
      })
    }
    return figures
  },
}

async function changeOnce(fleet: Fleet, turn: number): Promise<number> {
  const value = valueOf(turn).slice(0, 90)
  await pause(PAUSE_MS)
  const startMs = performance.now()
  const [endMs] = await Promise.all([fleet.seen.all(value), fleet.write(value)])
  return endMs - startMs
}

async function startKonor(context: BenchContext, entries: Entries, size: Size): Promise<Fleet> {
  const central = await startCentralProgram(context)
  const { http } = central
  await applyManifests(http, [
    { kind: 'ConfigSet', metadata: { path: '/app' }, spec: { entries } },
    { kind: 'Group', metadata: { name: 'app' }, spec: { sets: ['/app'], policy: 'eventual' } },
  ])
  const token = await createToken(http, 'app', size.agents)
  const agents = Array.from({ length: size.agents }, (_, at) => startAgentProgram(context, `n${at}`, token))
  await untilServed(http, 'app', size.agents)
  const seen = new ArrivalLatch(size.readers)
  const clients = await Promise.all(
    Array.from({ length: size.readers }, (_, at) =>
      connect({ group: 'app', process: `reader-${at}`, socket: agents[at % size.agents]?.socketPath ?? '' }),
    ),
  )
  for (const client of clients) client.onChange(() => seen.arrived(client.get(KEY, '')))
  return {
    seen,
    write: async value => expectStatus(await http.send('PUT', `/api/v1/config/app/${KEY}`, { value }), 202),
    async stop() {
      await Promise.all(clients.map(client => client.close()))
      await Promise.all([...agents, central].map(({ program }) => program.stop()))
    },
  }
}

/** Starts one server that syncs its log, and client agents. Each reader watches the prefix with a blocking query. */
async function startConsul(
  context: BenchContext,
  path: string,
  entries: Entries,
  size: Size,
): Promise<Fleet> {
  const agent = new Agent({ keepAlive: true })
  const call = async (port: number, route: string, body?: string) => {
    const options = { agent, host: '127.0.0.1', port, path: `/v1/${route}`, method: body ? 'PUT' : 'GET' }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(options, resolve).on('error', reject).end(body)
    })
    const text = Buffer.concat(await response.toArray()).toString()
    if (response.statusCode !== 200) throw new Error(`Consul returned ${response.statusCode}: ${text}`)
    return { index: String(response.headers['x-consul-index']), text }
  }
  const start = async (name: string, settings: object) => {
    const folder = tempDir(context)
    const ports = {
      http: await freePort(),
      serf_lan: await freePort(),
      server: await freePort(),
      serf_wan: -1,
      dns: -1,
    }
    const common = { node_name: name, data_dir: folder, bind_addr: '127.0.0.1', disable_update_check: true }
    const file = join(folder, 'consul.json')
    writeFileSync(file, JSON.stringify({ ...common, ports, ...settings }))
    const program = new ChildProgram(context, path, ['agent', '-config-file', file])
    await program.waitUntil('Consul accepts a write', () => call(ports.http, 'kv/ready', 'yes'))
    return { program, ports }
  }
  const server = await start('server', { server: true, bootstrap: true })
  const write = (key: string, value: string) => call(server.ports.http, `kv/app/${key}`, value)
  for (const [key, value] of Object.entries(entries)) await write(key, value)
  const seen = new ArrivalLatch(size.readers)
  const programs = [server.program]
  let isStopped = false
  const watch = async (port: number): Promise<void> => {
    for (let index = '0'; ;) {
      const response = await call(port, `kv/app/?recurse&index=${index}`)
      const pairs = JSON.parse(response.text) as readonly { Key: string; Value: string }[]
      if (response.index !== index)
        seen.arrived(atob(pairs.find(({ Key }) => Key === `app/${KEY}`)?.Value ?? ''))
      index = response.index
    }
  }
  for (let at = 0; at < size.agents; at++) {
    const { program, ports } = await start(`n${at}`, { retry_join: [`127.0.0.1:${server.ports.serf_lan}`] })
    programs.push(program)
    for (let reader = 0; reader < size.readers / size.agents; reader++)
      void watch(ports.http).catch((error: unknown) => isStopped || Promise.reject(error))
  }
  await seen.all(entries[KEY] ?? '')
  return {
    seen,
    write: value => write(KEY, value),
    stop() {
      isStopped = true
      return Promise.all(programs.map(program => program.kill()))
    },
  }
}
