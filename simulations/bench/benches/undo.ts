import { performance } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { ChildProgram } from '../../kit/child-program.test.kit.ts'
import { freePort } from '../../kit/free-port.test.kit.ts'
import { quantile } from '../../kit/statistics.test.kit.ts'
import { type Bench, type BenchContext, withinScope } from '../bench.ts'
import type { Figure } from '../figure.ts'
import { queryScript } from '../programs/central-script.ts'
import { AGENTS_PER_PROCESS, FLEET_AGENTS, SimulatedFleet } from '../programs/simulated-fleet.ts'

const GOSSIP = { assumesGossip: true }
const BARE_ROUNDS = 7
const UNDOS = 5
/** A person needs at least this long to notice a bad change. */
const REACTION_MS = 2_000

export const undoBench: Bench = {
  name: 'undo',
  about: `the time until an undo has reached ${FLEET_AGENTS} agents (KONOR_BENCH_AGENTS), also after kill -9 of central`,
  isOnlyByName: true,
  async run(context) {
    const beside = { name: 'bare sockets', value: await withinScope(line => context.log(line), bareRoundMs) }
    const fleet = await SimulatedFleet.start(context, 'timed-central.js', GOSSIP)
    await fleet.join(FLEET_AGENTS)
    const steadyMs = await medianOf(context, 'undo', UNDOS, () => undoMs(fleet))
    const restartedMs = await undoMs(fleet, () => fleet.restart(GOSSIP))
    const { handshakes } = await queryScript<{ handshakes: number }>(fleet.central.program, 'spent')
    const startMs = performance.now()
    await fleet.restart(GOSSIP)
    const readyMs = performance.now() - startMs
    await fleet.untilLinked()
    const { bytes } = await fleet.journaled()
    const figure = (name: string, value: number, atMost: number): Figure => ({
      name,
      unit: 'ms',
      ours: { value },
      beside,
      goals: [{ of: 'ratio', atMost }],
    })
    return [
      figure('job undo, until it succeeds', steadyMs, 5),
      figure('the same, sent as soon as central is ready after kill -9', restartedMs, 60),
      {
        name: 'handshakes per agent in that undo',
        unit: '',
        ours: { value: handshakes / FLEET_AGENTS },
        goals: [{ of: 'value', atMost: 1.5 }],
      },
      { name: 'kill -9, until central is ready', unit: 'ms', ours: { value: readyMs } },
      {
        name: 'journal of a reconnect in which nothing changed',
        unit: 'kB',
        ours: { value: bytes / 1e3 },
        goals: [{ of: 'value', atMost: 1_000 }],
      },
    ]
  },
}

/** Rolls a change out, runs `between`, and times the undo. */
async function undoMs(fleet: SimulatedFleet, between?: () => Promise<void>): Promise<number> {
  const job = await fleet.rollOut()
  await pause(REACTION_MS)
  await between?.()
  const startMs = performance.now()
  await fleet.undo(job)
  const elapsedMs = performance.now() - startMs
  // An undo does not wait for nodes that central takes for offline. Such a result would be too good.
  await fleet.untilServed({ timeoutMs: 1 })
  return elapsedMs
}

async function medianOf(
  context: BenchContext,
  name: string,
  runs: number,
  measure: () => Promise<number>,
): Promise<number> {
  const values: number[] = []
  while (values.length < runs) values.push(await measure())
  context.log(`${name}: ${values.map(one => Math.round(one)).join(', ')} ms`)
  return quantile(values, 0.5)
}

async function bareRoundMs(context: BenchContext): Promise<number> {
  const script = fileURLToPath(new URL('../programs/bare-fan-out.js', import.meta.url))
  const port = String(await freePort())
  const start = async (role: string, count = 0): Promise<ChildProgram> => {
    const program = new ChildProgram(context, process.execPath, [script, role, port, String(count)])
    await program.waitForOutput(/^up$/m, { timeoutMs: 120_000 })
    return program
  }
  const server = await start('server')
  for (let left = FLEET_AGENTS; left > 0; left -= AGENTS_PER_PROCESS)
    await start('clients', Math.min(left, AGENTS_PER_PROCESS))
  return medianOf(context, 'bare sockets', BARE_ROUNDS, async () => {
    await pause(500)
    const { elapsedMs, sockets } = await queryScript<{ elapsedMs: number; sockets: number }>(server, 'round')
    if (sockets !== FLEET_AGENTS) throw new Error(`the bare server has only ${sockets} sockets`)
    return elapsedMs
  })
}
