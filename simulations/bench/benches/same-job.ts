import { performance } from 'node:perf_hooks'
import { processorMs } from '../../kit/resources.test.kit.ts'
import { valueOf } from '../arrivals.ts'
import { type Bench, type BenchContext, withinScope } from '../bench.ts'
import { type Figure, type Measured, spreadOf } from '../figure.ts'
import { queryScript } from '../programs/central-script.ts'
import {
  CLIENTS_PER_NODE,
  type Fleet,
  type Layout,
  NODES,
  startEtcdFleet,
  startKonorFleet,
} from '../programs/same-job-fleets.ts'

const ROUNDS = 3
/** A slow fleet makes fewer changes, so that the benchmark ends in time. */
const ROUND_MS_MAX = 10_000
/** With its key and JSON syntax, an entry has about 100 bytes. */
const VALUE_LENGTH = 86

interface Case {
  readonly name: string
  readonly keys: number
  readonly layouts: readonly Layout[]
  /** Changes that are not counted, because the JIT needs them to warm up. */
  readonly warmUp: number
  readonly changesPerRound: number
  /** The goal, as a multiple of etcd's time. */
  readonly atMost: number
}

const CASES: readonly Case[] = [
  { name: 'a small set', keys: 10, layouts: ['keys'], warmUp: 100, changesPerRound: 30, atMost: 2 },
  {
    name: 'one key of 1 MB',
    keys: 10_000,
    layouts: ['value', 'keys'],
    warmUp: 12,
    changesPerRound: 6,
    atMost: 1,
  },
]

const BASELINES: Readonly<Record<Layout, string>> = {
  value: 'etcd, one value',
  keys: 'etcd, a key per entry',
}

interface Result {
  readonly latencyMs: Measured
  /** Per change, in the server, the nodes and the clients together. */
  readonly processorMs: Measured
}

export const sameJobBench: Bench = {
  name: 'same-job',
  about: `a change is durable on ${NODES} nodes and acknowledged by ${NODES * CLIENTS_PER_NODE} clients, here and on etcd`,
  async run({ log }) {
    const figures: Figure[] = []
    for (const one of CASES) {
      figures.push(...(await withinScope(log, context => measureCase(context, one))))
      log(`measured: ${one.name}`)
    }
    return figures
  },
}

async function measureCase(context: BenchContext, one: Case): Promise<Figure[]> {
  const entries = Object.fromEntries(
    Array.from({ length: one.keys }, (_, at) => [keyAt(at), textOf(-at - 1)]),
  )
  const fleets = [await startKonorFleet(context, entries)]
  for (const layout of one.layouts) {
    const fleet = await startEtcdFleet(context, entries, layout)
    if (fleet !== undefined) fleets.push(fleet)
  }
  const [ours, ...theirs] = await compare(fleets, one)
  if (ours === undefined) return []
  return one.layouts.flatMap((layout, at): Figure[] => {
    const etcd = theirs[at]
    const figure = (name: string, of: keyof Result): Figure => ({
      name: `${one.name}: ${name}`,
      unit: 'ms',
      ours: ours[of],
      ...(etcd && { beside: { name: BASELINES[layout], ...etcd[of] } }),
    })
    return [
      { ...figure('write → all acknowledged', 'latencyMs'), goals: [{ of: 'ratio', atMost: one.atMost }] },
      figure('CPU time of all programs', 'processorMs'),
    ]
  })
}

/** The fleets alternate, so each sees the same load. Round 0 is the warm-up. */
async function compare(fleets: readonly Fleet[], { keys, warmUp, changesPerRound }: Case): Promise<Result[]> {
  const sides = fleets.map(fleet => ({ fleet, changes: 0, timesMs: [] as number[], usedMs: 0 }))
  for (let round = 0; round <= ROUNDS; round++) {
    for (const side of sides) {
      const pids = [...side.fleet.daemons, ...side.fleet.clients].map(({ pid }) => pid)
      const beforeMs = await processorMs(...pids)
      const untilMs = performance.now() + ROUND_MS_MAX
      for (
        let left = round === 0 ? warmUp : changesPerRound;
        left > 0 && performance.now() < untilMs;
        left--
      ) {
        const write = side.fleet.prepare(keyAt((side.changes * 7_919) % keys), textOf(side.changes++))
        const startMs = performance.now()
        await write()
        if (round > 0) side.timesMs.push(performance.now() - startMs)
      }
      await expectApplied(side.fleet, side.changes)
      if (round > 0) side.usedMs += (await processorMs(...pids)) - beforeMs
    }
  }
  return sides.map(({ timesMs, usedMs }) => ({
    latencyMs: spreadOf(timesMs),
    processorMs: { value: usedMs / timesMs.length },
  }))
}

/** Fails the benchmark if a client skipped a change or does not have the last one yet. */
async function expectApplied({ clients }: Fleet, changes: number): Promise<void> {
  const applied = await Promise.all(clients.map(program => queryScript<number>(program, 'changes')))
  if (applied.some(count => count !== changes * CLIENTS_PER_NODE))
    throw new Error(
      `expected ${changes * CLIENTS_PER_NODE} applied changes per node, got ${applied.join(', ')}`,
    )
}

function keyAt(index: number): string {
  return `key-${String(index).padStart(4, '0')}`
}

function textOf(turn: number): string {
  return valueOf(turn).slice(0, VALUE_LENGTH)
}
