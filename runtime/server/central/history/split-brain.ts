import type { AlertContent } from '../../../../actors/alert/statechart.ts'
import { CLUSTER } from '../../../../actors/domain/addresses.ts'
import { isSameClaim } from '../../../../actors/domain/history.ts'
import type { Condition, Finding } from '../../../monitoring/health/watch-conditions.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { RejectingCentral } from '../../../network/links/protocol.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { claimsOf } from '../../../core/leader/own-history.ts'

/**
 * Agents meet a second central only while they search for their own, so one sighting keeps the alert raised for this
 * long.
 */
export const OTHER_CENTRAL_ALERT_MS = 60 * 60_000
/** A rejected agent retries within seconds. One that has not retried for this long has found its central. */
const FOREIGN_FOLLOWER_ALERT_MS = 5 * 60_000
const OTHER_CENTRALS_KEPT_MAX = 16
const NODES_NAMED_MAX = 5

export interface SplitBrainOptions {
  readonly leader: Pick<Leader, 'view'>
  readonly clock: Clock
  readonly logger: Logger
  /** Called once when more than half of the nodes follow another central, whose history then prevails. */
  onMajorityLost(alert: AlertContent): void
}

/**
 * Detects split brain. Raises the `second-central` alert when agents report another central with this cluster's key.
 */
export class SplitBrainDetector implements Condition {
  readonly kind = 'second-central'
  readonly #options: SplitBrainOptions
  readonly #startedMs: number
  /** Nodes that follow another central, with the time of their last connection. */
  readonly #foreignFollowers = new Map<string, number>()
  readonly #otherCentrals = new Map<string, { readonly finding: Finding; readonly atMs: number }>()
  #hasLostMajority = false

  constructor(options: SplitBrainOptions) {
    this.#options = options
    this.#startedMs = options.clock.monotonicMs()
  }

  followsAnother(node: string): void {
    const { leader, clock, logger, onMajorityLost } = this.#options
    if (this.#foreignFollowers.size === 0)
      logger.error({ node }, 'rejected a node that follows a second central of this cluster')
    this.#foreignFollowers.set(node, clock.monotonicMs())
    const nodes = leader.view.count('node') - leader.view.ended('node').length
    if (this.#hasLostMajority || 2 * this.#foreignFollowers.size <= nodes) return
    this.#hasLostMajority = true
    for (const finding of this.#foreignFollowerFindings()) onMajorityLost({ kind: this.kind, ...finding })
  }

  followsThis(node: string, met: RejectingCentral | undefined): void {
    const { leader, clock, logger } = this.#options
    this.#foreignFollowers.delete(node)
    // Ignore this journal's own terms, such as this central before a takeover or a deposed replica.
    if (met === undefined || claimsOf(leader.view).some(claim => isSameClaim(claim, met.claim))) return
    const { address, isLooking: isRecoveryMode } = met
    if (!this.#otherCentrals.has(address)) {
      if (this.#otherCentrals.size >= OTHER_CENTRALS_KEPT_MAX) return
      logger.error(
        { node, address, isLooking: isRecoveryMode },
        'a node reported a second central of this cluster',
      )
    }
    const what = isRecoveryMode ? 'which is in recovery mode' : 'which has a different history'
    const finding = {
      subject: `central/${address}`,
      summary: `node ${node} found a second central of this cluster at ${address}, ${what}. The node stayed with this central. Stop the other central, or move it to an address that agents do not use`,
      evidence: { node, address, looking: isRecoveryMode, at: isoTime(clock.wallMs()) },
    }
    this.#otherCentrals.set(address, { finding, atMs: clock.monotonicMs() })
  }

  evaluate(): readonly Finding[] | undefined {
    const nowMs = this.#options.clock.monotonicMs()
    for (const [node, atMs] of this.#foreignFollowers)
      if (nowMs - atMs > FOREIGN_FOLLOWER_ALERT_MS) this.#foreignFollowers.delete(node)
    for (const [address, { atMs }] of this.#otherCentrals)
      if (nowMs - atMs > OTHER_CENTRAL_ALERT_MS) this.#otherCentrals.delete(address)
    const findings = [
      ...this.#foreignFollowerFindings(),
      ...[...this.#otherCentrals.values()].map(({ finding }) => finding),
    ]
    // Reports to an earlier leader are unknown here.
    return findings.length === 0 && nowMs - this.#startedMs < FOREIGN_FOLLOWER_ALERT_MS ? undefined : findings
  }

  #foreignFollowerFindings(): readonly Required<Finding>[] {
    const count = this.#foreignFollowers.size
    if (count === 0) return []
    const nodes = [...this.#foreignFollowers.keys()].sort().slice(0, NODES_NAMED_MAX)
    const named = `${nodes.join(', ')}${count > nodes.length ? ` and ${count - nodes.length} more` : ''}`
    const summary = `a second central of this cluster has sent commands to ${named}, so this central rejects those nodes. Stop the central that is a copy. If the nodes followed the copy, start the original once with konor up --take-over`
    return [{ subject: CLUSTER, severity: 'critical', summary, evidence: { nodes, count } }]
  }
}
