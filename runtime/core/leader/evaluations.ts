import { createHash } from 'node:crypto'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import {
  assumedOutput,
  type Evaluate,
  type EvaluateAsync,
  type Evaluator,
  type Task,
  type TaskKind,
  type TaskOutput,
} from '../manifest/evaluation.ts'
import { BlobsNeeded } from './leader.ts'
import { GivesWay } from './right-of-way.ts'
import { authorizeCommand } from './commands/authorize.ts'
import type { Preparation, Prepare, Prepared } from './preparation.ts'
import { type Sliced, asSliced } from '../kernel/slices.ts'

/** Maximum number of times that a request is prepared again because the state changed during its evaluation. */
const ROUNDS_MAX = 32

/** Thrown instead of a result that depends on assumed outputs. */
class EvaluationNeeded extends Error {}

/**
 * Lets a synchronous computation use an asynchronous evaluator. The computation first runs with assumed outputs, which
 * finds all of its tasks. That result is discarded. The computation runs again after the tasks are evaluated.
 */
export class Evaluations {
  readonly #evaluator: Evaluator
  readonly #outputs = new Map<string, unknown>()
  readonly #missing = new Map<string, Task>()
  #owner: string | undefined
  /** Whether an attempt has passed without a rejection. From then on, every task is evaluated. */
  #isAdmitted = false
  #run: EvaluateAsync | undefined

  /** Without `owner`, the principal of the prepared input is the owner. */
  constructor(evaluator: Evaluator, owner?: string) {
    this.#evaluator = evaluator
    this.#owner = owner
  }

  /** Calls `attempt` until it needs no further evaluation. `attempt` must use `compute` or `prepare`. */
  async settle<Result>(attempt: () => Promise<Result>, mutex?: KeyedMutex): Promise<Result> {
    let release: (() => void) | undefined
    try {
      for (let round = 0; round < ROUNDS_MAX; round++) {
        try {
          return await attempt()
        } catch (thrown) {
          if (!(thrown instanceof EvaluationNeeded)) throw thrown
        }
        const subject = [...this.#missing.values()].find(task => task.subject !== undefined)?.subject
        if (mutex !== undefined && subject !== undefined && release === undefined) {
          const hasToWait = mutex.isTaken(subject)
          release = await mutex.take(subject)
          // The preceding write has probably changed the tasks to evaluate.
          if (hasToWait) continue
        }
        await this.#evaluateMissing()
      }
      throw new KonorError('KONOR_ENGINE_QUEUE_FULL', 'the state kept changing during validation: try again')
    } finally {
      release?.()
    }
  }

  compute<Result>(work: (evaluate: Evaluate) => Result): Result {
    let result: Result
    try {
      result = work(this.#startAttempt())
    } catch (thrown) {
      throw this.#failureOf(thrown)
    }
    if (this.#missing.size === 0) return result
    this.#isAdmitted = true
    throw new EvaluationNeeded()
  }

  /** Nothing is evaluated for an unauthorized caller. The fold denies that input and audits the denial. */
  *prepare<Result extends Prepared>(preparation: Preparation, prepare: Prepare<Result>): Sliced<Result> {
    let made: Result
    try {
      made = yield* asSliced(prepare({ ...preparation, evaluate: this.#startAttempt() }))
    } catch (thrown) {
      throw this.#failureOf(thrown)
    }
    if (this.#missing.size === 0) return made
    const { input } = made
    if (input.route === 'declare' && authorizeCommand(preparation, input)?.code === 'KONOR_ENGINE_DENIED')
      return made
    this.#owner ??= input.by
    this.#isAdmitted = true
    throw new EvaluationNeeded()
  }

  #startAttempt(): Evaluate {
    this.#missing.clear()
    return task => this.#outputOf(task)
  }

  #failureOf(thrown: unknown): unknown {
    if (thrown instanceof BlobsNeeded || thrown instanceof GivesWay) return thrown
    // The input was rejected although every value was assumed valid. Only a wrong assumption about sealing can
    // change that result.
    if (isKonorError(thrown) && !this.#isAdmitted)
      for (const [key, { kind }] of this.#missing) if (kind !== 'notes') this.#missing.delete(key)
    return this.#missing.size === 0 ? thrown : new EvaluationNeeded()
  }

  #outputOf<Kind extends TaskKind>(task: Task<Kind>): TaskOutput<Kind> {
    const key = createHash('sha256').update(task.kind).update(JSON.stringify(task.input)).digest('base64')
    if (this.#outputs.has(key)) return this.#outputs.get(key) as TaskOutput<Kind>
    this.#missing.set(key, task)
    return assumedOutput(task)
  }

  async #evaluateMissing(): Promise<void> {
    const run = (this.#run ??= this.#evaluator.forRequest(this.#owner ?? 'unknown'))
    let hasFailedCheck = false
    for (const [key, task] of this.#missing) {
      const isCheck = task.kind === 'rule' || task.kind === 'schema'
      // Other tasks may use the document that failed its check. Reject the request without running them.
      if (hasFailedCheck && !isCheck) return
      const output = await run(task)
      this.#outputs.set(key, output)
      hasFailedCheck ||= isCheck && Array.isArray(output) && output.length > 0
    }
  }
}

/**
 * Serializes the evaluation of writes to one path. Otherwise each accepted write would invalidate the other
 * evaluations, and one write could starve.
 */
export class KeyedMutex {
  readonly #waiting = new Map<string, (() => void)[]>()

  isTaken(subject: string): boolean {
    return this.#waiting.has(subject)
  }

  /** Resolves with the function that releases the lock. */
  async take(subject: string): Promise<() => void> {
    const queue = this.#waiting.get(subject)
    if (queue === undefined) this.#waiting.set(subject, [])
    else await new Promise<void>(resolve => queue.push(resolve))
    return () => {
      const next = this.#waiting.get(subject)?.shift()
      if (next === undefined) this.#waiting.delete(subject)
      else next()
    }
  }
}
