import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { sortKeys } from '../../actors/domain/canonical/encode-canonical.ts'
import type { Entries } from '../../actors/domain/canonical/written-order.ts'

/** Each change copies the overlay, so a larger one is merged into a new base. */
const MERGE_AFTER_KEYS = 256

/** New values by key. Undefined marks a removed key. */
type Edits = ReadonlyMap<string, CborValue | undefined>

/** Immutable values: a base that revisions share, and an overlay of the keys that were edited since. */
export class LayeredValues {
  #base: Entries
  /** Listing the keys of a large object takes longer than copying it. */
  #baseKeys: readonly string[] | undefined
  #overlay: Edits | undefined
  /** A successor refers to this ID, so that it does not retain its predecessors. */
  readonly #id = Symbol('values')
  #origin: { readonly id: symbol; readonly edits: Edits } | undefined

  constructor(base: Entries) {
    this.#base = base
  }

  get(key: string): CborValue | undefined {
    if (this.#overlay?.has(key) === true) return this.#overlay.get(key)
    return Object.hasOwn(this.#base, key) ? this.#base[key] : undefined
  }

  with(edits: Edits): LayeredValues {
    const overlay = new Map(this.#overlay)
    for (const [key, value] of edits) overlay.set(key, value)
    const next = new LayeredValues(this.#base)
    next.#baseKeys = this.#baseKeys
    next.#overlay = overlay
    next.#origin = { id: this.#id, edits }
    if (overlay.size > MERGE_AFTER_KEYS) next.merged()
    return next
  }

  /** Returns the keys that can differ from `previous`. */
  keysToCompare(previous: LayeredValues): Iterable<string> {
    if (previous === this) return []
    if (this.#origin?.id === previous.#id) return this.#origin.edits.keys()
    return new Set([...Object.keys(previous.merged()), ...Object.keys(this.merged())])
  }

  /** Returns a plain object with the key order of a decoded bundle. Only the first call builds it. */
  merged(): Entries {
    const [base, overlay] = [this.#base, this.#overlay]
    if (overlay === undefined) return base
    const keys = this.#keysWith(overlay)
    // Without a prototype, `__proto__` is an ordinary key during the copy.
    const values: Record<string, CborValue | undefined> = Object.create(null)
    for (const key of keys) values[key] = base[key]
    for (const [key, value] of overlay) if (value !== undefined) values[key] = value
    this.#base = Object.freeze(Object.setPrototypeOf(values, Object.prototype) as Entries)
    this.#baseKeys = keys
    this.#overlay = undefined
    return this.#base
  }

  #keysWith(overlay: Edits): readonly string[] {
    const before = this.#baseKeys ?? Object.keys(this.#base)
    const present = [...overlay.keys()].filter(key => overlay.get(key) !== undefined)
    if (present.length === overlay.size && present.every(key => Object.hasOwn(this.#base, key))) return before
    const keys = [...before.filter(key => !overlay.has(key)), ...present]
    sortKeys(keys)
    return keys
  }
}
