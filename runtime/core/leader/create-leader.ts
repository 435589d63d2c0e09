import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { type CommandOrder, compareOrder } from '../../../actors/vocabulary/command-order.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { newTimeline } from '../../journal/new-timeline.ts'
import type { Input, Reply } from '../kernel/input.ts'
import type { Position } from '../kernel/kernel-state.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import type { AppendRequest, Journal } from '../../journal/journal.ts'
import { BlobCache, NeededBlobs } from './blobs.ts'
import { DeadlineTimer, type Due, JournalClock } from './deadline-timer.ts'
import { FACTS_PER_RECORD_MAX, FoldAhead, type PendingRecord, type WaitingInput } from './fold-ahead.ts'
import type { Folded, LeaderOptions, Preparation, Prepared, Recorded, RunningLeader } from './leader.ts'
import { Evaluations, Turns } from './evaluations.ts'
import { Registry } from './registry.ts'

/** Inputs that may wait to be folded: past it a sender is told to come back. */
export const INPUTS_WAITING_MAX = 10_000
/** Controls that may wait beyond those. */
const CONTROLS_WAITING_MAX = 1_000
/** Inputs folded ahead of one append. */
const BATCH_MAX = 512
/** Starts leading: the journal's head must already carry this leader's epoch. */
export function createLeader(options: LeaderOptions): RunningLeader {
  return new EmbeddedLeader(options)
}

class EmbeddedLeader implements RunningLeader {
  readonly #options: LeaderOptions
  readonly #blobs = new BlobCache()
  readonly #deadlines: DeadlineTimer
  readonly #time: JournalClock
  readonly #queue: WaitingInput[] = []
  readonly #listeners = new Set<(folded: Folded) => void>()
  readonly #turns = new Turns()
  #order: CommandOrder
  #running: Promise<void> | undefined
  #stopped: KonorError | undefined
  #isDeposed = false

