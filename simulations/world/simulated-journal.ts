import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { AppendRequest, Journal, JournalHead, JournalRecord } from '../../runtime/journal/journal.ts'
import { MemoryDisk, MemoryJournal } from '../../runtime/journal/memory-journal.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Program } from './program.ts'

/** How the journal's disk behaves now. Faults change it. */
export interface JournalConditions {
  /** Mean time of a durable append, exponentially distributed. */
  appendMs: number
  /** No room: an append is refused and nothing is written. */
  isFull: boolean
  /** Share of appends of which the writer is not told whether they happened. */
  ambiguous: number
}

/** What an append takes at least, and what it takes more on average while nothing is wrong. */
export const FIRST_TRY_MS = 0.2
export const USUAL_APPEND_MS = 1
/** No append takes longer, however slow the disk is: what slows it would outlast itself by as much. */
const APPEND_MS_MAX = 10_000

/** The time of one append on a log that several write, exponentially distributed. */
export function drawAppendMs(random: SeededRandom, meanMs: number): number {
  return Math.min(APPEND_MS_MAX, -Math.log(1 - random.fraction()) * meanMs)
}

const GOOD_JOURNAL: JournalConditions = {
  appendMs: USUAL_APPEND_MS,
  isFull: false,
  ambiguous: 0,
}

/** What was durable, and is gone because an operator restored an older backup. */
export interface LostRecords {
  /** True time of the restore, and of the backup. */
  readonly atMs: number
  readonly keptMs: number
  /** The last record that the backup held. */
  readonly keptSeq: number
  readonly records: readonly JournalRecord[]
  readonly writtenAtMs: readonly number[]
}

/** What outlives the lives of a central: its records. */
export class JournalStore {
  readonly disk = new MemoryDisk()
  readonly conditions: JournalConditions = { ...GOOD_JOURNAL }
  readonly random: SeededRandom
  /** What the next timeline is called, above that one: a restore names it by its own clock. */
  nameTimeline: (above: number) => number = above => above + 1
  /** True time at which each record became durable. */
  readonly writtenAtMs: number[] = []
  /** Told of each append as it is asked for, in the very event in which its records were made. */
  onAsked: (request: AppendRequest, program: Program) => void = () => {}
  /** What restores took away, the earliest first. */
  readonly restores: LostRecords[] = []
  /** How many blobs there were when each record was written. */
  readonly #blobCounts: number[] = []

  constructor(random: SeededRandom) {
    this.random = random
  }

  /**
   * No central has led on it since it was restored. The operators of a simulation always let the next one take over.
   */
  get isRestored(): boolean {
    return this.disk.head().timeline > (this.disk.records.at(-1)?.timeline ?? Infinity)
  }

  appended(nowMs: number): void {
    while (this.writtenAtMs.length < this.disk.records.length) {
      this.writtenAtMs.push(nowMs)
      this.#blobCounts.push(this.disk.blobs.size)
    }
  }

  /** A restore of the backup that was made at `keptMs`. Answers the last record that it holds. */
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
    this.#forgetAfter(kept)
    // That of the restore before goes as well: the backup knows nothing of it.
    this.disk.timeline = this.disk.records.at(-1)?.timeline ?? 1
    this.disk.beginTimeline(this.nameTimeline(this.disk.head().timeline))
    return kept
  }

  #forgetAfter(keptSeq: number): void {
    for (const { id } of this.disk.records.splice(keptSeq)) this.disk.seqById.delete(id)
    this.writtenAtMs.length = this.disk.records.length
    this.#blobCounts.length = this.disk.records.length
    this.disk.checkpoints = this.disk.checkpoints.filter(({ seq }) => seq <= keptSeq)
  }
}

/**
 * The journal of one life of a central, on a store that may be slow, full or unclear. An append
 * that is under way when the program ends has happened or not, as chance has it.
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
          // Another one has written meanwhile: it has not happened.
          () => {},
        )
  })
  const later = (delayMs: number): Promise<void> => new Promise(resolve => program.later(delayMs, resolve))
  return {
    head: () => inner.head(),
    async append(request: AppendRequest): Promise<JournalHead> {
      store.onAsked(request, program)
      pending.add(request)
      await later(FIRST_TRY_MS + program.machine.world.around(random, conditions.appendMs))
      pending.delete(request)
      if (conditions.isFull) throw new KonorError('KONOR_JOURNAL_FULL', "the journal's disk is full")
      const isUnclear = conditions.ambiguous > 0 && random.fraction() < conditions.ambiguous
      if (isUnclear && random.fraction() < 0.5) throw unclear()
      const head = await inner.append(request)
      const { world } = program.machine
      store.appended(world.nowMs)
      for (const { payload } of request.records)
        world.trace.note(world.nowMs, 'append', program.name, payload)
      if (isUnclear) throw unclear()
      return head
    },
    read: (fromSeq, toSeq) => inner.read(fromSeq, toSeq),
    find: id => inner.find(id),
    getBlob: digest => inner.getBlob(digest),
    getCheckpoint: atSeq => inner.getCheckpoint(atSeq),
    putCheckpoint: checkpoint => inner.putCheckpoint(checkpoint),
    close: () => inner.close(),
  }
}

/** Nobody said whether an append happened. */
export function unclear(): KonorError {
  return new KonorError('KONOR_JOURNAL_AMBIGUOUS', 'no response to the append, so its outcome is unknown')
}
