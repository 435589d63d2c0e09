import { SEEDS_MAX } from '../../runtime/network/gossip/core/join.ts'
import { isLive } from '../../runtime/network/gossip/core/member-record.ts'
import { readGossipAddress } from '../../runtime/network/gossip/udp/gossip-address.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { GossipHost } from './gossip-host.ts'

/** Maximum number of member addresses that an agent stores in order to rejoin without central. */
export const MEMBERS_KEPT_MAX = 32
/** The number of central's seeds that every join attempt uses. Central lists itself first. */
const INVITED_FIRST = SEEDS_MAX / 2
/** Debounce delay before membership changes are persisted. */
export const MEMBERS_SETTLE_MS = 2_000
/** Minimum interval between writes of member addresses, however much the cluster churns. */
export const MEMBERS_WRITE_MS = 60_000

interface KnownMembersOptions {
  readonly clock: Clock
  readonly random: Random
  readonly host: () => GossipHost | undefined
  /** Called when the addresses have changed and must be persisted. */
  readonly onChange: () => void
}

/** Tracks the member addresses that the agent stores, and limits how often they change. */
export class KnownMembers {
  addresses: readonly string[] = []
  readonly #options: KnownMembersOptions
  #cancelRefresh: CancelTimer | undefined
  #refreshedAtMs = -Infinity
  #isStopped = false

  constructor(options: KnownMembersOptions) {
    this.#options = options
  }

  refreshSoon(): void {
    if (this.#cancelRefresh !== undefined || this.#isStopped) return
    const { clock } = this.#options
    const nextMs = this.#refreshedAtMs + MEMBERS_WRITE_MS - clock.monotonicMs()
    this.#cancelRefresh = clock.startTimer(Math.max(MEMBERS_SETTLE_MS, nextMs), () => {
      this.#cancelRefresh = undefined
      this.refresh()
    })
  }

  refresh(): void {
    const { clock, random, host, onChange } = this.#options
    const member = host()?.member
    if (member === undefined) return
    this.#refreshedAtMs = clock.monotonicMs()
    const liveMembers = [...member.records()].filter(one => isLive(one) && one.id !== member.self.id)
    const live = liveMembers.map(({ address }) => address)
    const addresses = membersToKeep(this.addresses, live, random)
    // Order is irrelevant, and the random sample matters only while the list has room.
    if (addresses.toSorted().join() === this.addresses.toSorted().join()) return
    this.addresses = addresses
    onChange()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelRefresh?.()
  }
}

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
