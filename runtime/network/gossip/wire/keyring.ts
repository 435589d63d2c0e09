import { createHash } from 'node:crypto'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { MemberId } from '../core/messages.ts'
import { keyIdOf } from './packet-cipher.ts'
import { GROUP_KEY_BYTES, KEY_ID_BYTES, KEYS_MAX } from './wire-limits.ts'
import type { PeerSession } from './session-table.ts'

/** The public view of a keyring: key IDs, never keys. */
export interface KeyringState {
  readonly primary: string
  /** The ids of all keys, sorted. */
  readonly keyIds: readonly string[]
  /** Digest of the IDs, as 8 hexadecimal digits. Keyrings with equal digests hold the same keys. */
  readonly digest: string
}

/**
 * A member's group keys. All of them decrypt, and the primary one encrypts. A rotation runs `install`, `use` and
 * `remove` in order, and completes each step on every member before the next. Every packet in flight then uses a key
 * that its receiver has, so no member is dropped.
 */
export interface Keyring {
  readonly state: KeyringState
  /** Adds a key for decryption. Idempotent. Throws `KONOR_GOSSIP_KEYS_FULL`. */
  install(groupKey: Uint8Array): string
  /** Makes an installed key the primary one. Throws `KONOR_GOSSIP_KEY_INVALID`. */
  use(keyId: string): void
  /** Removes a key if it is present. Throws `KONOR_GOSSIP_KEY_INVALID` for the primary key. */
  remove(keyId: string): void
  find(keyId: string): Uint8Array | undefined
}

/**
 * Creates a keyring whose primary key is `groupKeys[0]`. Throws `KONOR_GOSSIP_KEY_INVALID` or
 * `KONOR_GOSSIP_KEYS_FULL`.
 */
export function createKeyring(groupKeys: readonly [Uint8Array, ...Uint8Array[]]): Keyring {
  const keys = new Map<string, Uint8Array>()
  let state: KeyringState = { primary: '', keyIds: [], digest: '' }

  function setPrimary(primary: string): void {
    const keyIds = [...keys.keys()].toSorted()
    state = { primary, keyIds, digest: keyringDigest(keyIds) }
  }

  function install(groupKey: Uint8Array): string {
    if (groupKey.length !== GROUP_KEY_BYTES)
      throw invalid(
        `a group key must have ${GROUP_KEY_BYTES} bytes, but this one has ${groupKey.length}: create a new one`,
      )
    const keyId = keyIdOf(groupKey)
    const held = keys.get(keyId)
    if (held !== undefined && Buffer.compare(held, groupKey) !== 0)
      throw invalid(`another key already has the ID ${keyId}: create a new one`)
    if (held === undefined && keys.size >= KEYS_MAX)
      throw new KonorError(
        'KONOR_GOSSIP_KEYS_FULL',
        `the keyring already has ${KEYS_MAX} keys: remove unused keys`,
      )
    // Copy, because the caller may wipe its key.
    keys.set(keyId, Uint8Array.from(groupKey))
    setPrimary(state.primary)
    return keyId
  }

  const ids = groupKeys.map(install)
  setPrimary(ids[0] ?? '')
  return {
    get state() {
      return state
    },
    install,
    use(keyId) {
      if (!keys.has(keyId)) throw invalid(`key ${keyId} is not installed: install it first`)
      setPrimary(keyId)
    },
    remove(keyId) {
      if (keyId === state.primary)
        throw invalid(`key ${keyId} is the primary key: switch to another key before removing it`)
      keys.delete(keyId)
      setPrimary(state.primary)
    },
    find: keyId => keys.get(keyId),
  }
}

/** Returns the first 4 bytes of the SHA-256 of the sorted key IDs (4 bytes each). */
export function keyringDigest(keyIds: readonly string[]): string {
  const ids = Buffer.from(keyIds.toSorted().join(''), 'hex')
  return createHash('sha256')
    .update(ids)
    .digest('hex')
    .slice(0, KEY_ID_BYTES * 2)
}

function invalid(message: string): KonorError {
  return new KonorError('KONOR_GOSSIP_KEY_INVALID', message)
}

/** The peers' progress in a key rotation, relative to this member. */
export interface Rotation {
  readonly peers: number
  /** Peers with exactly this member's keys. `install` or `remove` is complete when this equals `peers`. */
  readonly sameKeys: number
  /** Peers with this member's primary key. `use` is complete when this equals `peers`. */
  readonly samePrimary: number
}

/** Whether one peer's keys match this member's. */
export interface PeerKeys {
  readonly id: MemberId
  readonly sameKeys: boolean
  readonly samePrimary: boolean
  /** Monotonic time of its newest packet. */
  readonly lastSeenAtMs: number
}

/** Compares each peer's keys, as of its newest packet, with this member's. */
export function peerKeysOf(own: KeyringState, peers: Iterable<Readonly<PeerSession>>): PeerKeys[] {
  return Array.from(peers, ({ id, keyringDigest, keyId, lastSeenAtMs }) => ({
    id,
    sameKeys: keyringDigest === own.digest,
    samePrimary: keyId === own.primary,
    lastSeenAtMs,
  }))
}

/** Counts peers by the key state in their newest packets. Packets carry only digests, never keys. */
export function rotationOf(own: KeyringState, peers: Iterable<Readonly<PeerSession>>): Rotation {
  const all = peerKeysOf(own, peers)
  return {
    peers: all.length,
    sameKeys: all.filter(one => one.sameKeys).length,
    samePrimary: all.filter(one => one.samePrimary).length,
  }
}
