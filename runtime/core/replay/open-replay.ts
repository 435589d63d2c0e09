import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Checkpoint } from '../../journal/journal.ts'
import type { Kernel } from '../kernel/kernel.ts'
import { LOOK_AHEAD_RECORDS, namedHashes } from './records-ahead.ts'
import { type Pace, Replay, type ReplayedJournal } from './replay.ts'
import { Registry } from '../leader/registry.ts'

export interface ReplayOptions {
  /** Fold every record from the first, also where a checkpoint would spare it: verifies all of them. */
  readonly fromStart?: boolean
  readonly pace?: Pace
  /** Refuse (`KONOR_REPLAY_TOO_LONG`) to fold more records than this. Default: no bound. */
  readonly recordsMax?: number
}

/**
 * A replay that stands at the newest checkpoint at or below `seq`, or at nothing; go on with `foldTo` or `steps`. A
 * checkpoint is believed only when its bytes have the hash that a record after it names. Throws
 * `KONOR_REPLAY_BEYOND_HEAD`, `KONOR_REPLAY_TOO_LONG`, `KONOR_KERNEL_FOLD_VERSION`, and the journal's errors:
 * `KONOR_JOURNAL_COMPACTED` for history that was dropped.
 */
export async function openReplay(
  registry: Registry,
  journal: ReplayedJournal,
  seq: number,
  { fromStart = false, pace, recordsMax = Infinity }: ReplayOptions = {},
): Promise<Replay> {
  await refuseBeyondHead(journal, seq)
  const kernel = registry.createKernel()
  const checkpoint = fromStart ? undefined : await vouchedCheckpoint(journal, seq)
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

/** `KONOR_REPLAY_BEYOND_HEAD` for a record that there is not yet. */
export async function refuseBeyondHead(journal: ReplayedJournal, seq: number): Promise<void> {
  const head = await journal.head()
  if (seq <= head.seq) return
  const message = `record ${seq} does not exist: the journal ends at ${head.seq}`
  throw new KonorError('KONOR_REPLAY_BEYOND_HEAD', message, { details: { seq, headSeq: head.seq } })
}

/** A kernel with the state of a journal at `seq`: what a simulation continues from. */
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

async function vouchedCheckpoint(journal: ReplayedJournal, seq: number): Promise<Checkpoint | undefined> {
  for (let atSeq = seq; ;) {
    const checkpoint = await journal.getCheckpoint(atSeq)
    if (checkpoint === undefined || (await isVouched(journal, checkpoint))) return checkpoint
    atSeq = checkpoint.seq - 1
  }
}

async function isVouched(journal: ReplayedJournal, { seq, stateHash, state }: Checkpoint): Promise<boolean> {
  if (digestOfBytes(state) !== stateHash) return false
  for await (const record of journal.read(seq + 1, seq + LOOK_AHEAD_RECORDS))
    if (namedHashes(record).some(named => named.seq === seq && named.stateHash === stateHash)) return true
  return false
}

function restore(kernel: Kernel, { seq, state }: Checkpoint): void {
  kernel.restore(state)
  const of = kernel.position.seq
  if (of === seq) return
  const message = `the journal is damaged: its checkpoint at record ${seq} contains the state at ${of}`
  throw new KonorError('KONOR_JOURNAL_CORRUPT', message, { details: { seq, of } })
}
