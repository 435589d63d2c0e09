import { decodeCanonical } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import type { LogService } from './log-service.ts'
import type { TreeRef } from './stream-values.ts'

export const LIST_KEY = 'checkpoints'

export interface ListedCheckpoint {
  readonly seq: number
  readonly stateHash: Digest
  readonly ref: TreeRef
}

/** Where the kept history begins. */
export interface StreamAnchor {
  /** The last record that was dropped; 0 when none ever was. */
  readonly seq: number
  /** The first message that is kept. It holds that record, so that the next one can be held against it. */
  readonly messageSeq: number
}

/** The checkpoints and the anchor are one value, so that no swap can drop the checkpoint at the anchor. */
export interface CheckpointList {
  /** In rising order of `seq`. With an anchor, the first one is at it. */
  readonly entries: readonly ListedCheckpoint[]
  readonly anchor: StreamAnchor
}

export interface StoredList extends CheckpointList {
  readonly revision: number
}

export const EMPTY_LIST: StoredList = { revision: 0, entries: [], anchor: { seq: 0, messageSeq: 1 } }

/** Only the row of the anchor has a fifth column. */
type Row = readonly [seq: number, stateHash: Digest, digest: Digest, depth: number, messageSeq?: number]

export async function readList(service: LogService, from: 'any' | 'leader'): Promise<StoredList> {
  const value = await service.get(LIST_KEY, from)
  if (value === undefined) return EMPTY_LIST
  const rows = decodeCanonical(value.bytes) as unknown as readonly Row[]
  const entries = rows.map(([seq, stateHash, digest, depth]) => ({ seq, stateHash, ref: { digest, depth } }))
  const [first] = rows
  const anchor = first?.[4] === undefined ? EMPTY_LIST.anchor : { seq: first[0], messageSeq: first[4] }
  return { revision: value.revision, entries, anchor }
}

export function encodeList({ entries, anchor }: CheckpointList): Uint8Array {
  return encodeCanonical(
    entries.map(({ seq, stateHash, ref }) => {
      const row = [seq, stateHash, ref.digest, ref.depth]
      return seq === anchor.seq ? [...row, anchor.messageSeq] : row
    }),
  )
}
