/** A binary heap. `first` is the item that comes before all others. */
export class MinHeap<Item> {
  readonly #isBefore: (one: Item, other: Item) => boolean
  #items: Item[] = []

  constructor(isBefore: (one: Item, other: Item) => boolean) {
    this.#isBefore = isBefore
  }

  get size(): number {
    return this.#items.length
  }

  get first(): Item | undefined {
    return this.#items[0]
  }

  push(item: Item): void {
    let at = this.#items.push(item) - 1
    while (at > 0 && this.#swapIfBefore(at, (at - 1) >> 1)) at = (at - 1) >> 1
  }

  /** Removes and returns the first item. */
  pop(): Item | undefined {
    const { first } = this
    const last = this.#items.pop()
    if (last === undefined || this.size === 0) return first
    this.#items[0] = last
    for (let at = 0; ;) {
      const left = this.#items[2 * at + 1]
      const right = this.#items[2 * at + 2]
      const isRight = left !== undefined && right !== undefined && this.#isBefore(right, left)
      const child = 2 * at + (isRight ? 2 : 1)
      if (!this.#swapIfBefore(child, at)) return first
      at = child
    }
  }

  /** Removes every item that `isKept` rejects. */
  retain(isKept: (item: Item) => boolean): void {
    // A sorted array is a heap.
    this.#items = this.#items.filter(isKept).sort((a, b) => (this.#isBefore(a, b) ? -1 : 1))
  }

  #swapIfBefore(lower: number, upper: number): boolean {
    const a = this.#items[lower]
    const b = this.#items[upper]
    if (a === undefined || b === undefined || !this.#isBefore(a, b)) return false
    this.#items[lower] = b
    this.#items[upper] = a
    return true
  }
}
