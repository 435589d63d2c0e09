// The store's file formats: the two copies of the state, the bundles, and their encryption.

import { join } from 'node:path'
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto'
import { oncePerObject } from '../../runtime/lib/collections/once-per-object.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Disk } from '../../runtime/lib/ports/disk.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { type Digest, digestOfBytes, isDigest } from '../../actors/domain/canonical/digest.ts'
import { maySeal } from '../../runtime/lib/sealing/sealed-value.ts'
import {
  type VersionedState,
  decodeNodeState,
  emptyNodeState,
  encodeNodeState,
  inlinedBytes,
} from './node-state.ts'

/** Maximum size of a state file. Bounds the read at startup. */
const STATE_BYTES_MAX = 8 * 1024 * 1024
export const SLOTS = ['state.0', 'state.1'] as const
const STATE_LABEL = 'konor-agent-state'

/** Slots are written in whole blocks, so that slight growth of the state does not change the file size. */
const BLOCK_BYTES = 4_096
const LENGTH_BYTES = 4
/** Maximum total size of inlined bundles and deltas. Every state write includes them. */
export const INLINED_BYTES_MAX = 32 * 1024
/** Space that a slot reserves after the state for inlined bundles and the record that references them. */
const RESERVED_BYTES = INLINED_BYTES_MAX + BLOCK_BYTES

/**
 * Stores the agent's state in two encrypted slots that are overwritten alternately. The newest copy is never
 * overwritten, so a crash cannot corrupt both. Each slot has a 4-byte big-endian length, the encrypted state, and
 * reserved space for inlined bundles.
 */
export interface StateFile {
  /**
   * Returns the newest valid copy. `recovered` means that the other copy is corrupt or missing, so the newest write
   * was either lost or never completed. Throws `KONOR_AGENT_STATE_CORRUPT` if neither is valid, and
   * `KONOR_AGENT_KEY_INVALID` if they use another seal key.
   */
  read(): Promise<VersionedState & { readonly recovered: boolean }>
  /** Durable when it resolves. `counter` must be one higher than that of the newest copy. */
  write(counted: VersionedState): Promise<void>
  /** Whether both slots can inline bundles without growing. A full disk must fail a bundle, never the state. */
  hasSpace(): boolean
}

export function createStateFile(
  disk: Disk,
  directory: string,
  sealKey: Uint8Array,
  random: Random,
): StateFile {
  const slotOf = (counter: number): string => SLOTS[counter % 2] ?? SLOTS[0]
  /** The known minimum size of each slot. */
  const sizes = new Map<string, number>()
  let neededBytes = Infinity

  async function readCopy(slot: string): Promise<VersionedState | 'missing' | 'damaged'> {
    const path = join(directory, slot)
    const bytes = await disk.readFile(path, STATE_BYTES_MAX)
    if (bytes === undefined) return 'missing'
    sizes.set(slot, bytes.length)
    const opened = openSlot(sealKey, bytes)
    if (opened === 'key')
      throw new KonorError(
        'KONOR_AGENT_KEY_INVALID',
        `${path} is encrypted with a different key: restore the agent's seal key`,
      )
    return opened
  }

  async function writeCopy(slot: string, bytes: Uint8Array): Promise<void> {
    await disk.overwriteFile(join(directory, slot), bytes, 0o600)
    sizes.set(slot, Math.max(bytes.length, sizes.get(slot) ?? 0))
  }

  const hasReservedSpace = (slot: string): boolean => (sizes.get(slot) ?? 0) >= neededBytes

  return {
    hasSpace: () => SLOTS.every(hasReservedSpace),

    async read() {
      const found = await Promise.all(SLOTS.map(readCopy))
      const validCopies = found.filter(copy => copy !== 'missing' && copy !== 'damaged')
      const newest = validCopies.toSorted((one, other) => other.counter - one.counter)[0]
      if (newest === undefined) {
        if (found.every(copy => copy === 'missing'))
          return { counter: 0, state: emptyNodeState, recovered: false }
        throw new KonorError(
          'KONOR_AGENT_STATE_CORRUPT',
          `no intact copy of the agent state in ${directory}: restore it, or remove it and join again`,
        )
      }
      // After the very first write, the other slot is still missing, which is not corruption.
      const other = found[(newest.counter + 1) % 2]
      const recovered = other === 'damaged' || (other === 'missing' && newest.counter > 1)
      return { ...newest, recovered }
    },

    async write(counted) {
      const sealed = seal(sealKey, STATE_LABEL, encodeNodeState(counted), random)
      const slot = slotOf(counted.counter)
      neededBytes = sealed.length - inlinedBytes(counted) + RESERVED_BYTES
      if (hasReservedSpace(slot)) return writeCopy(slot, framed(sealed))
      try {
        // Reserve one extra block for slight growth of the state.
        await writeCopy(slot, framed(sealed, neededBytes + BLOCK_BYTES))
      } catch (error) {
        if (!isDiskFull(error)) throw error
        await writeCopy(slot, framed(sealed))
      }
    },
  }
}

