import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import type { LogService } from './log-service.ts'
import type { TreeRef } from './stream-values.ts'

export const LIST_KEY = 'checkpoints'

export interface ListedCheckpoint {
  readonly seq: number
  readonly stateHash: Digest
  readonly ref: TreeRef
}

/** The start of the retained history. */
export interface StreamAnchor {
  /** The last dropped record, or 0 if none was dropped. */
  readonly seq: number
  /** The first retained message. It contains that record, so that the next one can be verified against it. */
  readonly messageSeq: number
}

/** The checkpoints and the anchor are one value, so that no compare-and-swap can drop the anchor's checkpoint. */
export interface CheckpointList {
  /** Sorted by ascending `seq`. If there is an anchor, the first entry is its checkpoint. */
  readonly entries: readonly ListedCheckpoint[]
  readonly anchor: StreamAnchor
}

export interface StoredList extends CheckpointList {
  readonly revision: number
}

export const EMPTY_LIST: StoredList = { revision: 0, entries: [], anchor: { seq: 0, messageSeq: 1 } }

/** Only the anchor's row has a fifth column. */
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
