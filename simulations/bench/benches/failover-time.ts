import { performance } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import type { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { pollUntil } from '../../kit/poll-until.test.kit.ts'
import { needSystemProgram } from '../../kit/system-program.test.kit.ts'
import type { Bench, BenchContext } from '../bench.ts'
import { type Figure, meanOf } from '../figure.ts'
import { startAgentProgram } from '../programs/agent.ts'
import { queryScript } from '../programs/central-script.ts'
import { SimulatedFleet } from '../programs/simulated-fleet.ts'

const AGENTS_PER_SIDE = 10
const SETTLE_MS = 5_000
const POLLING = { timeoutMs: 120_000, intervalMs: 200 }

export const failoverTimeBench: Bench = {
  name: 'failover-time',
  about: 'time until real agents reach the new leader, with a ping every 20 s and every 2 s',
  isOnlyByName: true,
  async run(context) {
    const { path, missing } = needSystemProgram('nats-server')
    if (path === undefined) throw new Error(missing)
    return [await measure(context, path, 'SIGKILL'), await measure(context, path, 'SIGSTOP')]
  },
}

/** Both sides are gossip members of one cluster, so they see the same failure and the same election. */
async function measure(context: BenchContext, nats: string, signal: NodeJS.Signals): Promise<Figure> {
  const fleet = await SimulatedFleet.startShared(context, 'pinged-central.js', nats, {})
  const token = await fleet.createToken(2 * AGENTS_PER_SIDE)
  const sides = ['rare', 'frequent'].map(side =>
    Array.from(
      { length: AGENTS_PER_SIDE },
      (_, at) => startAgentProgram(context, `${side}-${at}`, token).program,
    ),
  )
  const isReady = async (): Promise<boolean> => {
    const resting = await queryScript<number>(fleet.central.program, 'resting')
    return resting === AGENTS_PER_SIDE && sides.flat().every(agent => countWelcomes(agent) > 0)
  }
  await pollUntil('all agents are connected, and one side pings rarely', isReady, POLLING)
  await pause(SETTLE_MS)

  const returning = sides.map(agents => Promise.all(agents.map(msUntilWelcome)))
  fleet.central.program.signal(signal)
  const [rareMs = [], frequentMs = []] = await Promise.all(returning)

  await fleet.kill()
  for (const agent of sides.flat()) await agent.kill()
  return {
    name: `${signal} of the leader until an agent that pings every 20 s is back, mean`,
    unit: 'ms',
    ours: meanOf(rareMs),
    beside: { name: 'a ping every 2 s', ...meanOf(frequentMs) },
    goals: [{ of: 'ratio', atMost: 1 }],
    note: 'each agent waits a random time between attempts',
  }
}

async function msUntilWelcome(agent: ChildProgram): Promise<number> {
  const [before, startMs] = [countWelcomes(agent), performance.now()]
  await agent.waitUntil('the new leader welcomes it', () => countWelcomes(agent) > before, POLLING)
  return performance.now() - startMs
}

function countWelcomes({ stderr }: ChildProgram): number {
  return stderr.split('central welcomed this node').length - 1
}
