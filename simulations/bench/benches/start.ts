import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { performance } from 'node:perf_hooks'
import { setTimeout } from 'node:timers/promises'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { openAgentConnection } from '../../../agent/sdk/agent-connection.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { KONOR_MAIN } from '../../kit/spawn-konor.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import { PLAIN_NODE, restartAgentProgram, startAgentProgram } from '../programs/agent.ts'
import {
  applyManifests,
  createToken,
  groupManifests,
  startCentralProgram,
  untilServed,
} from '../programs/central.ts'
import { spreadOf } from '../figure.ts'

const STARTS = 15
const EMPTY_PROGRAM = ['--eval', '0']
const GROUP = 'start'
/** Poll interval for the agent, which shares the CPUs with this benchmark. */
const POLL_INTERVAL_MS = 2

export const startBench: Bench = {
  name: 'start',
  about: 'time from agent start until it serves the last applied revision, while central is down',
  async run(context) {
    const central = await startCentralProgram(context)
    await applyManifests(central.http, groupManifests(GROUP, '/bench/start', { uses: 'eventual', with: {} }))
    const token = await createToken(central.http, GROUP, 1)
    const first = startAgentProgram(context, 'start', token)
    await untilServed(central.http, GROUP, 1)
    await first.program.stop()
    await central.program.stop()
    const startsMs: number[] = []
    const bareMs: number[] = []
    for (let start = 0; start < STARTS; start++) {
      startsMs.push(await startOnce(context, first.dataDir))
      bareMs.push(await runNode(EMPTY_PROGRAM))
    }
    return [
      {
        name: 'agent: process start until it serves the last-good value',
        unit: 'ms',
        ours: spreadOf(startsMs),
        beside: { name: 'node with an empty program', ...spreadOf(bareMs) },
        goals: [{ of: 'ratio', atMost: 2.5 }],
        note: `central is down, and p99 is the slowest of ${STARTS} starts`,
      },
    ]
  },
}

export const cliBench: Bench = {
  name: 'cli',
  about: 'time of konor get groups, from its start to its exit',
  async run(context) {
    const { commandMs, bareMs } = await timeCli(context)
    const beside = { name: 'node with an empty program', ...spreadOf(bareMs) }
    return [
      {
        name: 'konor get groups',
        unit: 'ms',
        ours: spreadOf(commandMs),
        beside,
        goals: [{ of: 'ratio', atMost: 3.5 }],
      },
    ]
  },
}

/** Alternates between `konor get groups` on a cluster with one group, and an empty Node.js process. */
export async function timeCli(context: BenchContext): Promise<{ commandMs: number[]; bareMs: number[] }> {
  const { http, url, apiKey } = await startCentralProgram(context)
  await applyManifests(http, groupManifests(GROUP, '/bench/start', { uses: 'eventual', with: {} }))
  const commandMs: number[] = []
  const bareMs: number[] = []
  for (let start = 0; start < STARTS; start++) {
    commandMs.push(await runNode([KONOR_MAIN, 'get', 'groups'], { KONOR_URL: url, KONOR_API_KEY: apiKey }))
    bareMs.push(await runNode(EMPTY_PROGRAM))
  }
  return { commandMs, bareMs }
}

async function startOnce(context: BenchContext, dataDir: string): Promise<number> {
  const startMs = performance.now()
  const { program, socketPath } = restartAgentProgram(context, 'start', dataDir, [], PLAIN_NODE)
  while (!(await isServed(socketPath))) {
    if (!program.running) throw new Error(program.describe())
    await setTimeout(POLL_INTERVAL_MS)
  }
  const tookMs = performance.now() - startMs
  await program.stop()
  return tookMs
}

async function isServed(path: string): Promise<boolean> {
  const noop = (): void => undefined
  const options = { path, clock: nodeClock, onEvent: noop, onClosed: noop }
  try {
    const connection = await openAgentConnection(options)
    try {
      const groups = [{ group: GROUP }]
      const process = { process: 'bench', instance: 'bench', pid: 1 }
      await connection.request('hello', { protocol: [1, 1], ...process, groups })
      return (await connection.request('get', { group: GROUP, key: 'key' }))['found'] === true
    } finally {
      connection.destroy()
    }
  } catch (error) {
    if (isKonorError(error)) return false
    throw error
  }
}

async function runNode(args: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<number> {
  const startMs = performance.now()
  const env = { ...process.env, ...PLAIN_NODE, ...variables }
  const [code] = await once(spawn(process.execPath, args, { stdio: 'ignore', env }), 'exit')
  if (code !== 0) throw new Error(`${args.join(' ')} exited ${code}`)
  return performance.now() - startMs
}
