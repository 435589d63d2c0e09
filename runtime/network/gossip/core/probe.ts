// Probe state: the open probe, the round-trip time and local health that determine its timeouts, and indirect pings
// for other members.

import type { MemberAddress, MemberId } from './messages.ts'
import type { GossipConfig } from './config.ts'

/** The single open probe, for the target of the current period. */
export interface Probe {
  readonly seq: number
  readonly targetId: MemberId
  readonly targetEpoch: number
  readonly targetIncarnation: number
  readonly address: MemberAddress
  readonly startedAtMs: number
  /** When to try indirect probes and a stream. */
  escalateAtMs: number
  /** When the probe fails and the target is accused. */
  failAtMs: number
  /** The probe never fails before this time. */
  heldUntilMs: number
  phase: 'direct' | 'escalated'
  /** Number of helpers asked, and number of nacks received. */
  helpersAsked: number
  nacks: number
  /** The stream was rejected or reached a different member, so it will not succeed. */
  streamFailed: boolean
}

/** Whether every path has failed, so that waiting longer cannot change the outcome. */
export function isExhausted(probe: Probe): boolean {
  return (
    probe.phase === 'escalated' &&
    probe.streamFailed &&
    probe.helpersAsked > 0 &&
    probe.nacks >= probe.helpersAsked
  )
}

/** Returns the probe's next deadline. */
export function probeDueMs(probe: Probe | undefined): number {
  if (probe === undefined) return Infinity
  if (probe.phase === 'direct') return probe.escalateAtMs
  return Math.max(isExhausted(probe) ? probe.escalateAtMs : probe.failAtMs, probe.heldUntilMs)
}

/** Extends the probe's deadlines after a local pause of `lagMs`, and keeps it from failing before `untilMs`. */
export function delayProbe(probe: Probe, lagMs: number, untilMs: number): void {
  probe.escalateAtMs += lagMs
  probe.failAtMs += lagMs
  probe.heldUntilMs = Math.max(probe.heldUntilMs, untilMs)
}

/** Gains for the smoothed round-trip time and its deviation (RFC 6298, section 2). */
const MEAN_GAIN = 1 / 8
const DEVIATION_GAIN = 1 / 4
/** Deviations above the mean that a response may take. */
const DEVIATIONS = 4

/** Tracks the smoothed round-trip time across all members, and derives the direct probe timeout. */
export class RoundTrip {
  readonly #config: GossipConfig
  #meanMs: number | undefined
  #deviationMs = 0

  constructor(config: GossipConfig) {
    this.#config = config
  }

  sample(roundTripMs: number): void {
    if (this.#meanMs === undefined) {
      this.#meanMs = roundTripMs
      this.#deviationMs = roundTripMs / 2
      return
    }
    this.#deviationMs += DEVIATION_GAIN * (Math.abs(this.#meanMs - roundTripMs) - this.#deviationMs)
    this.#meanMs += MEAN_GAIN * (roundTripMs - this.#meanMs)
  }

  /** Uses the maximum until the first sample, so that a guess cannot cause an accusation. */
  get directTimeoutMs(): number {
    const { directTimeoutMinMs, directTimeoutMaxMs } = this.#config
    if (this.#meanMs === undefined) return directTimeoutMaxMs
    const wantedMs = 4 * this.#meanMs + DEVIATIONS * this.#deviationMs
    return Math.min(directTimeoutMaxMs, Math.max(directTimeoutMinMs, wantedMs))
  }
}

/**
 * Local health awareness (Lifeguard, arXiv 1707.00788). 0 is healthy. Each point lengthens the probe interval by one
 * period, so that an unhealthy member accuses others less.
 */
export class Awareness {
  readonly #scoreMax: number
  #score = 0

  /** @param healthMax the largest factor. The maximum score is one less. */
  constructor(healthMax: number) {
    this.#scoreMax = healthMax - 1
  }

  get score(): number {
    return this.#score
  }

  /** Multiplier for intervals and timeouts, from 1 to `healthMax`. */
  get factor(): number {
    return this.#score + 1
  }

  /** A positive delta worsens the score, and a negative one improves it. */
  adjust(delta: number): void {
    this.#score = Math.min(this.#scoreMax, Math.max(0, this.#score + delta))
  }

  /** Sets the worst score. After a suspend, the whole view is stale. */
  worst(): void {
    this.#score = this.#scoreMax
  }
}

/** Maximum concurrent indirect pings. Further requests are ignored, so their senders miss a nack. */
const HELPER_PINGS_MAX = 256

export interface HelperPing {
  readonly requester: MemberAddress
  readonly requesterSeq: number
  readonly targetId: MemberId
  /** When to send the requester a nack. */
  readonly nackAtMs: number
  /** A late ack is still relayed until this time. */
  readonly expiresAtMs: number
  nacked: boolean
}

/** The indirect pings that this member runs for others, by its own sequence number. */
export class HelperPings {
  readonly #bySeq = new Map<number, HelperPing>()

  /** Returns false if the limit is reached. */
  add(seq: number, ping: HelperPing): boolean {
    if (this.#bySeq.size >= HELPER_PINGS_MAX) return false
    this.#bySeq.set(seq, ping)
    return true
  }

  /** Removes and returns the ping with this sequence number. */
  take(seq: number): HelperPing | undefined {
    const ping = this.#bySeq.get(seq)
    this.#bySeq.delete(seq)
    return ping
  }

  clear(): void {
    this.#bySeq.clear()
  }

  get nextMs(): number {
    let nextMs = Infinity
    for (const { nacked, nackAtMs, expiresAtMs } of this.#bySeq.values())
      nextMs = Math.min(nextMs, nacked ? expiresAtMs : nackAtMs)
    return nextMs
  }

  /** Returns the pings that are due a nack, and drops expired ones. */
  due(nowMs: number): HelperPing[] {
    const owed: HelperPing[] = []
    for (const [seq, ping] of this.#bySeq) {
      if (ping.expiresAtMs <= nowMs) this.#bySeq.delete(seq)
      else if (!ping.nacked && ping.nackAtMs <= nowMs) {
        ping.nacked = true
        owed.push(ping)
      }
    }
    return owed
  }
}
