import { cutSeqFor, type History, sweepBlobs } from '../../../journal/retention.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import type { Journal } from '../../../journal/journal.ts'
import type { KernelState } from '../../../core/kernel/kernel-state.ts'
import { encodeCheckpoint } from './encode-checkpoint.ts'
import { READ_AHEAD_RECORDS } from '../../../core/replay/records-ahead.ts'

/** Interval between checks for records to archive or delete. */
const MAINTENANCE_INTERVAL_MS = 60 * 60 * 1_000
/** Skips the first minute, in which agents reconnect. */
const FIRST_AFTER_MS = 60 * 1_000
/** Pause after each batch, which leaves the disk and CPU to central's other work. */
const PAUSE_MS = 100

export interface MaintenanceOptions {
  readonly history: History
  readonly clock: Clock
  readonly logger: Logger
  /**
   * History retention in journal time, which advances only while a central runs. If omitted, all history is retained.
   */
  readonly keepHistoryMs?: number
  /** In a high availability cluster, only the leader maintains the journal. Omitted for a single central. */
  isLeader?(): boolean
}

export interface Maintenance {
  /** Runs any due maintenance now. */
  run(): Promise<void>
  /** Stops after the current batch. */
  stop(): Promise<void>
}

class Stopped extends Error {}

/**
 * Compacts the journal while central runs. Archives old records if the journal supports archives. If retention is set,
 * deletes older history and unreferenced blobs. Works in crash-safe batches, and appends continue between them. A
 * failure is logged and retried on the next run.
 */
