import { raisedAlerts } from '../../../monitoring/health/node-outages.ts'
import { ALERTS } from '../../../monitoring/health/alert-kinds.ts'
import type { Condition, Finding } from '../../../monitoring/health/watch-conditions.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { type CentralStatus, FORGOTTEN_AFTER_MS } from './centrals-registry.ts'

const KIND = 'lost-central'
/** After this time, the smaller cluster counts as intended. */
export const LOST_CENTRAL_MS_MAX = 24 * 3_600_000
/** A central also receives its own status. Without any status for this long, it is itself disconnected. */
const DISCONNECTED_AFTER_MS = 10_000
const CENTRALS_MAX = 64

interface LastStatus {
  readonly atMs: number
  readonly isLeaving: boolean
  /** The number of centrals at that time, including lost ones. */
  readonly expected: number
}

/**
 * Finds centrals that became silent without a graceful stop. Every central tracks the others, so a new leader reports
 * its predecessor. A central under a new name replaces a lost one.
 */
export class LostCentrals {
  readonly condition: Condition = {
    kind: KIND,
    evaluate: view => this.findings(raisedAlerts(view, KIND)),
  }
  readonly #clock: Clock
  /** By alert subject, least recently seen first. */
  readonly #seen = new Map<string, LastStatus>()
  #receivedAtMs = -Infinity
  #connectedSinceMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  observe({ name, isLeaving }: Pick<CentralStatus, 'name' | 'isLeaving'>): void {
    const atMs = this.#clock.monotonicMs()
    if (atMs - this.#receivedAtMs > DISCONNECTED_AFTER_MS) this.#connectedSinceMs = atMs
    this.#receivedAtMs = atMs
    const running = this.#running()
    this.#seen.delete(`central/${name}`)
    for (const [subject, last] of this.#seen) {
      const silentMs = atMs - last.atMs
      const isObsolete = !last.isLeaving && running >= last.expected
      const keepMs = isObsolete ? FORGOTTEN_AFTER_MS : LOST_CENTRAL_MS_MAX
      if (silentMs > keepMs || this.#seen.size >= CENTRALS_MAX) this.#seen.delete(subject)
    }
    const expected = 1 + [...this.#seen.values()].filter(last => !last.isLeaving).length
    this.#seen.set(`central/${name}`, { atMs, isLeaving, expected })
  }

  /** @param raised The active alerts. They may name centrals that were lost before this one started. */
  findings(raised: readonly Finding[]): readonly Finding[] | undefined {
    const [nowMs, wallMs] = [this.#clock.monotonicMs(), this.#clock.wallMs()]
    if (nowMs - this.#receivedAtMs > FORGOTTEN_AFTER_MS) return undefined
    const findings = raised.filter(({ subject, evidence = {} }) => {
      const last = this.#seen.get(subject)
      if (last !== undefined) return !last.isLeaving && nowMs - last.atMs > FORGOTTEN_AFTER_MS
      const isRecent = wallMs - Number(evidence['lastSeenMs']) < LOST_CENTRAL_MS_MAX
      return isRecent && this.#running() < Number(evidence['expected'])
    })
    for (const [subject, { atMs, isLeaving, expected }] of this.#seen) {
      if (isLeaving || nowMs - Math.max(atMs, this.#connectedSinceMs) < ALERTS['lost-central'].afterMs)
        continue
      if (findings.some(finding => finding.subject === subject)) continue
      findings.push({
        subject,
        summary: `${subject.replace('/', ' ')} stopped unexpectedly or cannot reach NATS`,
        evidence: { expected, lastSeenMs: Math.round(wallMs - (nowMs - atMs)) },
      })
    }
    return findings
  }

  #running(): number {
    const sinceMs = this.#clock.monotonicMs() - FORGOTTEN_AFTER_MS
    return [...this.#seen.values()].filter(({ atMs, isLeaving }) => atMs >= sinceMs && !isLeaving).length
  }
}
