import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { Journal } from './journal.ts'

/** A blob that the state needs after record `seq`. */
export interface BlobReference {
  readonly digest: Digest
  readonly seq: number
  /** The address of the actor that references it. */
  readonly owner: string
}

/** The states to search. `fromSeq` is at or above the anchor. */
export interface StateRange {
  readonly fromSeq: number
  readonly toSeq: number
}

/** Receives the count so far, for every item. */
export type OnProgress = (
  step: 'items measured' | 'blobs copied' | 'records copied' | 'blobs verified' | 'records replayed',
  count: number,
) => void

/** Options of a verification, a backup, a restore or a copy. */
export interface CheckOptions {
  /**
   * Lists the blobs that must exist, possibly with repeats. Records are opaque to a journal, so without this function
   * it can check only the blobs that it finds.
   */
  readonly references?: (
    journal: Journal,
    range: StateRange,
    options: CheckOptions,
  ) => AsyncIterable<BlobReference>
  /** Runs after a verification that found no damage. It throws to reject the journal. */
  readonly checkIntact?: (journal: Journal) => Promise<void>
  readonly onProgress?: OnProgress
  /** Receives the description of a part that a check could neither confirm nor prove damaged. */
  readonly onUnverified?: (message: string) => void
}

export function describeMissingBlob({ digest, owner }: BlobReference): string {
  return `blob ${digest} of ${owner} is missing`
}

/** Groups items into lists of at most `size`. */
export async function* inBatches<Item>(
  items: AsyncIterable<Item> | Iterable<Item>,
  size: number,
): AsyncGenerator<Item[]> {
  let batch: Item[] = []
  for await (const item of items) {
    if (batch.push(item) < size) continue
    yield batch
    batch = []
  }
  if (batch.length > 0) yield batch
}
