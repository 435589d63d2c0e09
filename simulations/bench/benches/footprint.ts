import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { privateBytes, residentBytes, wakeUps } from '../../kit/resources.test.kit.ts'
import { spawnKonor } from '../../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../kit/temp-dir.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import { PLAIN_NODE, restartAgentProgram } from '../programs/agent.ts'
import {
  applyManifests,
  createToken,
  groupManifests,
  startCentralProgram,
  untilServed,
} from '../programs/central.ts'

const GROUP = 'idle'
const COMMAND = ['sh', '-c', 'echo up; exec sleep 600']
const EMPTY = 'node with an empty program'
/** A first start has written its code cache by this time. */
const CACHED_MS = 4_000
/** V8 collects the garbage of the start within this time. */
const SETTLE_MS = 35_000
const MINUTE_MS = 60_000

export const footprintBench: Bench = {
  name: 'footprint',
  about: 'memory and wake-ups of an idle agent, konor run and konor run --join',
  async run(context) {
    const { http } = await startCentralProgram(context)
    await applyManifests(http, groupManifests(GROUP, '/bench/idle', { uses: 'eventual', with: {} }))
    const token = await createToken(http, GROUP, 4)
    // The first node is the gossip peer of the measured one.
    await startNode(context, 'peer', token)
    await startJoined(context, token)
    await setTimeout(CACHED_MS)
    const { agent, run } = await startNode(context, 'measured', token)
    const joined = await startJoined(context, token)
    await untilServed(http, GROUP, 4)
    const empty = new ChildProgram(context, process.execPath, ['-e', 'setInterval(() => {}, 1e9)'], {
      env: PLAIN_NODE,
    })
    await setTimeout(SETTLE_MS)
    const before = await wakeUps(agent.pid)
    await setTimeout(MINUTE_MS)
    return [
      {
        name: 'idle agent: wake-ups a minute',
        unit: '',
        ours: { value: (await wakeUps(agent.pid)) - before },
        goals: [{ of: 'value', atMost: 600 }],
        note: 'all threads, with gossip and one connected process',
      },
      {
        name: 'idle agent: resident memory',
        unit: 'MB',
        ours: megabytes(await residentBytes(agent.pid)),
        beside: { name: EMPTY, ...megabytes(await residentBytes(empty.pid)) },
        goals: [{ of: 'ratio', atMost: 1.6 }],
        note: `${megabytes(await privateBytes(agent.pid)).value.toFixed(1)} MB of it is private`,
      },
      {
        name: 'konor run: private memory',
        unit: 'MB',
        ours: megabytes(await privateBytes(run.pid)),
        beside: { name: EMPTY, ...megabytes(await privateBytes(empty.pid)) },
        goals: [{ of: 'value', atMost: 14 }],
      },
      await joinedMemory('resident', residentBytes, joined, [agent, run]),
      await joinedMemory('private', privateBytes, joined, [agent, run]),
    ]
  },
}

/** Starts an agent at the default log level, and one program under `konor run`. */
async function startNode(
  context: BenchContext,
  name: string,
  token: string,
): Promise<{ readonly agent: ChildProgram; readonly run: ChildProgram }> {
  const env = { ...PLAIN_NODE, KONOR_LOG_LEVEL: undefined }
  const { program, socketPath } = restartAgentProgram(
    context,
    name,
    tempDir(context),
    ['--token', token],
    env,
  )
  await program.waitUntil('the agent has started', () => program.stdout.includes(socketPath))
  const run = spawnKonor(context, ['run', '--group', GROUP, '--socket', socketPath, '--', ...COMMAND], {
    env,
  })
  await run.waitUntil('the program has started', () => run.stdout.includes('up'))
  return { agent: program, run }
}

async function startJoined(context: BenchContext, token: string): Promise<ChildProgram> {
  const env = { ...PLAIN_NODE, KONOR_LOG_LEVEL: undefined, KONOR_TOKEN: token }
  const run = spawnKonor(context, ['run', '--join', '--data', tempDir(context), '--', ...COMMAND], { env })
  await run.waitUntil('the program has started', () => run.stdout.includes('up'))
  return run
}

async function joinedMemory(
  kind: string,
  bytesOf: (pid: number) => Promise<number | undefined>,
  joined: ChildProgram,
  [agent, run]: readonly [ChildProgram, ChildProgram],
) {
  const [agentBytes = Number.NaN, runBytes = Number.NaN] = [await bytesOf(agent.pid), await bytesOf(run.pid)]
  return {
    name: `konor run --join: ${kind} memory`,
    unit: 'MB',
    ours: megabytes(await bytesOf(joined.pid)),
    beside: { name: 'konor agent and konor run', ...megabytes(agentBytes + runBytes) },
    goals: [{ of: 'ratio', atMost: 1 }],
  } as const
}

function megabytes(bytes = Number.NaN): { readonly value: number } {
  return { value: bytes / 1e6 }
}
