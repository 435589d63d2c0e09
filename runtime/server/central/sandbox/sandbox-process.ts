import { type ChildProcess, fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Task } from '../../../core/manifest/evaluation.ts'
import { starvedError } from '../../../core/manifest/time-limit.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import {
  MEMORY_MB_MAX,
  type Outcome,
  type SandboxMessage,
  type SandboxRequest,
  TOO_SLOW_SIGNAL,
  tooSlow,
} from './sandbox-limits.ts'

const START_MS_MAX = 60_000
/** A process stops a slow task itself. If it stays silent for this much longer, it is starved and central kills it. */
const GRACE_MS = 30_000
/** Time charged to a request when its task crashes the process. */
const CRASH_COST_MS = 2_000
/** A terminal or a service manager sends these to all processes of central. The task did not cause them. */
const STOP_SIGNALS: ReadonlySet<string | null> = new Set(['SIGINT', 'SIGTERM', 'SIGHUP'])

/**
 * One child process that evaluates tasks. A worker thread is not enough, because V8 aborts the whole process when a
 * thread allocates an array that is too large.
 */
export class SandboxProcess {
  readonly #child: ChildProcess
  readonly #clock: Clock
  readonly #started: Promise<SandboxMessage>
  #listener: ((message: SandboxMessage | undefined) => void) | undefined
  #hasEnded = false
  #taskLimitMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
    this.#child = fork(fileURLToPath(new URL('sandbox-main.js', import.meta.url)), {
      // Central's environment may hold secrets, and crash output must not reach central's log.
      env: {},
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      execArgv: [`--max-old-space-size=${MEMORY_MB_MAX}`],
    })
    this.#child.on('message', message => this.#listener?.(message as SandboxMessage))
    this.#child.on('error', () => this.end())
    this.#child.on('exit', (_, signal) => {
      if (signal === TOO_SLOW_SIGNAL)
        return this.#end({ stopped: tooSlow(this.#taskLimitMs), tookMs: this.#taskLimitMs })
      const isOutOfMemory = signal !== null && !STOP_SIGNALS.has(signal)
      this.#end(
        isOutOfMemory
          ? { stopped: `evaluation exceeded ${MEMORY_MB_MAX} MB of memory`, tookMs: CRASH_COST_MS }
          : undefined,
      )
    })
    this.#started = this.#next(START_MS_MAX)
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** Throws a retryable error if the process fails to start. */
  async ready(): Promise<void> {
    if (!('ready' in (await this.#started))) throw unavailable()
  }

  /** Throws a retryable error if the process is starved, or exits for a reason other than the task. */
  async run({ kind, input }: Task, limitMs: number): Promise<Outcome> {
    if (this.#hasEnded) throw unavailable()
    this.#taskLimitMs = limitMs
    this.#child.send({ task: { kind, input }, limitMs } satisfies SandboxRequest)
    const outcome = await this.#next(limitMs + GRACE_MS)
    if ('starved' in outcome) throw starvedError()
    // An interrupted task may have left the caches of the process inconsistent.
    if ('stopped' in outcome) this.end()
    return outcome as Outcome
  }

  end(): void {
    this.#end(undefined)
  }

  #end(outcome: SandboxMessage | undefined): void {
    this.#hasEnded = true
    this.#child.kill('SIGKILL')
    this.#listener?.(outcome)
  }

  #next(limitMs: number): Promise<SandboxMessage> {
    return new Promise((resolve, reject) => {
      const cancel = this.#clock.startTimer(limitMs, () => this.#end({ starved: true }))
      this.#listener = message => {
        this.#listener = undefined
        cancel()
        if (message === undefined) reject(unavailable())
        else resolve(message)
      }
    })
  }
}

export function unavailable(): KonorError {
  const message = 'the process that evaluates rules and schemas is not available: try again'
  return new KonorError('KONOR_ENGINE_QUEUE_FULL', message)
}
