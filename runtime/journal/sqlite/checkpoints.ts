import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { CHECKPOINT_BYTES_MAX, type Checkpoint } from '../journal.ts'
import { checkpointsToDelete } from '../retention.ts'
import {
  bytesIn,
  type Connection,
  digestBytes,
  digestIn,
  numberIn,
  type SqlRow,
  type SqlValue,
} from './connection.ts'
import { pack, unpack } from '../delta/pack.ts'

/** A checkpoint in stored form. It is prepared outside the queue, because compressing a large state is slow. */
export interface StoredCheckpoint {
  readonly seq: number
  readonly values: readonly SqlValue[]
}

export async function storedCheckpoint(checkpoint: Checkpoint): Promise<StoredCheckpoint> {
  const { seq, stateHash, state } = checkpoint
  const [hash, seal] = [digestBytes(stateHash), digestBytes(await checksumOf(checkpoint))]
  return { seq, values: [seq, hash, seal, await pack(state), 1] }
}

/** Stores a checkpoint within the caller's transaction. */
export function writeCheckpoint(connection: Connection, { values }: StoredCheckpoint): Promise<void> {
  return connection.run(
    'INSERT OR REPLACE INTO checkpoint (seq, state_hash, seal, state, packed) VALUES (?, ?, ?, ?, ?)',
    values,
  )
}

/** Stores a checkpoint and deletes old ones, except the anchor's. */
export async function insertCheckpoint(
  connection: Connection,
  checkpoint: StoredCheckpoint,
  anchorSeq: number,
): Promise<void> {
  await connection.transaction(async () => {
    await writeCheckpoint(connection, checkpoint)
    const rows = await connection.all('SELECT seq FROM checkpoint ORDER BY seq DESC')
    for (const seq of checkpointsToDelete(
      rows.map(row => numberIn(row, 'seq')),
      anchorSeq,
    ))
      await connection.run('DELETE FROM checkpoint WHERE seq = ?', [seq])
  })
}

/** Returns the newest intact checkpoint at or below `atSeq`. Calls `onDamaged` for each newer one that it skips. */
export async function readCheckpoint(
  connection: Connection,
  atSeq: number,
  onDamaged: (seq: number) => void,
): Promise<Checkpoint | undefined> {
  let limit = atSeq
  for (;;) {
    const row = await connection.get('SELECT * FROM checkpoint WHERE seq <= ? ORDER BY seq DESC LIMIT 1', [
      limit,
    ])
    if (row === undefined) return undefined
    const seq = numberIn(row, 'seq')
    const checkpoint = await verifiedCheckpoint(row, seq)
    if (checkpoint !== undefined) return checkpoint
    onDamaged(seq)
    limit = seq - 1
  }
}

/** Returns the checkpoint in a row, or undefined if its seal does not match. */
export async function verifiedCheckpoint(row: SqlRow, seq: number): Promise<Checkpoint | undefined> {
  const state = await stateIn(row)
  if (state === undefined) return undefined
  const checkpoint = { seq, stateHash: digestIn(row, 'state_hash'), state }
  return digestIn(row, 'seal') === (await checksumOf(checkpoint)) ? checkpoint : undefined
}

async function stateIn(row: SqlRow): Promise<Uint8Array | undefined> {
  const stored = bytesIn(row, 'state')
  if (row['packed'] !== 1) return stored
  // Skip a state that cannot be decompressed, like one whose seal does not match.
  return unpack(stored, CHECKPOINT_BYTES_MAX).catch(() => undefined)
}

/** A write needs about ten turns, and waits for one slice of this size in each. */
const HASHED_BYTES = 256 * 1024

async function checksumOf({ seq, stateHash, state }: Checkpoint): Promise<Digest> {
  const hash = createHash('sha256')
  for (let offset = 0; offset < state.length; offset += HASHED_BYTES) {
    if (offset > 0) await setImmediate()
    hash.update(state.subarray(offset, offset + HASHED_BYTES))
  }
  return digestOf([seq, stateHash, hash.digest('hex')])
}
