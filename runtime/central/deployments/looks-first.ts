import { type StackContext, totalOf } from '../../../actors/stack/context.ts'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Leader } from '../../engine/leader.ts'
import { lookEveryMs, orderToLookAt } from '../../engine/looks.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Logger } from '../../ports/logger.ts'
import { type LookResult, recordLook } from './record-look.ts'

/** How long a look that found nothing is good for an order. */
const FRESH_MS = 60_000

export interface LooksFirstOptions {
  readonly leader: Leader
  readonly clock: Clock
  readonly logger: Logger
  look(stack: StackContext): Promise<LookResult>
}

/**
 * A plan for another version would also undo what was changed by hand. So a deployment is looked at before an upgrade
 * orders it, and drift is recorded in place of that order. A new leader looks again.
 */
export class LooksFirst {
  readonly #options: LooksFirstOptions
  readonly #onEnded: (offer: string) => void
  readonly #asked = new Set<string>()
  /** Path → when its look found nothing, the oldest first. */
  readonly #clearAtMs = new Map<string, number>()

  constructor(options: LooksFirstOptions, onEnded: (offer: string) => void) {
    this.#options = options
    this.#onEnded = onEnded
  }

  /** Whether it may be ordered now. If not, a look is under way, and `onEnded` is called after it. */
  allows(stack: StackContext): boolean {
    const { leader, clock } = this.#options
    const { path, declared } = stack
    for (const [one, atMs] of this.#clearAtMs)
      if (clock.monotonicMs() - atMs > FRESH_MS) this.#clearAtMs.delete(one)
    const isExempt = lookEveryMs(leader.view, declared.spec.uses) === undefined
    if (isExempt || stack.trouble !== null || orderToLookAt(stack) === null) return true
    if (this.#clearAtMs.delete(path)) return true
    if (!this.#asked.has(path)) void this.#lookAt(stack)
    return false
  }

  /** Without an answer it is asked again. A look that fails holds nothing up: the new version may mend that. */
  async #lookAt(stack: StackContext): Promise<void> {
    const { leader, clock, logger, look } = this.#options
    const { path } = stack
    this.#asked.add(path)
    try {
      const result = await look(stack)
      if (typeof result === 'string') return
      if (result.is === 'planned' && totalOf(result.counts) > 0) await recordLook(leader, stack, result)
      else this.#clearAtMs.set(path, clock.monotonicMs())
    } catch (err) {
      if (isKonorError(err) && !err.spec.retryable) this.#clearAtMs.set(path, clock.monotonicMs())
      else logger.warn({ err, path }, 'a deployment is looked at later, before its upgrade')
    } finally {
      this.#asked.delete(path)
      this.#onEnded(stack.declared.spec.uses)
    }
  }
}
