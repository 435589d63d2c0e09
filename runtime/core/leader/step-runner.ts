import type { ActorEvent } from '../../../actors/vocabulary/instruction.ts'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Effect } from '../kernel/kernel-state.ts'
import type { Blob } from '../../journal/journal.ts'
import type { StepClass } from '../planner/plan.ts'
import { type Backoff, backoffMs } from '../../lib/ports/backoff.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Faults } from '../../lib/ports/fault-points.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { Leader, Preparation } from './leader.ts'

/** Attempts at one effect before it is given up with its reason. */
export const ATTEMPTS_MAX = 12
/**
 * Results that wait at the leader at one time. A wide change owes an effect for each of its groups: all at once would
 * fill the leader's queue, and every other write would wait behind them or be refused.
 */
export const RESULTS_WAITING_MAX = 64
const BACKOFF: Backoff = { minMs: 50, maxMs: 10_000 }

/** What an executor found or did: the event for the actor that asked, and blobs that the event names. */
export interface StepResult {
  readonly event: ActorEvent
  readonly blobs?: readonly Blob[]
}

/**
 * Runs effects of one kind. `perform` answers with a function of the state at the fold, so that a pure step (a
 * compilation) is made from the very state it is folded on. A step that reaches outside takes its effect key along and
 * implements `observe`: recovery asks it first, and repeats the step only when it says that nothing happened.
 */
export interface StepExecutor {
  readonly class: StepClass
  /** How long it is tried, where that differs from `ATTEMPTS_MAX` and `BACKOFF`. */
  readonly retry?: Backoff & { readonly attemptsMax: number }
  observe?(effect: Effect): Promise<'absent' | 'unknown' | ((preparation: Preparation) => StepResult)>
  perform(effect: Effect): Promise<(preparation: Preparation) => StepResult>
  /** The event that tells the actor that the step failed for good. */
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
 * Works off the outbox: every effect that the state owes the world, until its result is folded. On start it resumes
 * what an earlier leader left, by observing first; between two attempts it backs off.
 */
export function startStepRunner(options: StepRunnerOptions): StepRunner {
  const runner = new OutboxRunner(options)
  runner.resume()
  return runner
}

class OutboxRunner implements StepRunner {
  readonly #options: StepRunnerOptions
  readonly #underWay = new Set<string>()
  readonly #cancels = new Set<() => void>()
  readonly #unsubscribe: () => void
  /** Results that wait for one of the places at the leader, oldest first. */
  readonly #turns = new Set<() => void>()
  #submitted = 0
  #lookedAtSeq = -1
  #stopped = false

  constructor(options: StepRunnerOptions) {
    this.#options = options
    this.#unsubscribe = options.leader.onFolded(() => this.#takeUp(false))
  }

  resume(): void {
    this.#takeUp(true)
  }

  stop(): void {
    this.#stopped = true
    this.#unsubscribe()
    for (const cancel of this.#cancels) cancel()
  }

  #takeUp(recovering: boolean): void {
    const { view, position } = this.#options.leader
    // All records of one append are told after its commit, so one look serves them all.
    if (position.seq === this.#lookedAtSeq) return
    this.#lookedAtSeq = position.seq
    for (const effect of view.effects().values()) {
      if (this.#underWay.has(effect.key)) continue
      this.#underWay.add(effect.key)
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
        return this.#retry(effect, attempt, waitAskedMs(cause))
    }
    this.#underWay.delete(effect.key)
  }

  /** False when the journal does not take that either: what the state owes is not forgotten because a disk is full. */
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

  async #settle(effect: Effect, result: (preparation: Preparation) => StepResult): Promise<void> {
    if (this.#submitted < RESULTS_WAITING_MAX) this.#submitted++
    else await new Promise<void>(resolve => this.#turns.add(resolve))
    try {
      if (!this.#stopped) await this.#submit(effect, result)
    } finally {
      this.#passTurn()
    }
  }

  #passTurn(): void {
    const [next] = this.#turns
    if (next === undefined) this.#submitted--
    else {
      this.#turns.delete(next)
      next()
    }
  }

  async #submit(effect: Effect, result: (preparation: Preparation) => StepResult): Promise<void> {
    await this.#options.leader.submit(preparation => {
      const { event, blobs } = result(preparation)
      const body = { key: effect.key, event: event as unknown as CborValue }
      return { input: { route: 'effect', by: 'system', scopes: ['system'], body }, blobs: blobs ?? [] }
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

/** How long the other side asked to be left alone. */
function waitAskedMs(cause: unknown): number {
  const asked = isKonorError(cause) ? cause.details['retryAfterMs'] : undefined
  return typeof asked === 'number' ? asked : 0
}
