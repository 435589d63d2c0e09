// What the store writes: the two copies of the state, the bundles, and the seal that both have.

import { join } from 'node:path'
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Disk } from '../../runtime/lib/ports/disk.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { type Digest, digestOfBytes, isDigest } from '../../actors/vocabulary/canonical/digest.ts'
import { maySeal } from '../../runtime/lib/sealing/sealed-value.ts'
import { type CountedState, decodeNodeState, emptyNodeState, encodeNodeState } from './node-state.ts'

/** Largest state file: a bound on what is read at start. */
const STATE_BYTES_MAX = 8 * 1024 * 1024
export const SLOTS = ['state.0', 'state.1'] as const
const ABOUT = 'konor-agent-state'

/** Slots are written in whole blocks, so that a state that grows a little changes no file size. */
const BLOCK_BYTES = 4_096
const LENGTH_BYTES = 4
/** Most bytes of all bundles that the state carries: every write of the state has them. */
export const CARRIED_BYTES_MAX = 32 * 1024
/** What a slot needs behind the state for those bundles, and for the record that names them. */
const ROOM_BYTES = CARRIED_BYTES_MAX + BLOCK_BYTES

/**
 * The agent's state in two sealed copies, written in turn and in place: the newest and the one before it. A copy is
 * never written over while it is the newest, so that no crash can harm both. Each is its length (4 bytes, big-endian),
 * the sealed state, and room for the bundles that it may carry.
 */
export interface StateFile {
  /**
   * The newest copy that is sound. `recovered` when a copy is damaged or missing: then the newest write may be lost
   * (or was never finished, which cannot be told apart).
   * Throws `KONOR_AGENT_STATE_CORRUPT` when both are, `KONOR_AGENT_KEY_INVALID` when they have another seal key.
   */
  read(): Promise<CountedState & { readonly recovered: boolean }>
  /** Durable when it resolves. `counter` must be one higher than that of the newest copy. */
  write(counted: CountedState): Promise<void>
  /** Whether both copies can take bundles along without growing. A full disk must refuse a bundle, not the state. */
  hasRoom(): boolean
}

