import { isDigest } from '../../actors/domain/canonical/digest.ts'
import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Checkpoint, Journal, JournalRecord } from '../../runtime/journal/journal.ts'
import type { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import { ForkedDisk, ForkedJournal } from '../../runtime/core/replay/forked-journal.ts'
import { stateAt } from '../../runtime/core/replay/open-replay.ts'
import type { JournalStore } from '../world/simulated-journal.ts'
import { REGISTRY } from '../../runtime/modules.ts'

/** Maximum journal length for a fork. Every run holds all records in memory and checks them. */
const FORK_RECORDS_MAX = 100_000

/** An immutable journal prefix and its state. Many runs may share it. */
export interface JournalFork {
  readonly seq: number
  readonly records: readonly JournalRecord[]
  /** In ascending order of `seq`. */
  readonly checkpoints: readonly Checkpoint[]
  /** Every blob that the state references. */
  readonly blobs: ReadonlyMap<Digest, Uint8Array>
  readonly state: KernelState
}

/**
 * Reads and verifies a journal up to `seq`. Call it before the run, because virtual time does not advance during real
 * disk I/O. Throws `KONOR_REPLAY_BEYOND_HEAD`, `KONOR_REPLAY_TOO_LONG` and journal errors, such as
 * `KONOR_JOURNAL_COMPACTED` if early records were deleted.
 */
export async function readFork(base: Journal, seq: number): Promise<JournalFork> {
  if (seq > FORK_RECORDS_MAX)
    throw new KonorError(
      'KONOR_REPLAY_TOO_LONG',
      `a simulation can start from at most ${FORK_RECORDS_MAX} records, but the journal has ${seq} up to that point`,
      { details: { seq, recordsMax: FORK_RECORDS_MAX } },
    )
  const forked = new ForkedJournal(await ForkedDisk.at(base, seq))
  const records: JournalRecord[] = []
  for await (const record of forked.read(1)) records.push(record)
  const { state } = await stateAt(REGISTRY, base, seq)
  return {
    seq,
    records,
    checkpoints: await checkpointsOf(forked),
    blobs: await blobsOf(forked, state),
    state,
  }
}

/** Loads the fork into a central's store on a new journal timeline, as a restore does. */
export function loadFork({ records, checkpoints, blobs }: JournalFork, store: JournalStore): void {
  const { disk } = store
  for (const record of records) {
    disk.records.push(record)
    disk.seqById.set(record.id, record.seq)
  }
  for (const [digest, bytes] of blobs) disk.blobs.set(digest, bytes)
  disk.checkpoints = [...checkpoints]
  disk.beginTimeline()
  store.appended(0)
}

async function checkpointsOf(journal: Journal): Promise<readonly Checkpoint[]> {
  const found: Checkpoint[] = []
  for (let at = Infinity; ;) {
    const checkpoint = await journal.getCheckpoint(at)
    if (checkpoint === undefined) return found.toReversed()
    found.push(checkpoint)
    at = checkpoint.seq - 1
  }
}

async function blobsOf(journal: Journal, state: KernelState): Promise<ReadonlyMap<Digest, Uint8Array>> {
  const blobs = new Map<Digest, Uint8Array>()
  const named = new Set<Digest>()
  for (const record of state.actors()) collectDigests(record.snapshot.context, named)
  for (const effect of state.effects().values()) collectDigests(effect.data, named)
  for (const digest of named) {
    const bytes = await journal.getBlob(digest)
    if (bytes !== undefined) blobs.set(digest, bytes)
  }
  return blobs
}

/** Collects every string that has the form of a digest. False positives are harmless. */
function collectDigests(value: unknown, into: Set<Digest>): void {
  if (typeof value === 'string') {
    if (isDigest(value)) into.add(value)
  } else if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array))
    for (const one of Object.values(value)) collectDigests(one, into)
}
