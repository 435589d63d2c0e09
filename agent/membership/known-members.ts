import { SEEDS_MAX } from '../../runtime/network/gossip/core/join.ts'
import { readGossipAddress } from '../../runtime/network/gossip/udp/gossip-address.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'

/** Maximum number of member addresses that an agent stores in order to rejoin without central. */
export const MEMBERS_KEPT_MAX = 32
/** The number of central's seeds that every join attempt uses. Central lists itself first. */
const INVITED_FIRST = SEEDS_MAX / 2

/**
 * Selects the addresses to store: stored ones that are still alive, then other live ones in random order, then offline
 * ones, which may return. Each agent draws its own sample.
 */
export function membersToKeep(
  former: readonly string[],
  live: readonly string[],
  random: Random,
): readonly string[] {
  const alive = new Set(live)
  const stayed = former.filter(address => alive.has(address))
  return [...new Set([...stayed, ...shuffled(live, random), ...former])].slice(0, MEMBERS_KEPT_MAX)
}

/** Selects the seeds for a join attempt: central's first seeds, and a fresh random sample of other known members. */
export function selectSeeds(
  invited: readonly string[],
  known: readonly string[],
  random: Random,
): readonly string[] {
  const first = invited.slice(0, INVITED_FIRST)
  const seeds = [...first, ...shuffled([...invited.slice(INVITED_FIRST), ...known], random)]
  return [...new Set(seeds)].filter(isReachable).slice(0, SEEDS_MAX)
}

function isReachable(address: string): boolean {
  return (readGossipAddress(address)?.port ?? 0) > 0
}

/** Fisher-Yates (Knuth, TAOCP vol. 2, 3.4.2, algorithm P). */
function shuffled(addresses: readonly string[], random: Random): string[] {
  const drawn = [...addresses]
  for (let last = drawn.length - 1; last > 0; last--) {
    const at = Math.floor(random.fraction() * (last + 1))
    ;[drawn[at], drawn[last]] = [drawn[last] ?? '', drawn[at] ?? '']
  }
  return drawn
}
