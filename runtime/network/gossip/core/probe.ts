// What probing keeps: the open probe, the round-trip time and local health that time it, and pings made for others.

import type { MemberAddress, MemberId } from './messages.ts'
import type { GossipConfig } from './config.ts'

/** The one question that a member has open: does the target of this period live? */
export interface Probe {
  readonly seq: number
  readonly targetId: MemberId
  readonly targetEpoch: number
  readonly targetIncarnation: number
  readonly address: MemberAddress
  readonly startedAtMs: number
  /** When helpers and a stream are tried. */
  escalateAtMs: number
  /** When silence becomes an accusation. */
  failAtMs: number
  /** It does not fail before, whatever is known of it. */
  heldUntilMs: number
  phase: 'direct' | 'escalated'
  /** Helpers that were asked, and how many said that they are well but heard nothing. */
  helpersAsked: number
  nacks: number
  /** The stream was refused or answered by someone else: it will not answer any more. */
  streamFailed: boolean
}

/** Whether every way was tried and each one said no, so that waiting longer cannot change the outcome. */
export function isExhausted(probe: Probe): boolean {
  return (
    probe.phase === 'escalated' &&
    probe.streamFailed &&
    probe.helpersAsked > 0 &&
    probe.nacks >= probe.helpersAsked
  )
}

/** When the probe wants to be looked at again. */
export function probeDueMs(probe: Probe | undefined): number {
  if (probe === undefined) return Infinity
  if (probe.phase === 'direct') return probe.escalateAtMs
  return Math.max(isExhausted(probe) ? probe.escalateAtMs : probe.failAtMs, probe.heldUntilMs)
}

/** We stood still for `lagMs`: that time is nobody's silence, and until `untilMs` the probe does not fail. */
export function delayProbe(probe: Probe, lagMs: number, untilMs: number): void {
  probe.escalateAtMs += lagMs
  probe.failAtMs += lagMs
  probe.heldUntilMs = Math.max(probe.heldUntilMs, untilMs)
}

/** Gains of the smoothed round trip and of its deviation (RFC 6298, section 2). */
const MEAN_GAIN = 1 / 8
const DEVIATION_GAIN = 1 / 4
/** Deviations above the mean that an answer may take. */
const DEVIATIONS = 4

/** The smoothed round trip to all members together, and how long to wait for a direct answer. */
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

  /** Before the first answer it is the longest: a guess must not accuse. */
  get directTimeoutMs(): number {
    const { directTimeoutMinMs, directTimeoutMaxMs } = this.#config
    if (this.#meanMs === undefined) return directTimeoutMaxMs
    const wantedMs = 4 * this.#meanMs + DEVIATIONS * this.#deviationMs
    return Math.min(directTimeoutMaxMs, Math.max(directTimeoutMinMs, wantedMs))
  }
}

/**
 * Local health (Lifeguard, arXiv 1707.00788): how much this member distrusts its own view. 0 is well; each point slows
 * its probes down by one more period, so that a member in trouble accuses others less.
 */
export class Awareness {
  readonly #scoreMax: number
  #score = 0

  /** @param healthMax the largest factor, so the score is at most one less. */
  constructor(healthMax: number) {
    this.#scoreMax = healthMax - 1
  }

  get score(): number {
    return this.#score
  }

  /** Factor on intervals and timeouts, 1 to `healthMax`. */
  get factor(): number {
    return this.#score + 1
  }

  /** Worse by a positive delta, better by a negative one. */
  adjust(delta: number): void {
    this.#score = Math.min(this.#scoreMax, Math.max(0, this.#score + delta))
  }

  /** As bad as can be: after a sleep nothing that we believe is fresh. */
  worst(): void {
    this.#score = this.#scoreMax
  }
}

/** Pings on behalf of others that run at once; more requests go unanswered, which costs their senders a nack. */
const HELPER_PINGS_MAX = 256

export interface HelperPing {
  readonly requester: MemberAddress
  readonly requesterSeq: number
  readonly targetId: MemberId
  /** When the requester is told that we are well and heard nothing. */
  readonly nackAtMs: number
  /** A late answer is still worth relaying until then. */
  readonly expiresAtMs: number
  nacked: boolean
}

/** What this member asks others on behalf of third ones, by its own sequence number. */
export class HelperPings {
  readonly #bySeq = new Map<number, HelperPing>()

  /** False when there are too many. */
  add(seq: number, ping: HelperPing): boolean {
    if (this.#bySeq.size >= HELPER_PINGS_MAX) return false
    this.#bySeq.set(seq, ping)
    return true
  }

  /** The ping that this answers, once. */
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

  /** Those whose requesters are owed a nack; forgets what has expired. */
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