  constructor(options: LeaderOptions) {
    this.#options = options
    this.#order = { timeline: options.timeline, epoch: options.epoch }
    this.#time = new JournalClock(options.clock, options.kernel.position.timeMs)
    this.#deadlines = new DeadlineTimer({
      clock: options.clock,
      time: this.#time,
      holdMs: options.holdDeadlinesMs,
      most: FACTS_PER_RECORD_MAX,
      onDue: due => this.#foldDue(due),
    })
    for (const record of options.kernel.state.actors()) this.#deadlines.note(record)
  }

  get registry(): Registry {
    return this.#options.registry
  }

  get view() {
    return this.#options.kernel.state
  }

  get seals(): Seals {
    return this.#options.seals
  }

  get evaluator() {
    return this.#options.evaluator
  }

  get position(): Position {
    return this.#options.kernel.position
  }

  get order(): CommandOrder {
    return this.#order
  }

  get waiting(): number {
    return this.#queue.length
  }

  submit(prepare: (preparation: Preparation) => Prepared, isControl = false): Promise<Recorded> {
    const roomMore = isControl ? CONTROLS_WAITING_MAX : 0
    if (this.evaluator === undefined) return this.#enqueue(false, prepare, roomMore)
    const evaluations = new Evaluations(this.evaluator)
    const attempt = () => this.#enqueue(false, given => evaluations.prepare(given, prepare), roomMore)
    return evaluations.settle(attempt, this.#turns)
  }

  submitFact(input: Input, anew = (): Input => input): Promise<Recorded> {
    return this.#enqueue(true, () => ({ input: anew() }))
  }

  dryRun<Made extends Prepared>(prepare: (preparation: Preparation) => Made): Promise<Made> {
    if (this.evaluator === undefined) return this.#dryRun(prepare)
    const evaluations = new Evaluations(this.evaluator)
    return evaluations.settle(() => this.#dryRun(given => evaluations.prepare(given, prepare)))
  }

  async #dryRun<Made extends Prepared>(prepare: (preparation: Preparation) => Made): Promise<Made> {
    const needed = new NeededBlobs(digest => this.getBlob(digest))
    for (;;) {
      if (this.#stopped !== undefined) throw this.#stopped
      const { made, missing } = this.#tryOut(prepare, needed)
      if (made !== undefined) return made
      await needed.load(missing)
    }
  }

  onFolded(listener: (folded: Folded) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    return this.#blobs.load(digest, missing => this.#options.journal.getBlob(missing))
  }

  blobAtHand(digest: Digest): Uint8Array | undefined {
    return this.#blobs.get(digest)
  }

  async fence(above: CommandOrder): Promise<void> {
    if (compareOrder(above, this.#order) <= 0) return
    const { timeline, epoch } = this.#order
    // This journal lacks what was told there: what it goes on with must not bear the same names.
    this.#order = {
      timeline: newTimeline(Math.max(timeline, above.timeline), this.#options),
      epoch: Math.max(epoch, above.epoch) + 1,
    }
    await this.submit(() => ({
      input: { route: 'claim', by: 'system', scopes: ['system'], body: { ...this.#order } },
    }))
  }

  depose(cause: unknown): void {
    if (this.#stopped !== undefined) return
    this.#isDeposed = true
    this.#stopped = noLeader(
      isKonorError(cause, 'KONOR_ENGINE_LOOKING')
        ? cause.message
        : 'the journal has failed or has another writer',
    )
    this.#deadlines.stop()
    for (const waiting of this.#queue.splice(0)) waiting.reject(this.#stopped)
    this.#options.onDeposed(cause)
  }

  async stop(): Promise<void> {
    this.#stopped ??= noLeader('this central is stopping')
    this.#deadlines.stop()
    await this.#running
  }

  #enqueue(fact: boolean, prepare: WaitingInput['prepare'], roomMore = 0): Promise<Recorded> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped)
    if (this.#queue.length >= INPUTS_WAITING_MAX + roomMore) return Promise.reject(queueFull())
    return new Promise((resolve, reject) => {
      this.#queue.push({ fact, prepare, resolve, reject })
      this.#running ??= this.#run()
    })
  }

  async #run(): Promise<void> {
    // One turn later, so that what arrives together is folded together.
    await Promise.resolve()
    while (this.#queue.length > 0) {
      const batch = this.#queue.splice(0, BATCH_MAX)
      try {
        await this.#runBatch(batch)
      } catch (cause) {
        for (const waiting of batch) waiting.reject(cause)
        this.depose(cause)
      }
    }
    // In the same turn as the last look at the queue: an input that came between the two would wait for the next one.
    this.#running = undefined
  }

  async #runBatch(batch: readonly WaitingInput[]): Promise<void> {
    const { faults } = this.#options
    faults.hit('engine.before-fold')
    const folding = this.#foldAhead()
    const { rest, needed } = folding.fold(batch)
    faults.hit('engine.after-fold')
    if (folding.pending.length > 0) await this.#append(folding)
    // What could not be prepared goes first, in its order, as soon as its blobs are at hand.
    this.#queue.unshift(...rest)
    await this.#load(needed, rest[0])
  }

  #foldAhead(): FoldAhead {
    return new FoldAhead(this.#options, {
      order: this.#order,
      timeMs: () => this.#time.nowMs(),
      blob: digest => this.#blobs.get(digest),
    })
  }

  /** Folds an input ahead, and leaves it there. Without `made` the blobs that are `missing` have to be read first. */
  #tryOut<Made extends Prepared>(
    prepare: (preparation: Preparation) => Made,
    needed: NeededBlobs,
  ): { readonly made?: Made; readonly missing: readonly Digest[] } {
    const made: Made[] = []
    const refused: unknown[] = []
    const waiting: WaitingInput = {
      fact: false,
      needed,
      prepare(preparation) {
        const prepared = prepare(preparation)
        made.push(prepared)
        return prepared
      },
      resolve() {},
      reject: why => refused.push(why),
    }
    const folding = this.#foldAhead()
    const { needed: missing } = folding.fold([waiting])
    const [reply] = folding.pending.flatMap(({ replies }) => replies.map(one => one.reply))
    if (reply?.ok === false) throw refusalOf(reply)
    if (refused.length > 0) throw refused[0]
    const [first] = made
    return first === undefined ? { missing } : { made: first, missing }
  }

  async #append({ pending, draft, load }: FoldAhead): Promise<void> {
    const { journal, kernel, faults, logger } = this.#options
    const fresh = [...load.blobs.values()]
    const startedMs = this.#options.clock.monotonicMs()
    try {
      await appendSettled(journal, {
        expectedSeq: this.position.seq,
        records: pending.map(record => record.draft),
        blobs: fresh,
      })
    } catch (cause) {
      // Nothing of the batch is durable: its draft is dropped, and with it every change. If another central has written
      // meanwhile, that is no fault of the request: the other one will take it.
      const isOutrun = isKonorError(cause, 'KONOR_JOURNAL_CONFLICT')
      const told = isOutrun ? noLeader('another central has written to the journal') : cause
      for (const { replies, refused } of pending)
        for (const { waiting } of [...replies, ...refused]) waiting.reject(told)
      // Nothing was written, and what comes next may be smaller.
      if (isKonorError(cause, 'KONOR_JOURNAL_TOO_LARGE')) return
      if (cause instanceof KonorError && cause.spec.retryable && !this.#isDeposed) {
        logger.error({ code: cause.code }, 'the journal rejected an append; no change was accepted')
        this.#options.onRefused?.(cause)
        return
      }
      throw cause
    }
    // The records are durable, but another central may lead by now: callers learn from that one what became of them.
    if (this.#isDeposed) throw noLeader('another central may be the leader')
    this.#options.onAppended?.({
      durationMs: this.#options.clock.monotonicMs() - startedMs,
      bytes: pending.reduce(
        (sum, { draft: { payload, outputs } }) => sum + payload.length + outputs.length,
        0,
      ),
      inputs: pending.map(({ replies }) => replies.length),
    })
    for (const { digest, bytes } of fresh) this.#blobs.set(digest, bytes)
    const last = pending.at(-1)
    if (last !== undefined) kernel.commit(draft, last.position)
    faults.hit('engine.before-reply')
    for (const record of pending) this.#publish(record)
    this.#deadlines.arm()
  }

  #publish({ position, outputs, changed, replies, refused, draft }: PendingRecord): void {
    for (const address of changed) {
      const record = this.view.get(address)
      if (record !== undefined) this.#deadlines.note(record)
    }
    const { timeline, seq } = position
    for (const { waiting, reply } of replies) {
      if (reply.ok) waiting.resolve({ body: reply.body, timeline, seq })
      else waiting.reject(refusalOf(reply))
    }
    for (const { waiting, why } of refused) waiting.reject(why)
    const folded: Folded = { timeline, seq, wallMs: draft.wallMs, outputs, changed }
    for (const listener of this.#listeners) {
      try {
        listener(folded)
      } catch (cause) {
        this.#options.logger.error({ err: cause, seq }, 'a record listener threw an error')
      }
    }
  }

  /** Reads what the first of the queue needs. What cannot be read harms that one alone. */
  async #load(digests: readonly Digest[], first: WaitingInput | undefined): Promise<void> {
    if (first === undefined || digests.length === 0) return
    first.needed ??= new NeededBlobs(digest => this.getBlob(digest))
    try {
      await first.needed.load(digests)
    } catch (cause) {
      if (this.#queue[0] === first) this.#queue.shift()
      first.reject(cause)
    }
  }

  #foldDue(due: readonly Due[]): void {
    for (const one of due) {
      const { address, timer } = one
      if (this.view.get(address)?.deadlines[timer] === undefined) continue
      this.submitFact({ route: 'timer', by: 'system', scopes: ['system'], body: { address, timer } }).catch(
        (cause: unknown) => {
          this.#options.logger.error({ err: cause, address, timer }, 'cannot record a deadline')
          // The deadline is still in the state and still due: it must not be forgotten because a disk or a queue was
          // full.
          this.#deadlines.retryLater(one)
        },
      )
    }
  }
}

