// Protocol parameters, their presets, and how they scale with the number of members.

/**
 * SWIM parameters, with times in milliseconds. All members of a cluster should use the same preset, so that they agree
 * on timeouts. `PRESETS` has the tested sets.
 */
export interface GossipConfig {
  /** T: the protocol period. One member is probed per period. */
  readonly probeIntervalMs: number
  /** Bounds of the direct probe timeout, which adapts to the measured round-trip time. */
  readonly directTimeoutMinMs: number
  readonly directTimeoutMaxMs: number
  /** The fraction of the period, from its start, after which an unanswered probe fails. */
  readonly probeTail: number
  /** k: the number of members asked to probe indirectly. */
  readonly helpers: number
  /** Minimum suspicion timeout: this × max(1, log10 N) × T. */
  readonly suspicionMinFactor: number
  /** Maximum suspicion timeout, without confirmations: this × the minimum. */
  readonly suspicionMaxFactor: number
  /** K: the additional accusers that reduce a suspicion timeout to its minimum (Lifeguard). */
  readonly confirmations: number
  readonly gossipIntervalMs: number
  /** F: the number of members gossiped to per round. */
  readonly fanout: number
  /** Transmissions per update: this × ceil(log10(N + 1)). */
  readonly retransmitFactor: number
  /** A new update is forwarded once within this time instead of at the next round. 0 waits for the round. */
  readonly earlyForwardMs: number
  /** Interval between digest comparisons for up to 32 members. Beyond that it grows with log2 N. */
  readonly digestIntervalMs: number
  /** Maximum factor by which an unhealthy member slows down (Lifeguard's local health multiplier). */
  readonly healthMax: number
  /** How long dead members still receive gossip about themselves, so that they can refute it if alive. */
  readonly gossipToDeadMs: number
  readonly tombstoneMs: number
  readonly healIntervalMs: number
  /** A member that dies twice within this time is announced as alive only after it has been healthy for as long. */
  readonly flapDampingMs: number
}

export type PresetName = 'lan' | 'safe' | 'fast' | 'wan'

const HOUR_MS = 3_600_000

const lan: GossipConfig = {
  probeIntervalMs: 1_000,
  directTimeoutMinMs: 100,
  directTimeoutMaxMs: 400,
  probeTail: 0.8,
  helpers: 3,
  suspicionMinFactor: 3,
  suspicionMaxFactor: 6,
  confirmations: 2,
  gossipIntervalMs: 200,
  fanout: 3,
  retransmitFactor: 4,
  earlyForwardMs: 20,
  digestIntervalMs: 30_000,
  healthMax: 8,
  gossipToDeadMs: 30_000,
  tombstoneMs: 24 * HOUR_MS,
  healIntervalMs: 30_000,
  flapDampingMs: 60_000,
}

/**
 * - `lan`: machines in one site.
 * - `safe`: memberlist's timeouts, which tolerate pauses a third longer.
 * - `fast`: twice the traffic for half the detection time.
 * - `wan`: separate sites with slow, lossy links.
 */
export const PRESETS: Readonly<Record<PresetName, GossipConfig>> = {
  lan,
  safe: {
    ...lan,
    directTimeoutMinMs: 500,
    directTimeoutMaxMs: 500,
    probeTail: 1,
    suspicionMinFactor: 4,
    earlyForwardMs: 0,
  },
  fast: {
    ...lan,
    probeIntervalMs: 500,
    directTimeoutMinMs: 50,
    directTimeoutMaxMs: 200,
    // Fits a direct timeout and one TCP retransmission (200 ms). The tail grows with longer round trips.
    probeTail: 0.6,
    suspicionMinFactor: 4,
    gossipIntervalMs: 100,
    digestIntervalMs: 15_000,
  },
  wan: {
    ...lan,
    probeIntervalMs: 5_000,
    directTimeoutMinMs: 3_000,
    directTimeoutMaxMs: 3_000,
    probeTail: 1,
    suspicionMinFactor: 6,
    confirmations: 4,
    gossipIntervalMs: 500,
    fanout: 4,
    earlyForwardMs: 50,
    digestIntervalMs: 60_000,
    gossipToDeadMs: 60_000,
  },
}

/** Maximum number of members for which digests use the base interval. */
const DIGEST_SCALE_THRESHOLD = 32

/** Returns the minimum suspicion timeout in ms. It grows with the time that gossip needs to spread. */
export function suspicionMinMs(config: GossipConfig, members: number): number {
  return config.suspicionMinFactor * Math.max(1, Math.log10(Math.max(1, members))) * config.probeIntervalMs
}

/** Returns the number of confirmations that a suspicion waits for, or 0 if too few members exist to provide them. */
export function requiredConfirmations({ confirmations }: GossipConfig, members: number): number {
  return members - 2 < confirmations ? 0 : confirmations
}

/** Returns how often a member transmits one update. */
export function retransmitLimit(config: GossipConfig, members: number): number {
  return config.retransmitFactor * Math.ceil(Math.log10(members + 1))
}

/** Returns the interval between digests in ms. It grows so that the load of a large cluster stays flat. */
export function digestIntervalMs(config: GossipConfig, members: number): number {
  if (members <= DIGEST_SCALE_THRESHOLD) return config.digestIntervalMs
  const doublings = Math.ceil(Math.log2(members) - Math.log2(DIGEST_SCALE_THRESHOLD))
  return config.digestIntervalMs * (doublings + 1)
}

/** The only source of randomness. The runtime passes a real one, and a simulation a seeded one. */
export interface GossipRandom {
  /** Returns a number in [0, 1). */
  fraction(): number
}
