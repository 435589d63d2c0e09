import type { GossipConfig } from '../../runtime/network/gossip/core/config.ts'

/** Test overrides for `fast`: halved intervals, and prompt digest comparison and partition healing. */
export const QUICK_CONFIG: Partial<GossipConfig> = {
  probeIntervalMs: 250,
  // High enough that a two-second stall on a test machine causes no false death.
  suspicionMinFactor: 10,
  // An unconfirmed suspicion must not delay a test for long.
  suspicionMaxFactor: 2,
  directTimeoutMinMs: 50,
  directTimeoutMaxMs: 100,
  gossipIntervalMs: 50,
  digestIntervalMs: 1_000,
  healIntervalMs: 1_000,
  flapDampingMs: 1_000,
}
