type Fields = Readonly<Record<string, unknown>>

/** Hash consing: maps equal immutable data to one instance, so that a cache can compare it by identity. */
export class Interner {
  /** Primitives, and the instances that `intern` returns. */
  readonly #ids = new Map<unknown, number>()
  readonly #byShape = new Map<string, number>()
  readonly #values: unknown[] = []

  /** Arrays and plain objects are equal if they have equal members in the same order. Other objects are distinct. */
  intern<T>(value: T): T {
    return this.#values[this.idOf(value)] as T
  }

  /** Returns a number that only equal values share. */
  idOf(value: unknown): number {
    const known = this.#ids.get(value)
    if (known !== undefined) return known
    if (Array.isArray(value)) return this.#idOfArray(value)
    const isPlain = typeof value === 'object' && value !== null && value.constructor === Object
    return isPlain ? this.#idOfFields(value as Fields) : this.#add(value)
  }

  #idOfArray(items: readonly unknown[]): number {
    const ids = items.map(item => this.idOf(item))
    const shape = `[${ids.join()}`
    return (
      this.#byShape.get(shape) ??
      this.#add(
        ids.map(id => this.#values[id]),
        shape,
      )
    )
  }

  #idOfFields(fields: Fields): number {
    const ids: number[] = []
    for (const name in fields) ids.push(this.idOf(name), this.idOf(fields[name]))
    const shape = ids.join()
    const known = this.#byShape.get(shape)
    if (known !== undefined) return known
    const copy = { ...fields }
    let place = -1
    for (const name in copy) copy[name] = this.#values[ids[(place += 2)] as number]
    return this.#add(copy, shape)
  }

  #add(value: unknown, shape?: string): number {
    const id = this.#values.push(value) - 1
    this.#ids.set(value, id)
    if (shape !== undefined) this.#byShape.set(shape, id)
    return id
  }
}
