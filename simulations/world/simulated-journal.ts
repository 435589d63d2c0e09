import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { AppendRequest, Journal, JournalRecord } from '../../runtime/journal/journal.ts'
import { MemoryDisk, MemoryJournal } from '../../runtime/journal/memory-journal.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Program } from './program.ts'

/** The current behaviour of the journal's disk. Faults change it. */
export interface JournalConditions {
  /** Mean latency of a durable append, exponentially distributed. */
  appendMs: number
  /** Rejects appends without writing anything. */
  isFull: boolean
  /** Fraction of appends whose outcome is unknown to the writer. */
  ambiguous: number
}

/** Minimum append latency, and the mean additional latency without faults. */
export const FIRST_TRY_MS = 0.2
export const USUAL_APPEND_MS = 1
/** Caps an append's latency, so that a slow-disk fault does not long outlast its end. */
const APPEND_MS_MAX = 10_000

/** Draws an exponentially distributed append latency for a shared log. */
export function drawAppendMs(random: SeededRandom, meanMs: number): number {
  return Math.min(APPEND_MS_MAX, random.exponential(meanMs))
}

const HEALTHY_JOURNAL: JournalConditions = {
  appendMs: USUAL_APPEND_MS,
  isFull: false,
  ambiguous: 0,
}

/** Durable records that a restore of an older backup discarded. */
export interface LostRecords {
  /** True times of the restore and of the backup. */
  readonly atMs: number
  readonly keptMs: number
  /** Sequence number of the last record in the backup. */
  readonly keptSeq: number
  readonly records: readonly JournalRecord[]
  readonly writtenAtMs: readonly number[]
}

/** The journal's storage, which survives restarts of central. */
export class JournalStore {
  readonly disk = new MemoryDisk()
  readonly conditions: JournalConditions = { ...HEALTHY_JOURNAL }
  readonly random: SeededRandom
  /** Returns a new journal timeline ID greater than `above`. A restore derives it from its own clock. */
  nameTimeline: (above: number) => number = above => above + 1
  /** True time at which each record became durable. */
  readonly writtenAtMs: number[] = []
  /** Called when an append is requested, in the same event that created its records. */
  onAppendRequested: (request: AppendRequest, program: Program) => void = () => {}
  /** The records that each restore discarded, oldest first. */
  readonly restores: LostRecords[] = []
  /** Number of blobs at the time each record was written. */
  readonly #blobCounts: number[] = []

  constructor(random: SeededRandom) {
    this.random = random
  }

  /** Whether no central has led since the last restore. Simulated operators always let the next central take over. */
  get isRestored(): boolean {
    return this.disk.head().timeline > (this.disk.records.at(-1)?.timeline ?? Infinity)
  }

  appended(nowMs: number): void {
    while (this.writtenAtMs.length < this.disk.records.length) {
      this.writtenAtMs.push(nowMs)
      this.#blobCounts.push(this.disk.blobs.size)
    }
  }

  /** Restores the backup taken at `keptMs`. Returns the sequence number of its last record. */
  restoreOlder(nowMs: number, keptMs: number): number {
    this.appended(nowMs)
    const kept = this.writtenAtMs.findLastIndex(atMs => atMs <= keptMs) + 1
    const lost = this.disk.records.slice(kept)
    this.restores.push({
      atMs: nowMs,
      keptMs,
      keptSeq: kept,
      records: lost,
      writtenAtMs: this.writtenAtMs.slice(kept),
    })
    const blobs = [...this.disk.blobs.keys()].slice(this.#blobCounts[kept - 1] ?? 0)
    for (const digest of blobs) this.disk.blobs.delete(digest)
    this.#truncateAfter(kept)
    // Also discard the timeline of any previous restore, which the backup does not contain.
    this.disk.timeline = this.disk.records.at(-1)?.timeline ?? 1
    this.disk.beginTimeline(this.nameTimeline(this.disk.head().timeline))
    return kept
  }

  #truncateAfter(keptSeq: number): void {
    for (const { id } of this.disk.records.splice(keptSeq)) this.disk.seqById.delete(id)
    this.writtenAtMs.length = this.disk.records.length
    this.#blobCounts.length = this.disk.records.length
    this.disk.checkpoints = this.disk.checkpoints.filter(({ seq }) => seq <= keptSeq)
  }
}

/**
 * Opens the journal for one run of central, on a store that may be slow, full or ambiguous. An append in flight when
 * the program ends succeeds or not at random.
 */
export function openSimulatedJournal(store: JournalStore, program: Program): Journal {
  const { conditions, random, disk } = store
  const inner = new MemoryJournal({ disk, faults: program.faults })
  const pending = new Set<AppendRequest>()
  program.onEnd(end => {
    for (const request of pending)
      if (end !== 'power' && random.fraction() < 0.5)
        inner.append(request).then(
          () => store.appended(program.machine.world.nowMs),
          // Another writer appended first, so this append failed.
          () => {},
        )
  })
  return withAppend(inner, async request => {
    store.onAppendRequested(request, program)
    pending.add(request)
    await program.wait(FIRST_TRY_MS + program.machine.world.exponentialDelayMs(random, conditions.appendMs))
    pending.delete(request)
    if (conditions.isFull) throw new KonorError('KONOR_JOURNAL_FULL', "the journal's disk is full")
    const isAmbiguous = conditions.ambiguous > 0 && random.fraction() < conditions.ambiguous
    if (isAmbiguous && random.fraction() < 0.5) throw ambiguousAppendError()
    const head = await inner.append(request)
    const { world } = program.machine
    store.appended(world.nowMs)
    for (const { payload } of request.records)
      world.trace.record(world.nowMs, 'append', program.name, payload)
    if (isAmbiguous) throw ambiguousAppendError()
    return head
  })
}

/** Returns the error for an append with an unknown outcome. */
export function ambiguousAppendError(): KonorError {
  return new KonorError('KONOR_JOURNAL_AMBIGUOUS', 'no response to the append, so its outcome is unknown')
}

/** Returns a view of `inner` that has a different `append`. */
export function withAppend(inner: Journal, append: Journal['append']): Journal {
  return {
    head: () => inner.head(),
    append,
    read: (fromSeq, toSeq) => inner.read(fromSeq, toSeq),
    find: id => inner.find(id),
    getBlob: digest => inner.getBlob(digest),
    getCheckpoint: atSeq => inner.getCheckpoint(atSeq),
    putCheckpoint: checkpoint => inner.putCheckpoint(checkpoint),
    close: () => inner.close(),
  }
}