export function startMaintenance(options: MaintenanceOptions): Maintenance {
  const { clock, logger } = options
  let isStopped = false
  // Sweep again after every start, because a crash may have occurred between the deletion and the sweep.
  let sweptSeq = 0
  let underWay = Promise.resolve()
  let cancel: () => void = () => undefined
  const between = async (): Promise<void> => {
    if (!isStopped) await new Promise<void>(resolve => void clock.startTimer(PAUSE_MS, resolve))
    if (isStopped) throw new Stopped()
  }
  const run = (): Promise<void> => {
    underWay = underWay
      .then(async () => {
        if (options.isLeader?.() !== false) sweptSeq = await compactAndSweep(options, sweptSeq, between)
      })
      .catch((err: unknown) => {
        if (!(err instanceof Stopped)) logger.warn({ err }, 'journal maintenance failed; will retry')
      })
    return underWay
  }
  const wait = (delayMs: number): void => {
    cancel = clock.startTimer(delayMs, () => {
      void run().then(() => {
        if (!isStopped) wait(MAINTENANCE_INTERVAL_MS)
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

/** Returns the sequence number up to which history is deleted and swept. `sweptSeq` is the previous result. */
async function compactAndSweep(
  { history, logger, keepHistoryMs }: MaintenanceOptions,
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
 * Records between checkpoints. A restart replays at most this many, plus those written while a checkpoint was created.
 */
export const CHECKPOINT_RECORDS = 10_000

/**
 * One record can change thousands of actors. A checkpoint is also due after this many changes per actor, and at least
 * the minimum. That is about three rollouts to every node.
 */
const CHANGES_PER_ACTOR = 2
const CHANGES_MIN = 20_000
/** Encoding a large state slows central, so that checkpoint waits until no record has been this large for a while. */
const BURST_CHANGES_MIN = 16
const QUIET_MS = 1_000
/** At this many times the changes that make it due, a checkpoint no longer waits. */
const OVERDUE_FACTOR = 4

/** A replay must find the checkpoint's record soon after its state, so the encoding then no longer pauses. */
const PAUSING_RECORDS_MAX = READ_AHEAD_RECORDS / 2

/** Checkpoints per retention period. History can outlive the period by at most one checkpoint interval. */
const CHECKPOINTS_PER_HISTORY = 8

export interface CheckpointerOptions {
  readonly leader: SealingLeader
  readonly state: KernelState
  readonly journal: Journal
  readonly logger: Logger
  /** Sequence number of the newest checkpoint, or 0. */
  readonly lastSeq: number
  readonly everyRecords?: number
  /** Without it, changes of actors cause a checkpoint only once it is overdue. */
  readonly clock?: Clock
  /**
   * See `MaintenanceOptions.keepHistoryMs`. History is truncated only at checkpoints, so an idle journal needs them
   * too.
   */
  readonly keepHistoryMs?: number
}

export interface Checkpointer {
  /** Creates a checkpoint now, if anything was recorded since the last one. */
  take(): Promise<void>
  stop(): void
}

/**
 * Creates a checkpoint after a number of records or changes, or an interval. Stores the state's canonical bytes outside
 * the hash chain, and their hash as a record in it. A failure only makes the next restart slower.
 */
export function startCheckpointer(options: CheckpointerOptions): Checkpointer {
  const { leader, state, journal, logger, everyRecords = CHECKPOINT_RECORDS } = options
  const everyMs = (options.keepHistoryMs ?? Infinity) / CHECKPOINTS_PER_HISTORY
  let lastSeq = options.lastSeq
  // The age of the existing checkpoint is unknown, so the first record triggers a new one.
  let lastAtMs = -Infinity
  // The replayed changes count too. Each actor's last one is known.
  let changes = [...state.actors()].filter(({ changedSeq }) => changedSeq > lastSeq).length
  let cancelQuiet: (() => void) | undefined
  let underWay: Promise<void> | undefined
  let isStopped = false
  let encoding: { readonly seq: number; hurry(): void } | undefined
  const take = async (): Promise<void> => {
    changes = 0
    const { timeMs } = state.position
    const hurried = new Promise<void>(hurry => void (encoding = { seq: state.position.seq, hurry }))
    if (isStopped) encoding?.hurry()
    const checkpoint = await encodeCheckpoint(state, () => Promise.race([hurried, leader.pacer.pause()]))
    const { seq, stateHash } = checkpoint
    await leader.submit(() => ({
      input: { route: 'checkpoint', by: 'system', scopes: ['system'], body: { seq, stateHash } },
    }))
    await journal.putCheckpoint(checkpoint)
    // The checkpoint's own record must not trigger another one.
    lastSeq = seq + 1
    lastAtMs = timeMs
    logger.info({ seq, sizeBytes: checkpoint.state.length }, 'created a checkpoint')
  }
  const isDue = (): boolean => {
    const { seq, timeMs } = state.position
    return seq - lastSeq >= everyRecords || (seq > lastSeq && timeMs - lastAtMs > everyMs)
  }
  const start = (): void => {
    underWay ??= take()
      .catch((cause: unknown) =>
        logger.warn({ err: cause }, 'checkpoint failed; will retry at the next interval'),
      )
      .finally(() => {
        underWay = undefined
      })
  }
  const hasManyChanges = (factor = 1): boolean =>
    changes >= factor * CHANGES_MIN && changes >= factor * CHANGES_PER_ACTOR * state.actorCount()
  const unsubscribe = leader.onFolded(({ changed }) => {
    if (encoding && state.position.seq - encoding.seq > PAUSING_RECORDS_MAX) encoding.hurry()
    changes += changed.size
    if (isDue() || hasManyChanges(OVERDUE_FACTOR)) return start()
    if (!hasManyChanges() || (cancelQuiet !== undefined && changed.size < BURST_CHANGES_MIN)) return
    cancelQuiet?.()
    cancelQuiet = options.clock?.startTimer(QUIET_MS, () => {
      cancelQuiet = undefined
      if (hasManyChanges()) start()
    })
  })
  return {
    async take() {
      await underWay
      if (state.position.seq > lastSeq) await take()
    },
    stop() {
      isStopped = true
      encoding?.hurry()
      unsubscribe()
      cancelQuiet?.()
    },
  }
}
