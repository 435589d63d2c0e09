import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import { takeoverFreezeText, unreportedNodes } from '../../../core/leader/adopted-groups.ts'
import { systemInput } from '../../../core/leader/input-of.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { freezeOf } from '../../../core/leader/state-queries.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Condition, Finding } from '../../../monitoring/health/watch-conditions.ts'
import { thawReverts } from './fleet-survey.ts'
import { ALERTS } from '../../../monitoring/health/alert-kinds.ts'

export const THAW_CHECK_MS = 1_000
/** Agents reconnect within this time, so an ordinary takeover raises no alert. */
export const TAKEOVER_ALERT_MS = ALERTS['frozen-takeover'].afterMs

export interface AutomaticThawOptions {
  readonly leader: Pick<Leader, 'view' | 'getBlob' | 'position' | 'submit' | 'onFolded'>
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Ends a takeover's freeze once the nodes have reported, and a thaw would change no running value. Raises an alert if
 * that takes long. It decides from the journal's state, so the next leader continues where this one stopped.
 */
export class AutomaticThaw implements Condition {
  readonly kind = 'frozen-takeover'
  readonly #options: AutomaticThawOptions
  readonly #unsubscribe: () => void
  #cancel: (() => void) | undefined
  #isStopped = false

  constructor(options: AutomaticThawOptions) {
    this.#options = options
    this.#unsubscribe = options.leader.onFolded(() => this.#schedule())
    this.#schedule()
  }

  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
    this.#cancel?.()
  }

  evaluate(): readonly Finding[] {
    const { leader, clock } = this.#options
    const lastedMs = clock.wallMs() - (freezeOf(leader.view)?.atMs ?? Infinity)
    const text = lastedMs < TAKEOVER_ALERT_MS ? undefined : takeoverFreezeText(leader.view)
    return text === undefined ? [] : [{ subject: CLUSTER, summary: text }]
  }

  #schedule(): void {
    const { leader, clock, logger } = this.#options
    if (this.#isStopped || freezeOf(leader.view)?.thaws !== 'automatically') return
    this.#cancel ??= clock.startTimer(THAW_CHECK_MS, () => {
      this.#cancel = undefined
      this.#thawIfSafe().catch((err: unknown) => {
        logger.warn({ err }, "cannot end the takeover's freeze; retrying")
        this.#schedule()
      })
    })
  }

  async #thawIfSafe(): Promise<void> {
    const { leader, logger } = this.#options
    if (freezeOf(leader.view)?.thaws !== 'automatically') return
    const { seq } = leader.position
    if (unreportedNodes(leader.view).length > 0 || (await thawReverts(leader)).length > 0) return
    await leader.submit(() => ({ input: systemInput('end-takeover-freeze', { comparedSeq: seq }) }))
    if (freezeOf(leader.view) === null) logger.info({}, 'thawed after the takeover: no running value changes')
  }
}