function isDiskFull(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT')
}

/** Decodes one slot. Returns `key` if it is encrypted with another key. */
export function openSlot(sealKey: Uint8Array, slot: Uint8Array): VersionedState | 'key' | 'damaged' {
  const opened = unseal(sealKey, STATE_LABEL, unframed(slot))
  if (typeof opened === 'string') return opened === 'key' ? opened : 'damaged'
  return decodeNodeState(opened) ?? 'damaged'
}

function framed(sealed: Uint8Array, sizeBytes = LENGTH_BYTES + sealed.length): Uint8Array {
  const blocks = Math.ceil(sizeBytes / BLOCK_BYTES)
  const slot = Buffer.alloc(blocks * BLOCK_BYTES)
  slot.writeUInt32BE(sealed.length)
  slot.set(sealed, LENGTH_BYTES)
  return slot
}

/** The length is not trusted. The authentication tag validates the bytes. */
function unframed(slot: Uint8Array): Uint8Array {
  if (slot.length < LENGTH_BYTES) return slot
  const length = Buffer.from(slot.buffer, slot.byteOffset, slot.byteLength).readUInt32BE()
  return slot.subarray(LENGTH_BYTES, LENGTH_BYTES + length)
}

/** Maximum size of a stored bundle: 16 MiB of values plus encoding overhead. */
export const BUNDLE_BYTES_MAX = 17 * 1024 * 1024

const WITH_SEALED = ' with sealed values'

const digests = new WeakMap<Uint8Array, Digest>()

/** Hashes a bundle once, although several layers verify it. The bytes must never be modified. */
export function digestOfBundle(bytes: Uint8Array): Digest {
  const digest = digests.get(bytes) ?? digestOfBytes(bytes)
  digests.set(bytes, digest)
  return digest
}

/** Content-addressed bundle files. Each is encrypted, named by the digest of its plaintext, and bound to that name. */
export interface GenerationFiles {
  /** Durable when it resolves. Rejects with `KONOR_AGENT_BAD_BUNDLE` if the bytes do not match the digest. */
  put(digest: Digest, bytes: Uint8Array): Promise<void>
  /**
   * Returns the verified plaintext, or undefined if absent. Rejects with `KONOR_AGENT_GENERATION_CORRUPT` if it is
   * corrupt.
   */
  get(digest: Digest): Promise<Uint8Array | undefined>
  remove(digest: Digest): Promise<void>
  list(): Promise<readonly Digest[]>
}

