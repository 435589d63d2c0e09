import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { RESTART_KEYS_MAX } from '../../actors/domain/report.ts'
import { isSame, layersOf, type Snapshot } from './snapshot.ts'

/** Tracks the keys whose served value differs from the one that the process uses until it restarts. */
export class RestartKeys {
  /** Undefined stands for a key that the process runs without. */
  readonly #inUse = new Map<string, CborValue | undefined>()
  /** The last accepted snapshot, while the listeners reject its successors. */
  #accepted: Snapshot | undefined
  #keys: readonly string[] = []

  /** The keys as of the last accepted change, sorted. */
  get keys(): readonly string[] {
    return this.#keys
  }

  add(keys: string | Iterable<string>, previous: Snapshot): void {
    const values = layersOf(this.#accepted ?? previous)
    for (const key of typeof keys === 'string' ? [keys] : keys)
      if (!this.#inUse.has(key)) this.#inUse.set(key, values.get(key))
  }

  reject(previous: Snapshot): void {
    this.#accepted ??= previous
  }

  /** Drops each key that has its value in use again. */
  accept(next: Snapshot): void {
    this.#accepted = undefined
    for (const [key, value] of this.#inUse)
      if (isSame(value, layersOf(next).get(key))) this.#inUse.delete(key)
    this.#keys = [...this.#inUse.keys()].sort().slice(0, RESTART_KEYS_MAX)
  }
}
