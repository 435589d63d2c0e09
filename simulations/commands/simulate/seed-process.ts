import process from 'node:process'
import { type RunSummary, summaryOf } from '../../run/run-summary.ts'
import type { SimulationOptions } from '../../run/simulation-options.ts'
import { simulateCatchingErrors } from './catch-uncaught.ts'

/** The child process's response for one run. */
export type SeedResponse =
  | { readonly summary: RunSummary }
  | { readonly options: SimulationOptions; readonly thrown: string }

/** Runs the simulations that the parent requests, one at a time, and exits with the parent. */
process.on('message', (options: SimulationOptions) => {
  // Ignore send errors. If the parent has exited, this process exits on disconnect.
  void runSeed(options).then(answer => process.send?.(answer, undefined, undefined, () => {}))
})
// Ctrl-C and CI timeouts signal all processes. Ignore them, because the parent decides when this one exits.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => {})
process.once('disconnect', () => process.exit())

async function runSeed(options: SimulationOptions): Promise<SeedResponse> {
  try {
    return { summary: summaryOf(await simulateCatchingErrors(options)) }
  } catch (error) {
    return { options, thrown: error instanceof Error ? (error.stack ?? error.message) : String(error) }
  }
}
