import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { RunSummary } from '../../run/run-summary.ts'
import { optionsOfSeed, type SimulationOptions } from '../../run/simulation-options.ts'
import type { SeedResponse } from './seed-process.ts'

const SEED_PROCESS = fileURLToPath(new URL('seed-process.js', import.meta.url))

export interface RunSeedsOptions {
  /** Returns the next seed, or undefined if none is left. */
  readonly nextSeed: () => number | undefined
  readonly given: Partial<SimulationOptions>
  readonly jobs: number
  readonly onRun: (summary: RunSummary) => void
}

/** Runs seeds in child processes. A run that throws or kills its process is reported as failed. */
export async function runSeeds(options: RunSeedsOptions): Promise<void> {
  await Promise.all(Array.from({ length: options.jobs }, () => work(options)))
}

async function work(options: RunSeedsOptions): Promise<void> {
  while (!(await runSeedsInChild(options))) {
    // Start a new process for the next seed. Each consumes at least one seed, so the loop terminates.
  }
}

/** Returns true if no seed is left, or false if the process exited during a run. */
async function runSeedsInChild({ nextSeed, given, onRun }: RunSeedsOptions): Promise<boolean> {
  const child = fork(SEED_PROCESS)
  let inProgress: SimulationOptions | undefined
  try {
    return await new Promise<boolean>((resolve, reject) => {
      const next = (): void => {
        const seed = nextSeed()
        inProgress = seed === undefined ? undefined : optionsOfSeed(seed, given)
        if (inProgress === undefined) resolve(true)
        else child.send(inProgress)
      }
      child.on('message', (answer: SeedResponse) => {
        onRun('summary' in answer ? answer.summary : crashedRunSummary(answer.options, answer.thrown))
        next()
      })
      child.once('error', reject)
      child.once('exit', (code, signal) => {
        if (inProgress === undefined)
          return reject(new Error(`a worker process exited with ${code ?? signal}`))
        onRun(crashedRunSummary(inProgress, `its worker process exited with ${code ?? signal}`))
        resolve(false)
      })
      next()
    })
  } finally {
    child.removeAllListeners('exit')
    // The child ignores SIGINT and SIGTERM.
    child.kill('SIGKILL')
  }
}

function crashedRunSummary(options: SimulationOptions, thrown: string): RunSummary {
  const violations = [{ promise: 0, what: `the run crashed: ${thrown}` }]
  return {
    options,
    violations,
    traceHash: '',
    events: 0,
    virtualMs: 0,
    records: 0,
    commits: 0,
    struck: {},
    done: {},
  }
}
