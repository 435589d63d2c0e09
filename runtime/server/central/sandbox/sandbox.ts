import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import {
  type EvaluateAsync,
  type Evaluator,
  stoppedOutput,
  type Task,
  type TaskKind,
  type TaskOutput,
} from '../../../core/manifest/evaluation.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Closers } from '../compose-options.ts'
import { REQUEST_MS_MAX, TASK_MS_MAX } from './sandbox-limits.ts'
import { SandboxProcess, unavailable } from './sandbox-process.ts'

/** An owner uses one process at a time, so a second process keeps serving the other owners. */
const PROCESSES_MAX = 2
/** Maximum queued requests per owner. */
const WAITING_PER_OWNER_MAX = 1_000
const IDLE_MS_MAX = 5 * 60_000

export interface SandboxLimits {
  readonly taskMs: number
  readonly requestMs: number
}

export function openSandbox(clock: Clock, closers: Closers): Sandbox {
  const sandbox = new Sandbox(clock)
  closers.push(() => sandbox.close())
  return sandbox
}

/** Evaluates rules and schemas in child processes, which start on demand and exit when idle. */
export class Sandbox implements Evaluator {
  readonly #clock: Clock
  readonly #limits: SandboxLimits
  /** Queued tasks by owner, in round-robin order. */
  readonly #waiting = new Map<string, (() => void)[]>()
  readonly #runningOwners = new Set<string>()
  readonly #busy = new Set<SandboxProcess>()
  readonly #idle: SandboxProcess[] = []
  #cancelIdleTimer: CancelTimer | undefined
  #isClosed = false

  constructor(clock: Clock, limits: SandboxLimits = { taskMs: TASK_MS_MAX, requestMs: REQUEST_MS_MAX }) {
    this.#clock = clock
    this.#limits = limits
  }

  forRequest(owner: string): EvaluateAsync {
    const { taskMs, requestMs } = this.#limits
    // One step of central may cover the deployments of many teams. A slow rule of one team must not fail the others.
    let leftMs = owner === 'system' ? Infinity : requestMs
    const usedUp = `the rules and schemas of this request exceeded ${requestMs} ms`
    return async <Kind extends TaskKind>(task: Task<Kind>) => {
      if (leftMs <= 0) return stoppedOutput(task, usedUp)
      return this.#withProcess(owner, async process => {
        const outcome = await process.run(task, Math.min(taskMs, Math.ceil(leftMs)))
        leftMs -= outcome.tookMs
        if ('output' in outcome) return outcome.output as TaskOutput<Kind>
        return stoppedOutput(task, leftMs <= 0 ? usedUp : outcome.stopped)
      })
    }
  }

  close(): void {
    this.#isClosed = true
    this.#cancelIdleTimer?.()
    for (const process of [...this.#busy, ...this.#idle.splice(0)]) process.end()
  }

  async #withProcess<Result>(owner: string, use: (process: SandboxProcess) => Promise<Result>) {
    await this.#turnOf(owner)
    let process: SandboxProcess | undefined
    try {
      if (this.#isClosed) throw unavailable()
      process = this.#takeIdle() ?? new SandboxProcess(this.#clock)
      this.#busy.add(process)
      await process.ready()
      return await use(process)
    } finally {
      if (process !== undefined) this.#putBack(process)
      this.#endTurn(owner)
    }
  }

  #takeIdle(): SandboxProcess | undefined {
    const process = this.#idle.pop()
    return process?.hasEnded === true ? this.#takeIdle() : process
  }

  #putBack(process: SandboxProcess): void {
    this.#busy.delete(process)
    if (process.hasEnded) return
    this.#idle.push(process)
    this.#cancelIdleTimer?.()
    this.#cancelIdleTimer = this.#clock.startTimer(IDLE_MS_MAX, () => {
      for (const idle of this.#idle.splice(0)) idle.end()
    })
  }

  #turnOf(owner: string): Promise<void> {
    const queue = this.#waiting.get(owner) ?? []
    if (queue.length >= WAITING_PER_OWNER_MAX) {
      const message = `${WAITING_PER_OWNER_MAX} requests from this caller are waiting for validation: try again later`
      const details = { bound: 'WAITING_PER_OWNER_MAX', max: WAITING_PER_OWNER_MAX }
      throw new KonorError('KONOR_ENGINE_QUEUE_FULL', message, { details })
    }
    this.#waiting.set(owner, queue)
    return new Promise(resolve => {
      queue.push(resolve)
      this.#startTurns()
    })
  }

  #endTurn(owner: string): void {
    this.#runningOwners.delete(owner)
    // Move the owner to the end of the queue.
    const queue = this.#waiting.get(owner) ?? []
    this.#waiting.delete(owner)
    if (queue.length > 0) this.#waiting.set(owner, queue)
    this.#startTurns()
  }

  #startTurns(): void {
    for (const [owner, queue] of this.#waiting) {
      if (this.#runningOwners.size >= PROCESSES_MAX) return
      if (this.#runningOwners.has(owner)) continue
      this.#runningOwners.add(owner)
      queue.shift()?.()
    }
  }
}
