import { updateSizeBytes } from './message-size.ts'
import { type MemberId, RECORD_STATE_RANKS, type Update } from './messages.ts'

interface Entry {
  readonly update: Update
  readonly sizeBytes: number
  transmissions: number
}

type Tier = Map<MemberId, Entry>

/** Packing stops searching for smaller updates after this many did not fit. */
const OVERSIZED_SKIPS_MAX = 8
/** Priority classes for equal transmission counts: dead and left, then suspect, then alive. */
const CLASSES = 3
const ALIVE_CLASS = CLASSES - 1

/**
 * The SWIM dissemination queue. It has one slot per subject, and a newer update replaces the older one, so the queue
 * never outgrows the membership. The order is fewest transmissions, then most severe state, then oldest.
 */
export class BroadcastQueue {
  readonly #entries = new Map<MemberId, Entry>()
  /** Indexed by transmission count, then class. Empty tiers are undefined. */
  readonly #tiers: (Tier | undefined)[] = []
  /** An empty tier for reuse, because a single update often moves from tier to tier. */
  #spare: Tier | undefined
  #unsent = 0
  #aliveCount = 0

  put(update: Update): void {
    this.drop(update.id)
    const entry = { update, sizeBytes: updateSizeBytes(update), transmissions: 0 }
    this.#entries.set(update.id, entry)
    this.#enter(entry)
    this.#unsent++
  }

  drop(id: MemberId): void {
    const entry = this.#entries.get(id)
    if (entry === undefined) return
    this.#entries.delete(id)
    this.#leave(entry)
    if (entry.transmissions === 0) this.#unsent--
  }

  has(id: MemberId): boolean {
    return this.#entries.has(id)
  }

  isUnsent(id: MemberId): boolean {
    return this.#entries.get(id)?.transmissions === 0
  }

  get size(): number {
    return this.#entries.size
  }

  /** Number of queued `alive` updates. */
  get aliveCount(): number {
    return this.#aliveCount
  }

  /** Whether a queued update has never been sent. */
  get hasUnsent(): boolean {
    return this.#unsent > 0
  }

  /**
   * Returns the updates that fit in `roomBytes` and counts one transmission for each. An update that reaches `limit`
   * transmissions leaves the queue.
   * @param unsentOnly leaves previously sent updates for the next round.
   * @param aliveOnly leaves all other states for a later round.
   * @param except a subject that the message already carries.
   */
  take(
    roomBytes: number,
    limit: number,
    { unsentOnly = false, aliveOnly = false, except = '' } = {},
  ): Update[] {
    const taken: Entry[] = []
    let leftBytes = roomBytes
    let oversizedSkips = 0
    const tiers = unsentOnly ? Math.min(CLASSES, this.#tiers.length) : this.#tiers.length
    for (let at = 0; at < tiers; at++) {
      const tier = this.#tiers[at]
      if (tier === undefined || (aliveOnly && at % CLASSES !== ALIVE_CLASS)) continue
      for (const entry of tier.values()) {
        if (entry.update.id === except) continue
        if (entry.sizeBytes <= leftBytes) {
          taken.push(entry)
          leftBytes -= entry.sizeBytes
        } else if (++oversizedSkips >= OVERSIZED_SKIPS_MAX) return this.#sent(taken, limit)
      }
    }
    return this.#sent(taken, limit)
  }

  /** Counts one more transmission for those of `updates` that are still queued, and returns them. */
  takeAgain(updates: readonly Update[], limit: number): Update[] {
    const again = updates.flatMap(update => {
      const entry = this.#entries.get(update.id)
      return entry?.update === update ? [entry] : []
    })
    return this.#sent(again, limit)
  }

  #sent(entries: readonly Entry[], limit: number): Update[] {
    for (const entry of entries) {
      const { id } = entry.update
      this.#leave(entry)
      if (entry.transmissions++ === 0) this.#unsent--
      if (entry.transmissions >= limit) this.#entries.delete(id)
      else this.#enter(entry)
    }
    return entries.map(entry => entry.update)
  }

  #enter(entry: Entry): void {
    if (entry.update.state === 'alive') this.#aliveCount++
    const at = tierOf(entry)
    let tier = this.#tiers[at]
    if (tier === undefined) {
      tier = this.#spare ?? new Map()
      this.#spare = undefined
      while (this.#tiers.length < at) this.#tiers.push(undefined)
      this.#tiers[at] = tier
    }
    tier.set(entry.update.id, entry)
  }

  #leave(entry: Entry): void {
    if (entry.update.state === 'alive') this.#aliveCount--
    const at = tierOf(entry)
    const tier = this.#tiers[at]
    tier?.delete(entry.update.id)
    if (tier?.size !== 0) return
    this.#tiers[at] = undefined
    this.#spare = tier
  }
}

function tierOf({ transmissions, update }: Entry): number {
  return CLASSES * transmissions + Math.max(0, 2 - RECORD_STATE_RANKS[update.state])
}
