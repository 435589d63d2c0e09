import { cutSeqFor, type History, sweepBlobs } from '../../../journal/retention.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { digestOfBytes } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { Journal } from '../../../journal/journal.ts'
import type { KernelState } from '../../../core/kernel/kernel-state.ts'
import { encodeState } from '../../../core/kernel/state-codec.ts'

/** Between two looks at whether there is something to archive or to drop. */
const UPKEEP_EVERY_MS = 60 * 60 * 1_000
/** Not in the first minute, in which agents come back. */
const FIRST_AFTER_MS = 60 * 1_000
/** After each piece of work the central has the disk and the processor to itself for so long. */
const REST_MS = 100

export interface UpkeepOptions {
  readonly history: History
  readonly clock: Clock
  readonly logger: Logger
  /** How much history is kept, in journal time, which goes on only while a central runs. Left out: all of it. */
  readonly keepHistoryMs?: number
  /** Of several centrals only the leader looks after the journal. Left out: this central is alone. */
  leads?(): boolean
}

export interface Upkeep {
  /** Does now what is due. */
  run(): Promise<void>
  /** Ends after the piece of work that is under way. */
  stop(): Promise<void>
}

class Stopped extends Error {}

/**
 * Keeps a journal small while its central runs: moves old records into archives where it has those, and, when it was
 * told to keep only so much history, drops what is older with the blobs that nothing names any more. It works in
 * pieces between which appends go on, each of which may be cut short by a crash. A failure is told, and tried
 * again with the next look.
 */
export function startUpkeep(options: UpkeepOptions): Upkeep {
  const { clock, logger } = options
  let isStopped = false
  // After a start it is not known whether a crash came between the drop and the sweep: it is swept again.
  let sweptSeq = 0
  let underWay = Promise.resolve()
  let cancel: () => void = () => undefined
  const between = async (): Promise<void> => {
    if (!isStopped) await new Promise<void>(resolve => void clock.startTimer(REST_MS, resolve))
    if (isStopped) throw new Stopped()
  }
  const run = (): Promise<void> => {
    underWay = underWay
      .then(async () => {
        if (options.leads?.() !== false) sweptSeq = await tidy(options, sweptSeq, between)
      })
      .catch((err: unknown) => {
        if (!(err instanceof Stopped)) logger.warn({ err }, 'journal maintenance failed; will retry')
      })
    return underWay
  }
  const wait = (delayMs: number): void => {
    cancel = clock.startTimer(delayMs, () => {
      void run().then(() => {
        if (!isStopped) wait(UPKEEP_EVERY_MS)
      })
    })
  }
  wait(FIRST_AFTER_MS)
  return {
    run,
    async stop() {
      isStopped = true
      cancel()
      await underWay
    },
  }
}

/** Answers the sequence up to which history is dropped and swept; `sweptSeq` is what the last time answered. */
async function tidy(
  { history, logger, keepHistoryMs }: UpkeepOptions,
  sweptSeq: number,
  between: () => Promise<void>,
): Promise<number> {
  const cutSeq = keepHistoryMs === undefined ? undefined : await cutSeqFor(history, keepHistoryMs)
  const { archivedRecords, anchorSeq } = await history.compact(cutSeq, between)
  if (archivedRecords > 0) logger.info({ records: archivedRecords }, 'archived old records')
  if (anchorSeq === sweptSeq) return anchorSeq
  const { removed, removedBytes } = await sweepBlobs(history, anchorSeq, between)
  logger.info(
    { upToSeq: anchorSeq, blobs: removed, removedBytes },
    'deleted history older than the retention period',
  )
  return anchorSeq
}

/**
 * Records between two checkpoints: what a restart folds at most, besides those of one checkpoint's own
 * making.
 */
export const CHECKPOINT_RECORDS = 10_000

/** Checkpoints in the time for which history is kept: so much of it, at most, is kept longer. */
const CHECKPOINTS_PER_HISTORY = 8

export interface CheckpointerOptions {
  readonly leader: Leader
  readonly state: KernelState
  readonly journal: Journal
  readonly logger: Logger
  /** Sequence of the newest checkpoint, 0 without one. */
  readonly lastSeq: number
  readonly everyRecords?: number
  /** As `UpkeepOptions.keepHistoryMs`: it is cut at checkpoints alone, so a quiet journal needs some of them, too. */
  readonly keepHistoryMs?: number
}

export interface Checkpointer {
  /** Takes one now, if anything was recorded since the last. */
  take(): Promise<void>
  stop(): void
}

/**
 * Takes a checkpoint every so many records, or so often: the state's canonical bytes beside the chain, their hash as a
 * record in it. A failure costs nothing but a longer restart.
 */
export function startCheckpointer(options: CheckpointerOptions): Checkpointer {
  const { leader, state, journal, logger, everyRecords = CHECKPOINT_RECORDS } = options
  const everyMs = (options.keepHistoryMs ?? Infinity) / CHECKPOINTS_PER_HISTORY
  let lastSeq = options.lastSeq
  // How old the one is that was there before is not known: the first record makes another one due.
  let lastAtMs = -Infinity
  let underWay: Promise<void> | undefined
  const take = async (): Promise<void> => {
    const bytes = encodeState(state)
    const { seq, timeMs } = state.position
    const stateHash = digestOfBytes(bytes)
    await leader.submit(() => ({
      input: { route: 'checkpoint', by: 'system', scopes: ['system'], body: { seq, stateHash } },
    }))
    await journal.putCheckpoint({ seq, stateHash, state: bytes })
    // Its own record does not make another one due.
    lastSeq = seq + 1
    lastAtMs = timeMs
    logger.info({ seq, sizeBytes: bytes.length }, 'created a checkpoint')
  }
  const isDue = (): boolean => {
    const { seq, timeMs } = state.position
    return seq - lastSeq >= everyRecords || (seq > lastSeq && timeMs - lastAtMs > everyMs)
  }
  const takeDue = (): void => {
    if (underWay !== undefined || !isDue()) return
    underWay = take()
      .catch((cause: unknown) =>
        logger.warn({ err: cause }, 'checkpoint failed; will retry at the next interval'),
      )
      .finally(() => {
        underWay = undefined
      })
  }
  const unsubscribe = leader.onFolded(takeDue)
  return {
    async take() {
      await underWay
      if (state.position.seq > lastSeq) await take()
    },
    stop: unsubscribe,
  }
}