export function createGenerationFiles(
  disk: Disk,
  directory: string,
  sealKey: Uint8Array,
  random: Random,
): GenerationFiles {
  /** Files that may be visible but are not known to be durable, because their write is in progress or failed. */
  const unconfirmed = new Map<Digest, Promise<void>>()
  return {
    async put(digest, bytes) {
      if (bytes.length > BUNDLE_BYTES_MAX || digestOfBundle(bytes) !== digest)
        throw new KonorError('KONOR_AGENT_BAD_BUNDLE', `the fetched bundle does not match digest ${digest}`)
      const sealed = seal(sealKey, associatedDataOf(digest, bytes), bytes, random)
      const writing = disk.writeFileAtomic(join(directory, digest), sealed, 0o600)
      unconfirmed.set(digest, writing)
      await writing
      if (unconfirmed.get(digest) === writing) unconfirmed.delete(digest)
    },

    async get(digest) {
      // Two groups may want the same bundle. It counts as absent until the other group's write is durable.
      await unconfirmed.get(digest)?.catch(() => {})
      if (unconfirmed.has(digest)) return undefined
      const sealed = await disk.readFile(join(directory, digest), BUNDLE_BYTES_MAX + SEAL_OVERHEAD_BYTES)
      if (sealed === undefined) return undefined
      const plain = unseal(sealKey, digest, sealed)
      const bytes = plain === 'damaged' ? unseal(sealKey, `${digest}${WITH_SEALED}`, sealed) : plain
      if (typeof bytes === 'string' || digestOfBundle(bytes) !== digest)
        throw new KonorError('KONOR_AGENT_GENERATION_CORRUPT', `stored bundle ${digest} is corrupt`, {
          details: { digest },
        })
      return bytes
    },

    remove: digest => disk.remove(join(directory, digest)),

    async list() {
      return (await disk.list(directory)).filter(isDigest)
    },
  }
}

/**
 * Bundles with sealed values use different associated data. An agent that predates sealed values then treats the file
 * as corrupt, and never serves ciphertext to a process.
 */
function associatedDataOf(digest: Digest, bytes: Uint8Array): string {
  return maySeal(bytes) ? `${digest}${WITH_SEALED}` : digest
}

/** Layout: magic with version, key ID, nonce, AES-256-GCM ciphertext, tag. */
const MAGIC = Buffer.from('KNS1')
const KEY_ID_BYTES = 8
const NONCE_BYTES = 12
const TAG_BYTES = 16
const HEADER_BYTES = MAGIC.length + KEY_ID_BYTES + NONCE_BYTES

export const SEAL_KEY_BYTES = 32
/** The bytes that encryption adds. */
export const SEAL_OVERHEAD_BYTES = HEADER_BYTES + TAG_BYTES

/** Why decryption failed. `foreign`: another format or version. `key`: encrypted with another key. */
export type UnsealFailure = 'foreign' | 'key' | 'damaged'

/**
 * Encrypts and authenticates bytes at rest with AES-256-GCM (NIST SP 800-38D) and a fresh 96-bit nonce. `about` is
 * associated data, so a file that is moved to another name fails to decrypt.
 */
export function seal(key: Uint8Array, about: string, bytes: Uint8Array, random: Random): Uint8Array {
  const nonce = random.bytes(NONCE_BYTES)
  const header = Buffer.concat([MAGIC, keyId(key), nonce])
  const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES })
  cipher.setAAD(associatedData(header, about))
  return Buffer.concat([header, cipher.update(bytes), cipher.final(), cipher.getAuthTag()])
}

/** Decrypts the output of `seal` with the same key and `about`. On failure it returns the reason and no plaintext. */
export function unseal(key: Uint8Array, about: string, sealed: Uint8Array): Uint8Array | UnsealFailure {
  const bytes = Buffer.from(sealed.buffer, sealed.byteOffset, sealed.byteLength)
  if (bytes.length < SEAL_OVERHEAD_BYTES || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) return 'foreign'
  const header = bytes.subarray(0, HEADER_BYTES)
  if (!header.subarray(MAGIC.length, MAGIC.length + KEY_ID_BYTES).equals(keyId(key))) return 'key'
  const nonce = header.subarray(MAGIC.length + KEY_ID_BYTES)
  const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES })
  decipher.setAAD(associatedData(header, about))
  decipher.setAuthTag(bytes.subarray(bytes.length - TAG_BYTES))
  try {
    return Buffer.concat([decipher.update(bytes.subarray(HEADER_BYTES, -TAG_BYTES)), decipher.final()])
  } catch {
    // The cipher reports only a tag mismatch. The caller converts it to a coded error.
    return 'damaged'
  }
}

/** Distinguishes a wrong key from corruption without revealing the key. */
const keyId = oncePerObject((key: Uint8Array): Buffer =>
  createHash('sha256').update('konor-seal-key-id').update(key).digest().subarray(0, KEY_ID_BYTES),
)

function associatedData(header: Uint8Array, about: string): Buffer {
  return Buffer.concat([header, Buffer.from(about)])
}
