import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { damagedJournal } from '../../journal/journal-errors.ts'
import type { Checkpoint } from '../../journal/journal.ts'
import type { Kernel } from '../kernel/kernel.ts'
import { READ_AHEAD_RECORDS, recordedHashes } from './records-ahead.ts'
import { type AfterRecord, Replay, type ReplayedJournal } from './replay.ts'
import type { Registry } from '../leader/module.ts'

export interface ReplayOptions {
  /** Replays and verifies every record from the first, instead of starting at a checkpoint. */
  readonly fromStart?: boolean
  readonly pace?: AfterRecord
  /** Throws `KONOR_REPLAY_TOO_LONG` if more records would have to be replayed. Default: no limit. */
  readonly recordsMax?: number
}

/**
 * Opens a replay at the newest checkpoint at or below `seq`, or at the empty state. Continue with `foldTo` or `steps`.
 * A checkpoint is trusted only if a later record contains its hash. Throws `KONOR_REPLAY_BEYOND_HEAD`,
 * `KONOR_REPLAY_TOO_LONG`, `KONOR_KERNEL_FOLD_VERSION` and journal errors, such as `KONOR_JOURNAL_COMPACTED` for
 * compacted history.
 */
export async function openReplay(
  registry: Registry,
  journal: ReplayedJournal,
  seq: number,
  { fromStart = false, pace, recordsMax = Infinity }: ReplayOptions = {},
): Promise<Replay> {
  await refuseBeyondHead(journal, seq)
  const kernel = registry.createKernel()
  const checkpoint = fromStart ? undefined : await attestedCheckpoint(journal, seq)
  const records = seq - (checkpoint?.seq ?? 0)
  if (records > recordsMax) {
    throw new KonorError(
      'KONOR_REPLAY_TOO_LONG',
      `record ${seq} is ${records} records after the previous checkpoint: the replay limit is ${recordsMax}`,
      { details: { seq, checkpointSeq: checkpoint?.seq ?? 0, recordsMax } },
    )
  }
  if (checkpoint !== undefined) restore(kernel, checkpoint)
  return new Replay(kernel, journal, pace)
}

/** Throws `KONOR_REPLAY_BEYOND_HEAD` if record `seq` does not exist yet. */
export async function refuseBeyondHead(journal: ReplayedJournal, seq: number): Promise<void> {
  const head = await journal.head()
  if (seq <= head.seq) return
  const message = `record ${seq} does not exist: the journal ends at ${head.seq}`
  throw new KonorError('KONOR_REPLAY_BEYOND_HEAD', message, { details: { seq, headSeq: head.seq } })
}

/** Replays a journal up to `seq`. A simulation can continue from the resulting kernel. */
export async function stateAt(
  registry: Registry,
  journal: ReplayedJournal,
  seq: number,
  options: ReplayOptions = {},
): Promise<Replay> {
  const replay = await openReplay(registry, journal, seq, options)
  await replay.foldTo(seq)
  return replay
}

async function attestedCheckpoint(journal: ReplayedJournal, seq: number): Promise<Checkpoint | undefined> {
  for (let atSeq = seq; ;) {
    const checkpoint = await journal.getCheckpoint(atSeq)
    if (checkpoint === undefined || (await isAttested(journal, checkpoint))) return checkpoint
    atSeq = checkpoint.seq - 1
  }
}

async function isAttested(journal: ReplayedJournal, { seq, stateHash, state }: Checkpoint): Promise<boolean> {
  if (digestOfBytes(state) !== stateHash) return false
  for await (const record of journal.read(seq + 1, seq + READ_AHEAD_RECORDS))
    if (recordedHashes(record).some(named => named.seq === seq && named.stateHash === stateHash)) return true
  return false
}

function restore(kernel: Kernel, { seq, state }: Checkpoint): void {
  kernel.restore(state)
  const of = kernel.position.seq
  if (of === seq) return
  throw damagedJournal(`its checkpoint at record ${seq} contains the state at ${of}`, { seq, of })
}
