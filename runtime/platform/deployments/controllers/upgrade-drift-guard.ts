import type { StackContext } from '../../../../actors/stack/context.ts'
import { driftCheckIntervalMs, orderForDriftCheck } from '../drift-schedule.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { checkDriftFirst, type DriftChecker } from './check-drift-first.ts'

/** How long a clean drift check stays valid for an operation. */
const FRESH_MS = 60_000

export interface UpgradeDriftGuardOptions extends DriftChecker {
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Runs a drift check before an upgrade changes a deployment, because the new plan would also revert manual changes. If
 * it finds drift, that is recorded instead of the operation. A new leader checks again.
 */
export class UpgradeDriftGuard {
  readonly #options: UpgradeDriftGuardOptions
  readonly #onEnded: (offer: string) => void
  readonly #checking = new Set<string>()
  /** Maps each path to the time of its clean drift check, oldest first. */
  readonly #clearAtMs = new Map<string, number>()

  constructor(options: UpgradeDriftGuardOptions, onEnded: (offer: string) => void) {
    this.#options = options
    this.#onEnded = onEnded
  }

  /**
   * Returns true if the operation may start now. Otherwise a drift check is running, and `onEnded` is called when it
   * finishes.
   */
  allows(stack: StackContext): boolean {
    const { leader, clock } = this.#options
    const { path, declared } = stack
    for (const [one, atMs] of this.#clearAtMs)
      if (clock.monotonicMs() - atMs > FRESH_MS) this.#clearAtMs.delete(one)
    const isExempt = driftCheckIntervalMs(leader.view, declared.spec.uses) === undefined
    if (isExempt || stack.trouble !== null || orderForDriftCheck(stack) === null) return true
    if (this.#clearAtMs.delete(path)) return true
    if (!this.#checking.has(path)) void this.#check(stack)
    return false
  }

  async #check(stack: StackContext): Promise<void> {
    const { clock, logger } = this.#options
    const { path } = stack
    this.#checking.add(path)
    try {
      if (await checkDriftFirst(this.#options, stack)) this.#clearAtMs.set(path, clock.monotonicMs())
    } catch (err) {
      logger.warn({ err, path }, 'drift check before an upgrade failed; will retry')
    } finally {
      this.#checking.delete(path)
      this.#onEnded(stack.declared.spec.uses)
    }
  }
}