export function createStateFile(
  disk: Disk,
  directory: string,
  sealKey: Uint8Array,
  random: Random,
): StateFile {
  const slotOf = (counter: number): string => SLOTS[counter % 2] ?? SLOTS[0]
  /** How large each slot is at least. */
  const sizes = new Map<string, number>()
  let neededBytes = Infinity

  async function readCopy(slot: string): Promise<CountedState | 'missing' | 'damaged'> {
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

  const isRoomy = (slot: string): boolean => (sizes.get(slot) ?? 0) >= neededBytes

  return {
    hasRoom: () => SLOTS.every(isRoomy),

    async read() {
      const found = await Promise.all(SLOTS.map(readCopy))
      const sound = found.filter(copy => copy !== 'missing' && copy !== 'damaged')
      const newest = sound.toSorted((one, other) => other.counter - one.counter)[0]
      if (newest === undefined) {
        if (found.every(copy => copy === 'missing'))
          return { counter: 0, state: emptyNodeState, recovered: false }
        throw new KonorError(
          'KONOR_AGENT_STATE_CORRUPT',
          `no intact copy of the agent state in ${directory}: restore it, or remove it and join again`,
        )
      }
      // After the first write of all the other slot is still missing: that is no damage.
      const other = found[(newest.counter + 1) % 2]
      const recovered = other === 'damaged' || (other === 'missing' && newest.counter > 1)
      return { ...newest, recovered }
    },

    async write(counted) {
      const sealed = seal(sealKey, ABOUT, encodeNodeState(counted), random)
      const slot = slotOf(counted.counter)
      const carriedBytes = (counted.carried ?? []).reduce((sum, one) => sum + one.length, 0)
      neededBytes = sealed.length - carriedBytes + ROOM_BYTES
      if (isRoomy(slot)) return writeCopy(slot, framed(sealed))
      try {
        // A block more, so that a state that grows a little has room still.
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

/** What the bytes of one copy hold; `key` when they are sealed with another key. */
export function openSlot(sealKey: Uint8Array, slot: Uint8Array): CountedState | 'key' | 'damaged' {
  const opened = unseal(sealKey, ABOUT, unframed(slot))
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

/** Whatever the length says, the seal decides whether the bytes are what was written. */
function unframed(slot: Uint8Array): Uint8Array {
  if (slot.length < LENGTH_BYTES) return slot
  const length = Buffer.from(slot.buffer, slot.byteOffset, slot.byteLength).readUInt32BE()
  return slot.subarray(LENGTH_BYTES, LENGTH_BYTES + length)
}

/** Largest bundle that is stored: 16 MiB of values and what their encoding adds. */
export const BUNDLE_BYTES_MAX = 17 * 1024 * 1024

const WITH_SEALED = ' with sealed values'

/** Bundles on disk, each sealed in a file named by the digest of its clear bytes, bound to that name. */
export interface GenerationFiles {
  /** Durable when it resolves. Bytes with another digest are refused with `KONOR_AGENT_BAD_BUNDLE`. */
  put(digest: Digest, bytes: Uint8Array): Promise<void>
  /** The clear bytes, verified; undefined when absent. `KONOR_AGENT_GENERATION_CORRUPT` when damaged. */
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
  /** Files that may be seen and are not known to be durable: those that are being written, or were not to the end. */
  const unsure = new Map<Digest, Promise<void>>()
  return {
    async put(digest, bytes) {
      if (bytes.length > BUNDLE_BYTES_MAX || digestOfBytes(bytes) !== digest)
        throw new KonorError('KONOR_AGENT_BAD_BUNDLE', `the fetched bundle does not match digest ${digest}`)
      const sealed = seal(sealKey, aboutOf(digest, bytes), bytes, random)
      const writing = disk.writeFileAtomic(join(directory, digest), sealed, 0o600)
      unsure.set(digest, writing)
      await writing
      if (unsure.get(digest) === writing) unsure.delete(digest)
    },

    async get(digest) {
      // Two groups may want the same bundle: what one of them is still writing, the other has not got.
      await unsure.get(digest)?.catch(() => {})
      if (unsure.has(digest)) return undefined
      const sealed = await disk.readFile(join(directory, digest), BUNDLE_BYTES_MAX + SEAL_OVERHEAD_BYTES)
      if (sealed === undefined) return undefined
      const plain = unseal(sealKey, digest, sealed)
      const bytes = plain === 'damaged' ? unseal(sealKey, `${digest}${WITH_SEALED}`, sealed) : plain
      if (typeof bytes === 'string' || digestOfBytes(bytes) !== digest)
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

/** An agent from before there were sealed values finds such a file damaged, and hands none of them to a process. */
function aboutOf(digest: Digest, bytes: Uint8Array): string {
  return maySeal(bytes) ? `${digest}${WITH_SEALED}` : digest
}

/** Sealed bytes: magic with version, key id, nonce, AES-256-GCM ciphertext, tag. */
const MAGIC = Buffer.from('KNS1')
const KEY_ID_BYTES = 8
const NONCE_BYTES = 12
const TAG_BYTES = 16
const HEADER_BYTES = MAGIC.length + KEY_ID_BYTES + NONCE_BYTES

export const SEAL_KEY_BYTES = 32
/** What sealing adds to the size. */
export const SEAL_OVERHEAD_BYTES = HEADER_BYTES + TAG_BYTES

/** Why bytes could not be opened. `foreign`: not ours, or of another version; `key`: sealed with another key. */
export type SealDamage = 'foreign' | 'key' | 'damaged'

/**
 * Encrypts and authenticates bytes for rest (AES-256-GCM, NIST SP 800-38D), bound to what they are meant to be by
 * `about`: a file moved to another name does not open. Each call draws a fresh 96-bit nonce.
 */
export function seal(key: Uint8Array, about: string, bytes: Uint8Array, random: Random): Uint8Array {
  const nonce = random.bytes(NONCE_BYTES)
  const header = Buffer.concat([MAGIC, keyId(key), nonce])
  const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES })
  cipher.setAAD(associated(header, about))
  return Buffer.concat([header, cipher.update(bytes), cipher.final(), cipher.getAuthTag()])
}

/** Opens what `seal` made with the same key and `about`; otherwise says what is wrong, and nothing is given out. */
export function unseal(key: Uint8Array, about: string, sealed: Uint8Array): Uint8Array | SealDamage {
  const bytes = Buffer.from(sealed.buffer, sealed.byteOffset, sealed.byteLength)
  if (bytes.length < SEAL_OVERHEAD_BYTES || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) return 'foreign'
  const header = bytes.subarray(0, HEADER_BYTES)
  if (!header.subarray(MAGIC.length, MAGIC.length + KEY_ID_BYTES).equals(keyId(key))) return 'key'
  const nonce = header.subarray(MAGIC.length + KEY_ID_BYTES)
  const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES })
  decipher.setAAD(associated(header, about))
  decipher.setAuthTag(bytes.subarray(bytes.length - TAG_BYTES))
  try {
    return Buffer.concat([decipher.update(bytes.subarray(HEADER_BYTES, -TAG_BYTES)), decipher.final()])
  } catch {
    // The cipher says no more than that the tag does not match; the caller turns it into its own coded error.
    return 'damaged'
  }
}

/** Tells a wrong key from damage without telling anything of the key. */
function keyId(key: Uint8Array): Buffer {
  return createHash('sha256').update('konor-seal-key-id').update(key).digest().subarray(0, KEY_ID_BYTES)
}

function associated(header: Uint8Array, about: string): Buffer {
  return Buffer.concat([header, Buffer.from(about)])
}
