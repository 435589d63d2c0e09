import { type ChildProcess, fork } from 'node:child_process'
import type { Step, Task } from './mutant-process.ts'

/** A step of a trial. If the process ended during the step, `failure` describes how. */
export type StepResult = Step & { readonly isHanging?: boolean }

const LOAD_CPU_MS_MAX = 30_000
/** Node never frees a module, so a process is replaced after this many loads. */
const LOADS_MAX = 25

/** Runs one task at a time in a child process, which it reuses for several mutants. */
export class Runner {
  #child: ChildProcess | undefined
  #loads = 0

  load(sources: Readonly<Record<string, string>>): Promise<StepResult> {
    if (++this.#loads > LOADS_MAX) this.stop()
    return this.#perform({ sources, cpuMsMax: LOAD_CPU_MS_MAX })
  }

  async run(seed: number, cpuMsMax: number): Promise<StepResult> {
    return { ...(await this.#perform({ seed, cpuMsMax })), seed }
  }

  stop(): void {
    this.#child?.kill()
    this.#child = undefined
    this.#loads = 0
  }

  #perform(task: Task): Promise<StepResult> {
    const child = (this.#child ??= fork(new URL('mutant-process.js', import.meta.url)))
    return new Promise(resolve => {
      const onExit = (code: number | null, signal: string | null): void => {
        this.stop()
        const isHanging = signal === 'SIGALRM'
        const failure = isHanging ? 'it used up its CPU time' : `its process exited with ${code ?? signal}`
        resolve({ failure, isHanging, reached: [], cpuMs: 0 })
      }
      child.once('exit', onExit).once('message', (step: Step) => {
        child.off('exit', onExit)
        resolve(step)
      })
      child.send(task)
    })
  }
}

/** Works through the items with up to `jobs` runners. */
export async function withRunners<Item>(
  items: readonly Item[],
  jobs: number,
  work: (item: Item, runner: Runner) => Promise<void>,
): Promise<void> {
  const queue = items.values()
  const workers = Array.from({ length: jobs }, async () => {
    const runner = new Runner()
    try {
      for (const item of queue) await work(item, runner)
    } finally {
      runner.stop()
    }
  })
  await Promise.all(workers)
}
