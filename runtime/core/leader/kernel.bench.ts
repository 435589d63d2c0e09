import { performance } from 'node:perf_hooks'
import { pathToFileURL } from 'node:url'
import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import {
  type StatechartRegistry,
  createStatechartRegistry,
  type StatechartMachine,
} from '../kernel/machine.ts'
import type { Input } from '../kernel/input.ts'
import { type FoldableRecord, Kernel } from '../kernel/kernel.ts'
import { decodeInputs } from '../kernel/record-codec.ts'
import { encodeState } from '../kernel/state-codec.ts'
import { declare, TestCore } from './core.test.kit.ts'
import { REGISTRY } from '../../modules.ts'

const NODES = 1_000
const REVISIONS = 4

/** Rates are transitions per second. A transition is one step of one actor. */
export interface KernelFigures {
  readonly records: number
  readonly transitions: number
  /** Folding decoded inputs into a draft and committing it. */
  readonly foldPerSecond: number
  /** Decoding, folding and comparing outputs, plus one final hash of the state. */
  readonly replayPerSecond: number
  /** The slowdown factor when XState computes every step. */
  readonly shortcutsWorth: number
}

/**
 * Rolls four revisions out to 1,000 nodes, each of which reports staged, activated and applied. Reports are batched as
 * in the leader, and run through the real node, subscription, group, rollout and policy statecharts.
 */
export async function benchKernel(): Promise<KernelFigures> {
  const records = await recordsOfRollouts()
  const inputs = records.map(record => decodeInputs(record.payload))
  const transitions = countTransitions(records)
  const foldMs = best(() => foldAll(records, inputs))
  const uncachedMs = best(() => foldAll(records, inputs, { shortcuts: false }))
  const replayMs = best(() => replayAll(records))
  return {
    records: records.length,
    transitions,
    foldPerSecond: Math.round((transitions / foldMs) * 1_000),
    replayPerSecond: Math.round((transitions / replayMs) * 1_000),
    shortcutsWorth: Math.round((uncachedMs / foldMs) * 10) / 10,
  }
}

async function recordsOfRollouts(): Promise<readonly FoldableRecord[]> {
  const core = await TestCore.start()
  await core.apply(declare('0'))
  const nodes = Array.from({ length: NODES }, (_, index) => `n${index}`)
  await core.join('web', ...nodes)
  for (let revision = 2; revision < 2 + REVISIONS; revision++) {
    await core.apply(declare(String(revision)))
    for (const phase of ['staged', 'activated', 'applied'] as const) {
      const active = phase === 'staged' ? revision - 1 : revision
      await Promise.all(nodes.map(node => core.reportFact(node, 'web', { revision, phase }, active)))
    }
    await core.quiet()
  }
  await core.stop()
  const records: FoldableRecord[] = []
  for await (const record of core.journal.read(1)) records.push(record)
  return records
}

function foldAll(
  records: readonly FoldableRecord[],
  inputs: readonly (readonly Input[])[],
  options = { shortcuts: true },
): void {
  const kernel = new Kernel(createStatechartRegistry(REGISTRY.statecharts, options), REGISTRY.handlers)
  for (const [index, { seq, timeline, epoch, timeMs, wallMs }] of records.entries()) {
    const position = { seq, timeline, epoch, timeMs, foldVersion: FOLD_VERSION }
    const draft = kernel.draft()
    for (const input of inputs[index] ?? []) kernel.fold(draft, input, { seq, timeMs, wallMs }, position)
    kernel.commit(draft, position)
  }
}

function replayAll(records: readonly FoldableRecord[]): void {
  const kernel = REGISTRY.createKernel()
  for (const record of records) kernel.replay(record)
  digestOfBytes(encodeState(kernel.state))
}

function countTransitions(records: readonly FoldableRecord[]): number {
  let count = 0
  const registry = createStatechartRegistry(REGISTRY.statecharts)
  const counted = new Map<string, StatechartMachine>()
  for (const name of registry.names) {
    const machine = registry.machineOf(name)
    counted.set(name, {
      ...machine,
      start(...args) {
        count++
        return machine.start(...args)
      },
      step(...args) {
        count++
        return machine.step(...args)
      },
    })
  }
  const counting: StatechartRegistry = {
    ...registry,
    machineOf: name => counted.get(name) ?? registry.machineOf(name),
  }
  const kernel = new Kernel(counting, REGISTRY.handlers)
  for (const record of records) kernel.replay(record)
  return count
}

/** Returns the fastest of several runs, to exclude machine noise. */
function best(run: () => void): number {
  let bestMs = Number.POSITIVE_INFINITY
  for (let round = 0; round < 6; round++) {
    const startMs = performance.now()
    run()
    bestMs = Math.min(bestMs, performance.now() - startMs)
  }
  return bestMs
}

if (process.argv[1] !== undefined && import.meta.url === pathToFileURL(process.argv[1]).href) {
  console.log(JSON.stringify({ bench: 'kernel', ...(await benchKernel()) }))
}
