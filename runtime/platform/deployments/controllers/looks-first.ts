import type { StackContext } from '../../../../actors/stack/context.ts'
import { lookEveryMs, orderToLookAt } from '../looks.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { checkDriftFirst, type DriftChecker } from './check-first.ts'

/** How long a look that found nothing is good for an order. */
const FRESH_MS = 60_000

export interface LooksFirstOptions extends DriftChecker {
  readonly clock: Clock
  readonly logger: Logger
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

  async #lookAt(stack: StackContext): Promise<void> {
    const { clock, logger } = this.#options
    const { path } = stack
    this.#asked.add(path)
    try {
      if (await checkDriftFirst(this.#options, stack)) this.#clearAtMs.set(path, clock.monotonicMs())
    } catch (err) {
      logger.warn({ err, path }, 'drift check before an upgrade failed; will retry')
    } finally {
      this.#asked.delete(path)
      this.#onEnded(stack.declared.spec.uses)
    }
  }
}
