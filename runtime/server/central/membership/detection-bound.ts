import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { type GossipConfig, suspicionMinMs } from '../../../network/gossip/core/config.ts'

/** Default link failure detection timeouts. See `LivenessOptions`. */
export const HEARTBEAT_MS = 2_000
export const SUSPECT_AFTER_MS = 6_000
export const OFFLINE_AFTER_MS = 10_000

/**
 * Probe periods after which a crashed member remains unprobed with a probability below e^-10, since members choose
 * targets independently. Small clusters need fewer, because every member probes every other in each round.
 */
const PROBE_PERIODS_MAX = 10
/** Between rounds the probe order is shuffled only within quarters, so a probe is late by at most this factor. */
const ROUND_DELAY_FACTOR = 1.25
/** An update reaches all members in one gossip round plus this many per power of ten of members. */
const SPREAD_ROUNDS_PER_TENFOLD = 4

/**
 * Returns the maximum time in milliseconds until all members know of a crash. It is the sum of the wait for a probe,
 * the failed probe, the longest unconfirmed suspicion, and dissemination. Assumes healthy members. A stalled member
 * waits longer.
 */
export function gossipDetectionBoundMs(config: GossipConfig, members: number): number {
  const count = Math.max(2, members)
  const probePeriods = Math.min(PROBE_PERIODS_MAX, ROUND_DELAY_FACTOR * count)
  const spreadRounds = 1 + SPREAD_ROUNDS_PER_TENFOLD * Math.ceil(Math.log10(count + 1))
  return Math.ceil(
    (probePeriods + config.probeTail) * config.probeIntervalMs +
      suspicionMinMs(config, count) * config.suspicionMaxFactor +
      spreadRounds * config.gossipIntervalMs,
  )
}

/**
 * Returns how long a new leader waits before it marks nodes as failed or fires deadlines. In that time, gossip or link
 * silence detects any node that crashed or became unreachable unnoticed.
 */
export function detectionBoundMs(
  view: StateView,
  member: { readonly config: GossipConfig } | undefined,
): number {
  const linkMs = HEARTBEAT_MS + SUSPECT_AFTER_MS + OFFLINE_AFTER_MS
  if (member === undefined) return linkMs
  const nodes = view.count('node') - view.ended('node').length
  return Math.max(linkMs, gossipDetectionBoundMs(member.config, nodes + 1))
}