function refusalOf({ refusal }: Extract<Reply, { readonly ok: false }>): KonorError {
  return new KonorError(refusal.code, refusal.message, { details: refusal.details ?? {} })
}

function noLeader(why: string): KonorError {
  return new KonorError('KONOR_ENGINE_NO_LEADER', `cannot accept writes: ${why}`)
}

function queueFull(): KonorError {
  return new KonorError(
    'KONOR_ENGINE_QUEUE_FULL',
    `the write queue is full (${INPUTS_WAITING_MAX} inputs): retry later`,
    {
      details: { bound: 'INPUTS_WAITING_MAX', max: INPUTS_WAITING_MAX },
    },
  )
}

/**
 * Appends, and settles an ambiguous outcome before anything else is appended: the record is looked for by its id. It
 * is there: the append succeeded. It is not: nothing was written, since an append is all or nothing; the leader goes on
 * and the request may be repeated (`KONOR_JOURNAL_IO`). When it cannot be looked for, nobody knows, and nobody may be
 * told that it did not happen: it stays `KONOR_JOURNAL_AMBIGUOUS`, and the leader ends.
 */
export async function appendSettled(journal: Journal, request: AppendRequest): Promise<void> {
  try {
    await journal.append(request)
  } catch (cause) {
    if (!isKonorError(cause, 'KONOR_JOURNAL_AMBIGUOUS')) throw cause
    if (await hasHappened(journal, request)) return
    throw new KonorError('KONOR_JOURNAL_IO', 'the write was not stored: retry the request', { cause })
  }
}

async function hasHappened(journal: Journal, { records: [first] }: AppendRequest): Promise<boolean> {
  try {
    return first !== undefined && (await journal.find(first.id)) !== undefined
  } catch (cause) {
    const message =
      'the journal is unreachable, and the write may have been stored: check its result before you retry'
    throw new KonorError('KONOR_JOURNAL_AMBIGUOUS', message, { cause })
  }
}
