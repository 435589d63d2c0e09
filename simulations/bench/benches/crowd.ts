import { performance } from 'node:perf_hooks'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { applyManifests, createToken, groupManifests, untilServed } from '../programs/central.ts'
import { queryScript, startCentralScript } from '../programs/central-script.ts'
import { expectStatus, type HttpClient } from '../programs/http-client.ts'

/** The first agents are not counted, because they also pay one-time costs for code and pools. */
const WARMUP_AGENTS = 100
const AGENTS = 1_000
const GROUP = 'crowd'
const PATH = '/bench/crowd'
const JOIN_TIMEOUT_MS = 180_000

interface MemoryUsage {
  readonly rss: number
  readonly heapUsed: number
  readonly external: number
}

export const crowdBench: Bench = {
  name: 'crowd',
  about: `central's memory per agent and rollout time with ${AGENTS} connected agents`,
  async run(context) {
    const { program, http } = await startCentralScript(context, 'weighed-central.js')
    await applyManifests(http, groupManifests(GROUP, PATH, { uses: 'eventual', with: {} }))
    const token = await createToken(http, GROUP, WARMUP_AGENTS + AGENTS)
    await joinCrowd(context, 'early', WARMUP_AGENTS, token)
    await changeAll(http, WARMUP_AGENTS, 'first change')
    const before = await queryScript<MemoryUsage>(program, 'weigh')
    const startMs = performance.now()
    await joinCrowd(context, 'late', AGENTS, token)
    const joinSeconds = (performance.now() - startMs) / 1_000
    context.log(`${AGENTS} agents joined in ${joinSeconds.toFixed(1)} s`)
    const after = await queryScript<MemoryUsage>(program, 'weigh')
    const changeMs = await changeAll(http, WARMUP_AGENTS + AGENTS, 'second change')
    return [
      ...memoryFigures(before, after, await queryScript<MemoryUsage>(program, 'weigh')),
      { name: 'agent joins', unit: '/s', ours: { value: AGENTS / joinSeconds } },
      {
        name: `one change, until applied by ${WARMUP_AGENTS + AGENTS} agents`,
        unit: 'ms',
        ours: { value: changeMs },
        note: 'until GET of the group counts all agents, which run in one process and apply immediately',
      },
    ]
  },
}

function memoryFigures(before: MemoryUsage, joined: MemoryUsage, changed: MemoryUsage): Figure[] {
  const figure = (name: string, what: keyof MemoryUsage, last: MemoryUsage): Figure => ({
    name,
    unit: 'kB',
    ours: { value: (last[what] - before[what]) / AGENTS / 1_000 },
  })
  return [
    {
      ...figure('central, resident per connected agent', 'rss', joined),
      beside: { name: 'etcd, published, per watcher', value: 35 },
      goals: [{ of: 'value', atMost: 35 }],
      note: `link, session and actors (node, identity, subscription), measured by adding ${AGENTS} agents to ${WARMUP_AGENTS}, after garbage collection`,
    },
    figure('of which JavaScript heap', 'heapUsed', joined),
    figure('of which buffers', 'external', joined),
    figure('resident, after a change to all agents', 'rss', changed),
  ]
}

async function joinCrowd(context: BenchContext, prefix: string, count: number, token: string): Promise<void> {
  const script = fileURLToPath(new URL('../programs/crowd.js', import.meta.url))
  const crowd = new ChildProgram(context, process.execPath, [script, prefix, String(count), token])
  await crowd.waitForOutput(/^up$/m, { timeoutMs: JOIN_TIMEOUT_MS })
}

/** Returns the time until every node has applied one change. */
async function changeAll(http: HttpClient, nodes: number, value: string): Promise<number> {
  const startMs = performance.now()
  expectStatus(await http.send('PUT', `/api/v1/config${PATH}/key`, { value }, { prefer: 'wait=60' }), 200)
  await untilServed(http, GROUP, nodes)
  return performance.now() - startMs
}
