/**
 * The log service's current behaviour, in addition to `JournalConditions`. Faults change it. Fractions range from 0 to
 * 1.
 */
export interface LogConditions {
  /** Mean delay on top of network latency, exponentially distributed. */
  slowMs: number
  /** Mean lag of a follower replica behind the leader. */
  lagMs: number
  /** Fraction of requests that never arrive. */
  requestsLost: number
  /** Fraction of requests that arrive after their sender has timed out. */
  requestsLate: number
  /** Fraction of requests that succeed but lose their response. */
  responsesLost: number
  /** Fraction of publishes that are rejected as conflicting with one in flight. */
  inFlight: number
  /** Fractions of consumer deliveries that are duplicated, skipped, or followed by a stall. */
  duplicated: number
  skipped: number
  stalls: number
  heartbeatsLost: number
  /** Deduplication window for message IDs. */
  dedupeMs: number
}

export const HEALTHY_LOG: Readonly<LogConditions> = {
  slowMs: 0,
  lagMs: 0.5,
  requestsLost: 0,
  requestsLate: 0,
  responsesLost: 0,
  inFlight: 0,
  duplicated: 0,
  skipped: 0,
  stalls: 0,
  heartbeatsLost: 0,
  dedupeMs: 120_000,
}
