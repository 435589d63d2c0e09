import type { LivenessEvidence, GossipEvidence } from '../membership/judge-liveness.ts'
import type { MemberOfNode } from '../membership/link-membership.ts'

/** Collects the evidence about one node for `judgeLiveness`. All times are observed time. */
export class NodeEvidence {
  #welcomedAtMs: number | undefined
  #missingSinceMs: number | undefined
  /** Time of the last message on the most recently lost link. */
  #lastSeenAtMs = -Infinity
  #gracefulLeave: { readonly epoch: number | undefined } | undefined
  #gossip: GossipEvidence | undefined
  #restsUntilMs = -Infinity

  /** Link silence counts only from this time on. */
  get restsUntilMs(): number {
    return this.#restsUntilMs
  }

  /** Excuses link silence until `untilMs`. Returns false, and excuses nothing, unless gossip has the node as alive. */
  rest(untilMs: number): boolean {
    if (this.#gossip?.status !== 'alive') return false
    this.#restsUntilMs = untilMs
    return true
  }

  welcomed(nowMs: number): void {
    this.#restsUntilMs = -Infinity
    this.#welcomedAtMs = nowMs
    this.#missingSinceMs = undefined
    this.#gracefulLeave = undefined
  }

  /** @param lastSeenAtMs Time of the last message on the closed link. */
  lost(nowMs: number, lastSeenAtMs: number): void {
    this.#welcomedAtMs = undefined
    this.#lastSeenAtMs = lastSeenAtMs
    this.missed(nowMs)
  }

  leftGracefully(nowMs: number): void {
    this.lost(nowMs, nowMs)
    this.#gracefulLeave = { epoch: this.#gossip?.epoch }
  }

  /** Marks the node as missing and returns the time since which it has been missing. */
  missed(nowMs: number): number {
    this.#missingSinceMs ??= nowMs
    return this.#missingSinceMs
  }

  /** Marks the link as active. Returns true if the node was missing. */
  markActive(): boolean {
    const isNews = this.#missingSinceMs !== undefined
    this.#missingSinceMs = undefined
    return isNews
  }

  /** Stores gossip's view of the node. Returns true if gossip has just started to suspect it. */
  gossipUpdated(sighting: MemberOfNode | undefined, nowMs: number): boolean {
    const before = this.#gossip
    const isDoubt = sighting !== undefined && sighting.status !== 'alive'
    const wasDoubt = before !== undefined && before.status !== 'alive' && before.epoch === sighting?.epoch
    const doubtedAtMs = wasDoubt ? before.suspectedAtMs : nowMs
    this.#gossip = sighting === undefined ? undefined : { ...sighting, suspectedAtMs: doubtedAtMs }
    if (sighting?.status !== 'alive') this.#restsUntilMs = Math.min(this.#restsUntilMs, nowMs)
    return isDoubt && !wasDoubt
  }

  /**
   * Returns all evidence, including the last message time of the open link.
   * @param isReturning Gossip receives messages from the node again, but reports that only after a stable period. The
   * node does not count as dead.
   */
  snapshot(
    link: { readonly lastSeenAtMs: number; readonly isHeld: boolean } | undefined,
    isReturning: boolean,
  ): LivenessEvidence {
    // Central paused this link, so its silence is not the node's fault.
    const lastSeenAtMs = link?.isHeld === true ? Infinity : (link?.lastSeenAtMs ?? this.#lastSeenAtMs)
    const gossip = this.#gossip
    return {
      link: {
        welcomedAtMs: this.#welcomedAtMs,
        lastSeenAtMs,
        missingSinceMs: this.#missingSinceMs,
        gracefulLeave: this.#gracefulLeave,
      },
      gossip: gossip?.status === 'dead' && isReturning ? { ...gossip, status: 'suspect' } : gossip,
    }
  }
}
