import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import type { LogStatus } from '../../../journal/jetstream/log-watch.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { ALERTS } from '../../../monitoring/health/alert-kinds.ts'
import type { Condition, Finding } from '../../../monitoring/health/watch-conditions.ts'

/** Finds NATS servers that lack a current replica. Each has its own timer, so a rolling restart raises no alert. */
export class LostReplicas {
  readonly condition: Condition = {
    kind: 'log-replicas',
    evaluate: () => this.findings(),
  }
  readonly #clock: Clock
  #sinceMs: ReadonlyMap<string, number> = new Map()
  #status: LogStatus | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  observe(status: LogStatus): void {
    this.#status = status
    if (status.unavailable === undefined) return
    const nowMs = this.#clock.monotonicMs()
    this.#sinceMs = new Map(status.unavailable.map(name => [name, this.#sinceMs.get(name) ?? nowMs]))
  }

  /** A recent outage is inconclusive, so a central that has just started does not clear an active alert. */
  findings(): readonly Finding[] | undefined {
    if (this.#status?.unavailable === undefined) return undefined
    if (this.#sinceMs.size === 0) return []
    if (this.#clock.monotonicMs() - Math.min(...this.#sinceMs.values()) < ALERTS['log-replicas'].afterMs)
      return undefined
    return [{ subject: CLUSTER, summary: `the journal on NATS has lost a replica: ${this.#status.detail}` }]
  }
}
