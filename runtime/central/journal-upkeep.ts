import { cutSeqFor, type History, sweepBlobs } from '../journal/retention.ts'
import type { Clock } from '../ports/clock.ts'
import type { Logger } from '../ports/logger.ts'

/** Between two looks at whether there is something to archive or to drop. */
export const UPKEEP_EVERY_MS = 60 * 60 * 1_000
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
        if (!(err instanceof Stopped))
          logger.warn({ err }, 'the upkeep of the journal failed; it is tried again')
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
    'dropped history that is older than what is kept',
  )
  return anchorSeq
}
