import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import type { PositionedBlob } from '../delta/skip-delta.ts'
import type { JournalRecord } from '../journal.ts'
import { rowsOf } from '../record-rows.ts'
import { isChained, isInlineDelta } from './store-blobs.ts'

/** What NATS counts for a value's subject and framing, with the shortest journal name. */
export const VALUE_OVERHEAD_BYTES = 113
/** The header of a compare-and-swap, and a pointer's own fields. */
const POINTER_BYTES = 67
const TREE_REF_BYTES = 36

/** The estimated space of a copy on each replica. It errs on the low side, because a refusal blocks a restore. */
export interface StreamSize {
  /** The records that the target lacks. */
  readonly recordBytes: number
  /** All blobs and checkpoints, including those that the target has. */
  readonly valueBytes: number
}

export function recordStreamBytes(record: JournalRecord): number {
  // Subtract the list's header.
  return encodeCanonical(rowsOf([record])).length - 1
}

/** Estimates what `storeBlobs` stores for the last blob of a copied delta chain. */
export function blobStreamBytes(
  line: readonly (PositionedBlob & { readonly packed: Uint8Array | undefined })[],
): number {
  const members = line.slice(line.findLastIndex(blob => !isChained(blob)) + 1)
  if (members.length === 0) return VALUE_OVERHEAD_BYTES + (line.at(-1)?.bytes.length ?? 0)
  let total = VALUE_OVERHEAD_BYTES + POINTER_BYTES
  for (const [at, blob] of members.entries()) {
    const base = members[at - 1]
    const { length } = (base && blob.packed) ?? blob.bytes
    const isInline = base !== undefined && isInlineDelta(length, blob.place - (at === 1 ? 0 : base.place))
    total += isInline ? length : TREE_REF_BYTES
    if (!isInline && at === members.length - 1) total += VALUE_OVERHEAD_BYTES + length
  }
  return total
}
