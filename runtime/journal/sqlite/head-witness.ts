import { closeSync, constants, fsyncSync, openSync, readSync, writeSync } from 'node:fs'
import { type Digest, digestOfBytes, isDigest } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { hasErrorCode } from '../../lib/io/system-error.ts'
import { corruptJournal } from '../journal-errors.ts'

/** The head of the journal after an acknowledged append. */
export interface WitnessedHead {
  readonly seq: number
  readonly hash: Digest
}

const SLOT_BYTES = 128
const SLOTS = 2

/**
 * A small file next to the database that records the last acknowledged record. SQLite cannot do this: if its
 * write-ahead log is damaged or missing, it silently treats the rest as never committed.
 *
 * The witness is overwritten after each commit and before the acknowledgement, alternating between two slots, without
 * a sync. It may lag the journal after a crash or power failure, but never references a record that was not durable. A
 * journal without the witnessed record has therefore lost acknowledged records.
 */
export class HeadWitness {
  readonly #descriptor: number
  #slot = 0

  private constructor(descriptor: number) {
    this.#descriptor = descriptor
  }

  /**
   * Reads `file`. Returns undefined if it was never written, and throws `KONOR_JOURNAL_CORRUPT` if neither slot is
   * intact.
   */
  static read(file: string): WitnessedHead | undefined {
    const bytes = Buffer.alloc(SLOT_BYTES * SLOTS)
    const descriptor = openIfExists(file)
    if (descriptor === undefined) return undefined
    try {
      readSync(descriptor, bytes, 0, bytes.length, 0)
    } finally {
      closeSync(descriptor)
    }
    const slots = [decodeSlot(bytes.subarray(0, SLOT_BYTES)), decodeSlot(bytes.subarray(SLOT_BYTES))]
    const newest = slots.filter(slot => slot !== undefined).sort((a, b) => b.seq - a.seq)[0]
    // A power failure may tear one slot. The other is then intact and at most one append older.
    if (newest !== undefined) return newest
    throw corruptJournal(`the journal's head file is damaged: ${file}. Restore a backup`)
  }

  /** Starts a witness by durably writing `head` to both slots. */
  static start(file: string, head: WitnessedHead): HeadWitness {
    const descriptor = openSync(file, constants.O_RDWR | constants.O_CREAT, 0o600)
    const witness = new HeadWitness(descriptor)
    witness.record(head)
    witness.record(head)
    fsyncSync(descriptor)
    return witness
  }

  /**
   * Deliberately synchronous, because it is on the path of every append. Writing one sector to the page cache takes a
   * few microseconds, and a thread pool round trip ten times that.
   */
  record(head: WitnessedHead): void {
    writeSync(this.#descriptor, encodeSlot(head), 0, SLOT_BYTES, this.#slot * SLOT_BYTES)
    this.#slot = (this.#slot + 1) % SLOTS
  }

  close(): void {
    fsyncSync(this.#descriptor)
    closeSync(this.#descriptor)
  }
}

function encodeSlot({ seq, hash }: WitnessedHead): Buffer {
  const body = `${seq} ${hash}`
  return Buffer.from(`${body} ${checksum(body)}`.padEnd(SLOT_BYTES - 1) + '\n', 'latin1')
}

function decodeSlot(bytes: Buffer): WitnessedHead | undefined {
  const [seq, hash, sum] = bytes.toString('latin1').trimEnd().split(' ')
  if (seq === undefined || hash === undefined || sum !== checksum(`${seq} ${hash}`) || !isDigest(hash))
    return undefined
  return { seq: Number(seq), hash }
}

function checksum(body: string): string {
  return digestOfBytes(Buffer.from(body, 'latin1')).slice(0, 16)
}

function openIfExists(file: string): number | undefined {
  try {
    return openSync(file, constants.O_RDONLY)
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return undefined
    throw new KonorError('KONOR_JOURNAL_IO', `cannot read the journal's head file ${file}`, {
      cause: error,
    })
  }
}
