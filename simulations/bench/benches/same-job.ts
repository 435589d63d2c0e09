import { performance } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import { threadsMs } from '../../kit/resources.test.kit.ts'
import { valueOf } from '../arrival-latch.ts'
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

const WARM_UP = 5
const CHANGES = 15
/** Lets a fleet finish its bookkeeping before the next fleet starts. */
const GAP_MS = 200
/** With the gap, this is longer than any deferred write of an agent. */
const PAUSE_MS = 1_000
/** With its key and JSON syntax, an entry has about 100 bytes. */
const VALUE_LENGTH = 86

interface Case {
  readonly name: string
  readonly keys: number
  /** Each goal is a multiple of etcd's CPU time. */
  readonly baselines: readonly { readonly layout: Layout; readonly atMost: number }[]
}

const CASES: readonly Case[] = [
  { name: 'a small set', keys: 10, baselines: [{ layout: 'keys', atMost: 2.8 }] },
  {
    name: 'one key of 1 MB',
    keys: 10_000,
    baselines: [
      { layout: 'value', atMost: 1.1 },
      { layout: 'keys', atMost: 2.2 },
    ],
  },
]

const BASELINES: Readonly<Record<Layout, string>> = {
  value: 'etcd, one value',
  keys: 'etcd, a key per entry',
}

interface Result {
  readonly latencyMs: Measured
  /** Per change, in the server, the nodes and the clients together, without their idle CPU time. */
  readonly processorMs: Measured
}

export const sameJobBench: Bench = {
  name: 'same-job',
  about: `a lone change is durable on ${NODES} nodes and acknowledged by ${NODES * CLIENTS_PER_NODE} clients, here and on etcd`,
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
    Array.from({ length: one.keys }, (_, at) => [keyAt(at), valueForRound(-at - 1)]),
  )
  const fleets = [await startKonorFleet(context, entries)]
  for (const { layout } of one.baselines) {
    const fleet = await startEtcdFleet(context, entries, layout)
    if (fleet !== undefined) fleets.push(fleet)
  }
  const [ours, ...theirs] = await compare(fleets, one)
  if (ours === undefined) return []
  return one.baselines.flatMap(({ layout, atMost }, at): Figure[] => {
    const etcd = theirs[at]
    const figure = (name: string, of: keyof Result): Figure => ({
      name: `${one.name}: ${name}`,
      unit: 'ms',
      ours: ours[of],
      ...(etcd && { beside: { name: BASELINES[layout], ...etcd[of] } }),
    })
    return [
      figure('write → all acknowledged', 'latencyMs'),
      { ...figure('CPU time of all programs', 'processorMs'), goals: [{ of: 'ratio', atMost }] },
    ]
  })
}

/** The fleets alternate, so each sees the same load. An idle period after each turn measures what to subtract. */
async function compare(fleets: readonly Fleet[], { keys }: Case): Promise<Result[]> {
  const sides = fleets.map(fleet => ({ fleet, timesMs: [] as number[], usedMs: [] as number[] }))
  for (let turn = 0; turn < WARM_UP + CHANGES; turn++) {
    const busy = await usageDuring(fleets, async () => {
      for (const { fleet, timesMs } of sides) {
        const write = fleet.prepare(keyAt((turn * 7_919) % keys), valueForRound(turn))
        const startMs = performance.now()
        await write()
        timesMs.push(performance.now() - startMs)
        await pause(GAP_MS)
      }
      await pause(PAUSE_MS)
    })
    const idle = await usageDuring(fleets, () => pause(PAUSE_MS))
    for (const [at, side] of sides.entries())
      side.usedMs.push((busy.usedMs[at] ?? 0) - ((idle.usedMs[at] ?? 0) * busy.elapsedMs) / idle.elapsedMs)
  }
  for (const fleet of fleets) await expectApplied(fleet, WARM_UP + CHANGES)
  return sides.map(({ timesMs, usedMs }) => ({
    latencyMs: spreadOf(timesMs.slice(WARM_UP)),
    // One burst of background work in an idle period would dominate a mean.
    processorMs: { value: spreadOf(usedMs.slice(WARM_UP)).value },
  }))
}

/** Returns the duration of `work`, and the CPU time of each fleet meanwhile. */
async function usageDuring(
  fleets: readonly Fleet[],
  work: () => Promise<void>,
): Promise<{ readonly elapsedMs: number; readonly usedMs: readonly number[] }> {
  const totalMs = ({ daemons, clients }: Fleet): number =>
    [...daemons, ...clients].reduce((sum, { pid }) => sum + threadsMs(pid), 0)
  const beforeMs = fleets.map(totalMs)
  const startMs = performance.now()
  await work()
  const usedMs = fleets.map((fleet, at) => totalMs(fleet) - (beforeMs[at] ?? 0))
  return { elapsedMs: performance.now() - startMs, usedMs }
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

function valueForRound(turn: number): string {
  return valueOf(turn).slice(0, VALUE_LENGTH)
}
