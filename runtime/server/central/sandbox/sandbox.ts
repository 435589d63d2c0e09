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

/** Evaluates rules and schemas in child processes, which start on demand. */
export class Sandbox implements Evaluator {
  readonly #clock: Clock
  readonly #limits: SandboxLimits
  /** Queued tasks by owner, in round-robin order. */
  readonly #waiting = new Map<string, (() => void)[]>()
  readonly #runningOwners = new Set<string>()
  readonly #busy = new Set<SandboxProcess>()
  readonly #idle: SandboxProcess[] = []
  readonly #takers: { resolve(process: SandboxProcess): void; reject(cause: unknown): void }[] = []
  /** How many of the busy processes are starting. */
  #starting = 0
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
    this.#handOut()
  }

  async #withProcess<Result>(owner: string, use: (process: SandboxProcess) => Promise<Result>) {
    await this.#turnOf(owner)
    let process: SandboxProcess | undefined
    try {
      process = await new Promise<SandboxProcess>((resolve, reject) => {
        this.#takers.push({ resolve, reject })
        this.#handOut()
      })
      return await use(process)
    } finally {
      if (process !== undefined) this.#putBack(process)
      this.#endTurn(owner)
    }
  }

  /** A task takes the first process that becomes free. A start takes far longer than most tasks. */
  #handOut(): void {
    if (this.#isClosed) for (const taker of this.#takers.splice(0)) taker.reject(unavailable())
    while (this.#takers.length > 0 && this.#idle.length > 0) {
      const process = this.#idle.pop()
      if (process === undefined || process.hasEnded) continue
      this.#busy.add(process)
      this.#takers.shift()?.resolve(process)
    }
    while (this.#starting < this.#takers.length && this.#busy.size < PROCESSES_MAX) void this.#start()
  }

  async #start(): Promise<void> {
    let process: SandboxProcess | undefined
    this.#starting++
    try {
      process = new SandboxProcess(this.#clock)
      this.#busy.add(process)
      await process.ready()
    } catch (cause) {
      process?.end()
      this.#takers.shift()?.reject(cause)
    }
    this.#starting--
    if (process !== undefined) this.#putBack(process)
  }

  #putBack(process: SandboxProcess): void {
    this.#busy.delete(process)
    if (!process.hasEnded) this.#idle.push(process)
    this.#handOut()
    this.#cancelIdleTimer?.()
    if (this.#isClosed || this.#idle.length < 2) return
    // The last process stays, so that a kill switch need not wait for a start.
    this.#cancelIdleTimer = this.#clock.startTimer(IDLE_MS_MAX, () => {
      for (const idle of this.#idle.splice(0, this.#idle.length - 1)) idle.end()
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
