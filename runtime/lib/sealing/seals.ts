import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Entries } from '../../../actors/domain/canonical/written-order.ts'
import type { KeyRing, RingSecret } from './key-ring.ts'
import { isSealed, parseSealed, type SealedValue } from './sealed-value.ts'
import { openValue, sealValue, type ValueKey, valueKeyOf } from './value-key.ts'

/** Maximum number of paths with cached value keys. Deriving a key costs more than sealing a value. */
const PATHS_MAX = 4_096

interface Opened {
  readonly path: string
  readonly entry: string
  readonly value: CborValue
}

interface PathKey extends ValueKey {
  /** The ring secret that the key is derived from. */
  readonly from: RingSecret
}

/** Encrypts values for central with the newest key of its ring, and decrypts them with any key. */
export class Seals {
  readonly ring: KeyRing
  #known: readonly RingSecret[] = []
  readonly #keys = new Map<string, readonly PathKey[]>()
  /** Caches plaintext by object identity. Reading entries again returns the same objects. */
  #opened = new WeakMap<SealedValue, Opened>()

  constructor(ring: KeyRing) {
    this.ring = ring
  }

  /** Returns the value keys of a ConfigSet, newest last. */
  keysOf(path: string): readonly PathKey[] {
    const secrets = this.ring.secrets()
    if (secrets !== this.#known) {
      this.#keys.clear()
      // Drop cached plaintext, because its key may have been removed.
      this.#opened = new WeakMap()
      this.#known = secrets
    }
    const known = this.#keys.get(path)
    if (known !== undefined) return known
    if (this.#keys.size >= PATHS_MAX) this.#keys.clear()
    const keys = secrets.map(from => ({ ...valueKeyOf(from.secret, path), from }))
    this.#keys.set(path, keys)
    return keys
  }

  /** Encrypts a value with the newest key of the ring, or with `secret`. */
  seal(path: string, entry: string, value: CborValue, secret?: RingSecret): SealedValue {
    const key = this.keysOf(path).findLast(({ from }) => secret === undefined || from.id === secret.id)
    if (key === undefined) throw new TypeError('the key ring lacks the key to seal with')
    const sealed = sealValue(key, entry, value)
    this.#opened.set(sealed, { path, entry, value })
    return sealed
  }

  /** Decrypts a sealed value. Throws `KONOR_SEAL_KEY_UNKNOWN`, with no part of the value in the error. */
  open(path: string, entry: string, sealed: SealedValue): CborValue {
    const key = this.#keyFor(path, sealed)
    const known = this.#opened.get(sealed)
    if (known?.path === path && known.entry === entry) return known.value
    const value = key && openValue(key, entry, sealed)
    if (value === undefined) throw cannotOpen(path, entry, key !== undefined)
    this.#opened.set(sealed, { path, entry, value })
    return value
  }

  /** Returns the entries with all sealed values decrypted. */
  openAll(path: string, entries: Entries): Entries {
    if (!Object.values(entries).some(isSealed)) return entries
    const opened = Object.create(null) as Record<string, CborValue>
    for (const [entry, value] of Object.entries(entries))
      opened[entry] = isSealed(value) ? this.open(path, entry, value) : value
    return opened
  }

  /** Like `openAll`, but leaves a value sealed if its key is unknown. A lost key must not block the other entries. */
  openKnown(path: string, entries: Entries): Entries {
    if (!Object.values(entries).some(isSealed)) return entries
    const known = Object.entries(entries).filter(
      ([, value]) => !isSealed(value) || this.secretOf(path, value) !== undefined,
    )
    const opened = this.openAll(path, Object.fromEntries(known))
    return Object.assign(Object.create(null), entries, opened) as Entries
  }

  /** Decrypts a value of a bundle with these layers. A plain value, or one with an unknown key, stays as it is. */
  openLayered(paths: readonly string[], entry: string, value: CborValue): CborValue {
    if (!isSealed(value)) return value
    const { keyId } = parseSealed(value)
    const scope = scopesOf(paths).find(one => this.keysOf(one).some(({ id }) => id === keyId))
    return scope === undefined ? value : this.open(scope, entry, value)
  }

  /** Returns the key that sealed a value, or `undefined` if it is not in the ring. */
  secretOf(path: string, sealed: SealedValue): RingSecret | undefined {
    return this.#keyFor(path, sealed)?.from
  }

  #keyFor(path: string, sealed: SealedValue): PathKey | undefined {
    const { keyId } = parseSealed(sealed)
    const find = (): PathKey | undefined => this.keysOf(path).find(({ id }) => id === keyId)
    const found = find()
    // Another central may have added a key, or an operator may have restored an old one.
    return found ?? (this.ring.refresh() ? find() : undefined)
  }
}

function cannotOpen(path: string, entry: string, isKeyKnown: boolean): KonorError {
  const why = isKeyKnown
    ? 'it was sealed for another entry'
    : 'it was sealed for another ConfigSet, or with a key that central does not have'
  return new KonorError(
    'KONOR_SEAL_KEY_UNKNOWN',
    `cannot decrypt the sealed value of ${entry} in ${path}: ${why}. Specify the plain value`,
    { details: { path, entry } },
  )
}

/**
 * Returns the key scope for a map that is merged from these layers. With the key of one layer, a publisher of that
 * layer could store the merged ciphertext there, and reveal the secrets of the other layers.
 */
export function mergedScope(paths: readonly string[]): string {
  return `merged:${digestOf(paths)}`
}

/** Returns the key scopes of all values in a bundle that has these layers. */
export function scopesOf(paths: readonly string[]): readonly string[] {
  return [...paths, ...paths.slice(1).map((_, index) => mergedScope(paths.slice(0, index + 2)))]
}

/**
 * Returns the key scope for a deployment's engine state. No ConfigSet has such a path, so only runners receive these
 * keys.
 */
export function stateScope(path: string): string {
  return `state:${path}`
}
