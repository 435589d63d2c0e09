import type { GossipRandom } from './config.ts'

/** Newcomers up to this share of a pass are inserted into it. More start a new pass. */
const NEW_MEMBER_SHARE_MAX = 0.25
/** Number of parts of a pass. The order is reshuffled only within each part. */
const PARTS = 4

/**
 * Iterates over all slots in a per-member random order, and reshuffles only within each quarter of a pass. A member
 * therefore waits at most 1.25 passes for the same prober, instead of nearly two with a full shuffle, which shortens
 * the detection tail. Probers also avoid the lockstep of a list that is never shuffled.
 *
 * A slot that appears during a pass gets a random position in the remainder. If many appear, as at cluster startup,
 * the pass restarts. Otherwise all members would probe them in arrival order at the same time, and neglect the
 * earliest members.
 */
export class ProbeOrder {
  readonly #random: GossipRandom
  #round: Feistel | undefined
  #part: Feistel | undefined
  #size = 0
  #partSize = 1
  #position = 0
  #pass = 0
  #inserted: { readonly slot: number; readonly position: number }[] = []

  constructor(random: GossipRandom) {
    this.#random = random
  }

  /** Adds a newly assigned slot to the current pass. */
  insert(slot: number): void {
    if (slot < this.#size) return
    const left = Math.max(1, this.#size - this.#position)
    this.#inserted.push({ slot, position: this.#position + Math.floor(this.#random.fraction() * left) })
  }

  /** Returns the next slot. `slots` is the size of a new pass, if one starts. */
  next(slots: number): number {
    if (this.#inserted.length > Math.max(1, this.#size * NEW_MEMBER_SHARE_MAX)) this.#begin(slots)
    if (this.#inserted.length > 0) {
      const at = this.#inserted.findIndex(({ position }) => position <= this.#position)
      const late = this.#inserted[at]
      if (late !== undefined) {
        this.#inserted.splice(at, 1)
        return late.slot
      }
    }
    if (this.#position >= this.#size) this.#begin(slots)
    return this.#slotAt(this.#position++)
  }

  #begin(slots: number): void {
    this.#position = 0
    this.#pass++
    this.#inserted = []
    if (slots === this.#size) return
    this.#size = slots
    this.#partSize = Math.max(1, Math.ceil(slots / PARTS))
    this.#round = new Feistel(this.#random, slots)
    this.#part = new Feistel(this.#random, this.#partSize)
  }

  #slotAt(position: number): number {
    const offset = position % this.#partSize
    const start = position - offset
    // The last part may be shorter, and is not reshuffled.
    const isWhole = start + this.#partSize <= this.#size
    const shuffled = isWhole ? (this.#part?.permute(offset, this.#pass) ?? offset) : offset
    return this.#round?.permute(start + shuffled) ?? position
  }
}

/** Four Feistel rounds make a permutation pseudorandom (Luby and Rackoff, 1988). */
const ROUNDS = 4

/**
 * A random permutation of [0, size) that is computed instead of stored: a Feistel network with cycle walking (Black
 * and Rogaway, "Ciphers with Arbitrary Finite Domains", 2002). It is not cryptographically secure.
 */
export class Feistel {
  readonly #keys: readonly number[]
  readonly #size: number
  readonly #halfBits: number

  constructor(random: GossipRandom, size: number) {
    this.#size = size
    this.#halfBits = Math.max(1, Math.ceil(Math.log2(Math.max(2, size)) / 2))
    this.#keys = Array.from({ length: ROUNDS }, () => Math.floor(random.fraction() * 2 ** 32))
  }

  /**
   * Maps `position`. Encrypts until the result is in the domain, which takes at most four iterations on average.
   * @param tweak selects another permutation with the same keys.
   */
  permute(position: number, tweak = 0): number {
    let value = position
    do value = this.#encrypt(value, tweak)
    while (value >= this.#size)
    return value
  }

  #encrypt(value: number, tweak: number): number {
    const mask = 2 ** this.#halfBits - 1
    let left = value >>> this.#halfBits
    let right = value & mask
    for (const key of this.#keys)
      [left, right] = [right, left ^ (mix((right + tweak * 0x10001) ^ key) & mask)]
    return (left << this.#halfBits) | right
  }
}

function mix(word: number): number {
  let mixed = Math.imul(word ^ (word >>> 16), 0x7feb352d)
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0x846ca68b)
  return mixed ^ (mixed >>> 16)
}
