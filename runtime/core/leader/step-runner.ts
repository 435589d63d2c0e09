import type { ActorEvent } from '../../../actors/domain/instruction.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { Semaphore } from '../../lib/io/semaphore.ts'
import type { Effect } from '../kernel/kernel-state.ts'
import type { Blob } from '../../journal/journal.ts'
import type { StepClass } from '../planner/plan.ts'
import { type Backoff, backoffMs } from '../../lib/io/backoff.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Faults } from '../../lib/ports/fault-points.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import { systemInput } from './input-of.ts'
import type { Leader } from './leader.ts'
import type { Preparation } from './preparation.ts'

/** Maximum number of attempts before an effect fails permanently. */
export const ATTEMPTS_MAX = 12
/**
 * Maximum number of results queued at the leader at once. A wide change has one effect per group. Submitting all of
 * them would fill the leader's queue and delay or reject other writes.
 */
export const RESULTS_WAITING_MAX = 64
const BACKOFF: Backoff = { minMs: 50, maxMs: 10_000 }

/** An executor's result: the event for the requesting actor, and the blobs that the event references. */
export interface StepResult {
  readonly event: ActorEvent
  readonly blobs?: readonly Blob[]
}

/**
 * Runs effects of one kind. `perform` returns a function of the state at fold time, so a pure step such as compilation
 * sees exactly the state that it is folded on. A step with external side effects uses its effect key as an idempotency
 * key and implements `observe`. Recovery calls `observe` first, and repeats the step only if the effect did not
 * happen.
 */
export interface StepExecutor {
  readonly class: StepClass
  /** Overrides `ATTEMPTS_MAX` and `BACKOFF`. */
  readonly retry?: Backoff & { readonly attemptsMax: number }
  observe?(effect: Effect): Promise<'absent' | 'unknown' | ((preparation: Preparation) => StepResult)>
  perform(effect: Effect): Promise<(preparation: Preparation) => StepResult>
  /** Returns the event that reports a permanent failure to the actor. */
  failed(effect: Effect, cause: unknown): ActorEvent
}

export interface StepRunnerOptions {
  readonly leader: Leader
  readonly executors: Readonly<Record<string, StepExecutor>>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
}

export interface StepRunner {
  stop(): void
}

/**
 * Runs every effect in the outbox until its result is folded, with backoff between attempts. On start, it resumes an
 * earlier leader's effects and observes them before it repeats them.
 */
export function startStepRunner(options: StepRunnerOptions): StepRunner {
  return new OutboxRunner(options)
}

class OutboxRunner implements StepRunner {
  readonly #options: StepRunnerOptions
  readonly #inFlight = new Set<string>()
  readonly #cancels = new Set<() => void>()
  readonly #unsubscribe: () => void
  /** Results wait here for a submission slot, oldest first. */
  readonly #slots = new Semaphore(RESULTS_WAITING_MAX)
  #scannedSeq = -1
  #stopped = false

  constructor(options: StepRunnerOptions) {
    this.#options = options
    this.#unsubscribe = options.leader.onFolded(() => this.#scanOutbox(false))
    this.#scanOutbox(true)
  }

  stop(): void {
    this.#stopped = true
    this.#unsubscribe()
    for (const cancel of this.#cancels) cancel()
  }

  #scanOutbox(recovering: boolean): void {
    const { view, position } = this.#options.leader
    // All records of an append are published after its commit, so one scan covers them all.
    if (position.seq === this.#scannedSeq) return
    this.#scannedSeq = position.seq
    for (const effect of view.effects().values()) {
      if (this.#inFlight.has(effect.key)) continue
      this.#inFlight.add(effect.key)
      void this.#run(effect, 1, recovering).catch((cause: unknown) => {
        this.#options.logger.error({ err: cause, effect: effect.key }, 'cannot complete an effect')
      })
    }
  }

  async #run(effect: Effect, attempt: number, recovering: boolean): Promise<void> {
    if (this.#stopped) return
    try {
      await this.#settle(effect, await this.#attempt(effect, recovering || attempt > 1))
    } catch (cause) {
      if (this.#stopped || isKonorError(cause, 'KONOR_ENGINE_NO_LEADER')) return
      const attemptsMax = this.#executorOf(effect).retry?.attemptsMax ?? ATTEMPTS_MAX
      const final = attempt >= attemptsMax || (isKonorError(cause) && !cause.spec.retryable)
      if (!final || !(await this.#giveUp(effect, cause)))
        return this.#retry(effect, attempt, retryAfterMsOf(cause))
    }
    this.#inFlight.delete(effect.key)
  }

  /** Returns false if the journal rejects the failure too. A full disk must not lose an effect. */
  async #giveUp(effect: Effect, cause: unknown): Promise<boolean> {
    try {
      await this.#settle(effect, () => ({ event: this.#executorOf(effect).failed(effect, cause) }))
      return true
    } catch (refusal) {
      if (isKonorError(refusal, 'KONOR_ENGINE_NO_LEADER')) return true
      this.#options.logger.warn({ err: refusal, effect: effect.key }, 'cannot record the result of an effect')
      return false
    }
  }

  async #attempt(effect: Effect, observeFirst: boolean) {
    const executor = this.#executorOf(effect)
    if (observeFirst && executor.observe !== undefined) {
      const observed = await executor.observe(effect)
      if (typeof observed === 'function') return observed
      if (observed === 'unknown') throw new Error('cannot determine whether the effect happened')
    }
    this.#options.faults.hit('engine.before-effect')
    const result = await executor.perform(effect)
    this.#options.faults.hit('engine.after-effect')
    return result
  }

  #settle(effect: Effect, result: (preparation: Preparation) => StepResult): Promise<void> {
    return this.#slots.run(() => this.#submit(effect, result))
  }

  async #submit(effect: Effect, result: (preparation: Preparation) => StepResult): Promise<void> {
    if (this.#stopped) return
    await this.#options.leader.submit(preparation => {
      const { event, blobs } = result(preparation)
      return { input: systemInput('effect', { key: effect.key, event }), blobs: blobs ?? [] }
    })
  }

  #retry(effect: Effect, attempt: number, leastMs: number): void {
    if (this.#stopped) return
    const { clock, random } = this.#options
    const backoff = this.#executorOf(effect).retry ?? BACKOFF
    const delayMs = Math.max(leastMs, backoffMs(backoff, attempt, random.fraction()))
    const cancel = clock.startTimer(delayMs, () => {
      this.#cancels.delete(cancel)
      void this.#run(effect, attempt + 1, false)
    })
    this.#cancels.add(cancel)
  }

  #executorOf(effect: Effect): StepExecutor {
    const executor = this.#options.executors[effect.kind]
    if (executor === undefined) throw new TypeError(`no executor runs effects of kind ${effect.kind}`)
    return executor
  }
}

/** Returns the retry delay that the remote side requested. */
function retryAfterMsOf(cause: unknown): number {
  const asked = isKonorError(cause) ? cause.details['retryAfterMs'] : undefined
  return typeof asked === 'number' ? asked : 0
}
