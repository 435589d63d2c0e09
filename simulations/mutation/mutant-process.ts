import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { register } from 'node:module'
import process from 'node:process'
import { Worker } from 'node:worker_threads'
import type { SimulationResult } from '../run/simulate.ts'

// Runs seeds on a product with replaced modules. It must import no product code before the hooks are registered.

export interface Trial {
  /** The text of the replaced modules by URL. It may call `globalThis.reachedSites.add(ID)`. */
  readonly sources: Readonly<Record<string, string>>
  /** With `runHash`, the trial stops after a seed whose run has another hash. */
  readonly seeds: readonly { readonly seed: number; readonly cpuMsMax: number; readonly runHash?: string }[]
  readonly stopsAtFailure: boolean
}

/** The report on one seed. The first report has no seed, and describes the loading of the modules. */
export interface Step {
  readonly seed?: number
  readonly failure?: string
  /** IDs of the instrumented sites that were evaluated. */
  readonly reached: readonly string[]
  readonly cpuMs: number
  /** Hash of the trace, all journal records and `seenHash`. */
  readonly runHash?: string
  /** Hash of the snapshots that processes saw, with their times. */
  readonly seenHash?: string
}

type Outcome = Omit<Step, 'seed' | 'reached' | 'cpuMs'>

const LOAD_CPU_MS_MAX = 30_000

const [trial] = (await once(process, 'message')) as [Trial]
const reachedSites = new Set<string>()
Object.assign(globalThis, { reachedSites })
const watchdog = new Worker(new URL('watchdog.js', import.meta.url))
watchdog.unref()
register('./replace-modules.js', import.meta.url, { data: trial.sources })

const load = await step({}, LOAD_CPU_MS_MAX, () => loadSimulator().then(() => ({})))
if (load.failure === undefined) {
  const run = await loadSimulator()
  for (const { seed, cpuMsMax, runHash } of trial.seeds) {
    const outcome = await step({ seed }, cpuMsMax, async () => outcomeOf(await run(seed)))
    const isUnexpected = outcome.failure !== undefined || (runHash ?? outcome.runHash) !== outcome.runHash
    if (!process.connected || (isUnexpected && trial.stopsAtFailure)) break
  }
}
process.exit()

async function loadSimulator(): Promise<(seed: number) => Promise<SimulationResult>> {
  const { simulateCaught } = await import('../commands/simulate/catch-uncaught.ts')
  const { optionsOfSeed } = await import('../run/simulation-options.ts')
  return seed => simulateCaught(optionsOfSeed(seed, {}))
}

/** Does the work, reports it to the parent, and returns its outcome. */
async function step(
  which: Pick<Step, 'seed'>,
  cpuMsMax: number,
  work: () => Promise<Outcome>,
): Promise<Outcome> {
  watchdog.postMessage(cpuMsMax, [])
  reachedSites.clear()
  const before = process.cpuUsage()
  const outcome = await work().catch((error: unknown): Outcome => ({ failure: `0. ${String(error)}` }))
  const { user, system } = process.cpuUsage(before)
  const report: Step = { ...which, ...outcome, reached: [...reachedSites], cpuMs: (user + system) / 1_000 }
  await new Promise(resolve => process.send?.(report, undefined, undefined, resolve))
  return outcome
}

function outcomeOf({ violations: [first], commits, traceHash, observed }: SimulationResult): Outcome {
  if (first !== undefined) return { failure: `${first.promise}. ${first.what}` }
  if (commits === 0) return { failure: 'no revision was committed' }
  const { records, sightings } = observed()
  // The trace hash only samples long messages, and omits the outputs of records.
  const run = createHash('sha256').update(traceHash)
  for (const { record } of records) run.update(record.payload).update(record.outputs)
  const seenHash = createHash('sha256').update(JSON.stringify(sightings)).digest('hex')
  return { runHash: run.update(seenHash).digest('hex'), seenHash }
}
