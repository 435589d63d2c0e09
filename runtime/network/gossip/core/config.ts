// The parameters of the protocol, their presets, and how they scale with the number of members.

/**
 * How a member behaves. Times in milliseconds. All members of a cluster should run the same preset: what one calls
 * late another must not call dead. `PRESETS` has the sets that are tested.
 */
export interface GossipConfig {
  /** T: one member is probed in each period. */
  readonly probeIntervalMs: number
  /** Bounds of the wait for a direct answer; within them it follows the measured round trip. */
  readonly directTimeoutMinMs: number
  readonly directTimeoutMaxMs: number
  /** When a probe without any answer has failed: fraction of the period, counted from its start. */
  readonly probeTail: number
  /** k: members asked to try in our place. */
  readonly helpers: number
  /** Shortest suspicion: this × max(1, log10 N) × T. */
  readonly suspicionMinFactor: number
  /** Longest suspicion, of an accuser that nobody confirms: this × the shortest. */
  readonly suspicionMaxFactor: number
  /** K: accusers beside the first one that bring a suspicion down to its shortest. */
  readonly confirmations: number
  readonly gossipIntervalMs: number
  /** F: members told in each round. */
  readonly fanout: number
  /** Copies of one update that a member sends: this × ceil(log10(N + 1)). */
  readonly retransmitFactor: number
  /** News is passed on once within this time instead of at the next round; 0 waits for the round. */
  readonly earlyForwardMs: number
  /** Between two comparisons of digests, for up to 32 members; then it grows with log2 N. */
  readonly digestIntervalMs: number
  /** Largest factor by which a member in bad health slows itself down. */
  readonly healthMax: number
  /** How long the dead are told what is said of them, so that the living among them can object. */
  readonly gossipToDeadMs: number
  readonly tombstoneMs: number
  readonly healIntervalMs: number
  /** A member that dies twice within this time is announced alive only after it was well for as long. */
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
 * `lan`: machines of one site. `safe`: as patient as memberlist, a member may stand still a third longer. `fast`: twice
 * the traffic for half the time. `wan`: sites apart, slow and lossy links.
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
    // A direct wait and one repetition by TCP (200 ms) fit; where round trips are longer the tail grows with them.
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

/** Members up to which digests are compared at the base interval. */
const DIGEST_SCALE_THRESHOLD = 32

/** Shortest suspicion among `members`, in ms. It grows as news takes longer to come round. */
export function suspicionMinMs(config: GossipConfig, members: number): number {
  return config.suspicionMinFactor * Math.max(1, Math.log10(Math.max(1, members))) * config.probeIntervalMs
}

/** Accusers beside the first that a suspicion waits for. Where too few are left to confirm, nobody is waited for. */
export function confirmationsAmong({ confirmations }: GossipConfig, members: number): number {
  return members - 2 < confirmations ? 0 : confirmations
}

/** Copies of one update that a member sends among `members` before it falls silent about it. */
export function retransmitLimit(config: GossipConfig, members: number): number {
  return config.retransmitFactor * Math.ceil(Math.log10(members + 1))
}

/** Time between two digests, in ms: the load of a large cluster stays flat. */
export function digestIntervalMs(config: GossipConfig, members: number): number {
  if (members <= DIGEST_SCALE_THRESHOLD) return config.digestIntervalMs
  const doublings = Math.ceil(Math.log2(members) - Math.log2(DIGEST_SCALE_THRESHOLD))
  return config.digestIntervalMs * (doublings + 1)
}

/** The only source of chance: the host gives a real one, a simulation a seeded stream. */
export interface GossipRandom {
  /** A number in [0, 1). */
  fraction(): number
}
