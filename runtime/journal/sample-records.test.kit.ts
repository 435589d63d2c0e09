import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { SeededRandom } from '../lib/ports/seeded-random.ts'
import type { Blob, Journal, JournalHead, JournalRecord, RecordDraft } from './journal.ts'

/** Creates a draft for tests and benchmarks whose varying fields derive from `n`. */
export function sampleDraft(n: number, differences: Partial<RecordDraft> = {}): RecordDraft {
  return {
    id: `record-${n}`,
    timeline: 1,
    epoch: 1,
    timeMs: n,
    wallMs: 1_700_000_000_000 + n,
    payload: encodeCanonical([{ type: 'SAMPLE', n }]),
    outputs: encodeCanonical([{ type: 'SAMPLED', n }]),
    ...differences,
  }
}

export function sampleDrafts(fromN: number, count: number): RecordDraft[] {
  return Array.from({ length: count }, (_, index) => sampleDraft(fromN + index))
}

/** Creates a blob whose bytes derive from `n`. */
export function sampleBlob(n: number, sizeBytes = 1_000): Blob {
  const bytes = new Uint8Array(sizeBytes).fill(n)
  new DataView(bytes.buffer).setUint32(0, n)
  return { digest: digestOfBytes(bytes), bytes }
}

/** Returns the version after `blob`, in which `changedBytes` bytes that hardly compress derive from `label`. */
export function nextVersion(blob: Blob, label: string, changedBytes = 200): Blob {
  const random = new SeededRandom(label)
  const bytes = Uint8Array.from(blob.bytes)
  bytes.set(random.bytes(changedBytes), random.integer(bytes.length - changedBytes))
  return { digest: digestOfBytes(bytes), bytes, like: blob.digest }
}

/** Creates successive versions of one blob. Each sets `like` to its predecessor. */
export function sampleVersions(label: string, count: number, sizeBytes = 20_000): [Blob, ...Blob[]] {
  const bytes = new SeededRandom(label).bytes(sizeBytes)
  let blob: Blob = { digest: digestOfBytes(bytes), bytes }
  const blobs: [Blob, ...Blob[]] = [blob]
  while (blobs.length < count) blobs.push((blob = nextVersion(blob, `${label} ${blobs.length}`)))
  return blobs
}

/** Appends `count` records in batches of `batch`, numbered from the head's sequence number. */
export async function fillJournal(journal: Journal, count: number, batch = 64): Promise<JournalHead> {
  let head = await journal.head()
  const lastSeq = head.seq + count
  while (head.seq < lastSeq) {
    const records = sampleDrafts(head.seq + 1, Math.min(batch, lastSeq - head.seq)).map(draft => ({
      ...draft,
      timeline: head.timeline,
    }))
    head = await journal.append({ expectedSeq: head.seq, records, blobs: [] })
  }
  return head
}

export async function readAll(journal: Journal, fromSeq = 1, toSeq?: number): Promise<JournalRecord[]> {
  const records: JournalRecord[] = []
  for await (const record of journal.read(fromSeq, toSeq)) records.push(record)
  return records
}
