import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { type CommandOrder, compareOrder } from '../../../actors/domain/command-order.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { newTimeline } from '../../journal/new-timeline.ts'
import { outcomeUnknownError } from '../contract/problem.ts'
import type { Input, Reply } from '../kernel/input.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import type { AppendRequest, Journal } from '../../journal/journal.ts'
import { NeededBlobs } from './blobs.ts'
import { firstVerdictsWaitMs } from './first-verdicts.ts'
import { deadlineInput } from './deadline-input.ts'
import { DeadlineTimer, type DueDeadline, JournalClock } from './deadline-timer.ts'
import { FACTS_PER_RECORD_MAX, FoldAhead, type PendingRecord, type WaitingInput } from './fold-ahead.ts'
import { repeatedClaimInput } from './input-of.ts'
import { LEASE_MS } from './lease.ts'
import type { LeaderOptions, RecordedInput, RunningLeader } from './leader.ts'
import { Evaluations, KeyedMutex } from './evaluations.ts'
import type { Preparation, Prepare, Prepared } from './preparation.ts'
import { runYielding, runAtOnce, sliceSize, type SliceLimit } from '../kernel/slices.ts'
import { replyToRepeatedFact } from './repeated-facts.ts'
import { RightOfWay } from './right-of-way.ts'
import { BaseLeader } from './base-leader.ts'
import { Pacer } from '../../lib/pacer.ts'

/** Maximum number of queued inputs. Beyond it, senders get a retryable error (backpressure). */
export const INPUTS_WAITING_MAX = 10_000
/** Additional queue capacity reserved for controls. */
const CONTROLS_WAITING_MAX = 1_000
/** Maximum number of inputs per append (group commit). */
const BATCH_MAX = 512
/** A request that changes this many actors gets its reply in a later turn than its commit. */
const LARGE_REQUEST_CHANGES_MIN = 1_000
const LOST_ROLE = 'this central stopped being the leader while it wrote'

/** Starts the leader. The journal's head must already have this leader's epoch. */
export function createLeader(options: LeaderOptions): RunningLeader {
  return new EmbeddedLeader(options)
}

class EmbeddedLeader extends BaseLeader implements RunningLeader {
  readonly pacer: Pacer
  readonly #options: LeaderOptions
  readonly #deadlines: DeadlineTimer
  readonly #time: JournalClock
  readonly #queue: WaitingInput[] = []
  readonly #mutex = new KeyedMutex()
  readonly #rightOfWay = new RightOfWay()
  #order: CommandOrder
  #running: Promise<void> | undefined
  #stopped: KonorError | undefined
  #isDeposed = false
  /** The start of the last successful append, which proved that no other central was the leader. */
  #appendedAtMs = -Infinity
  /** Until then, facts wait for other facts. */
  #gatherUntilMs = -Infinity
  #endGathering = (): void => {}

  constructor(options: LeaderOptions) {
    super(options)
    this.#options = options
    this.pacer = options.pacer ?? new Pacer(options.clock)
    this.#order = { timeline: options.timeline, epoch: options.epoch }
    this.#time = new JournalClock(options.clock, options.kernel.position.timeMs)
    this.#deadlines = new DeadlineTimer({
      clock: options.clock,
      time: this.#time,
      holdMs: options.holdDeadlinesMs,
      extraHoldMs: () => firstVerdictsWaitMs(this.view),
      limit: FACTS_PER_RECORD_MAX,
      onDue: due => this.#foldDue(due),
    })
    for (const record of options.kernel.state.actors()) this.#deadlines.track(record)
  }

  get seals(): Seals {
    return this.#options.seals
  }

  get evaluator() {
    return this.#options.evaluator
  }

  get order(): CommandOrder {
    return this.#order
  }

  get waiting(): number {
    return this.#queue.length
  }

  submit(prepare: Prepare, isControl = false): Promise<RecordedInput> {
    const evaluations = this.evaluator && new Evaluations(this.evaluator)
    const submit = (one: Prepare): Promise<RecordedInput> => {
      const extraCapacity = isControl ? CONTROLS_WAITING_MAX : 0
      if (evaluations === undefined) return this.#enqueue(false, one, extraCapacity)
      const attempt = () => this.#enqueue(false, given => evaluations.prepare(given, one), extraCapacity)
      return evaluations.settle(attempt, this.#mutex)
    }
    if (!isControl) return this.#rightOfWay.request(prepare, submit)
    const answered = submit(prepare)
    this.pacer.stopFor(answered)
    return this.#rightOfWay.control(answered)
  }

  submitFact(input: Input, rebuild = (): Input => input): Promise<RecordedInput> {
    return this.#enqueue(true, () => ({ input: rebuild() }))
  }

  answerIfRepeated(input: Input): RecordedInput | undefined {
    const { kernel, clock } = this.#options
    // Another central can claim only after several silent leases.
    if (this.#stopped !== undefined || clock.monotonicMs() - this.#appendedAtMs >= LEASE_MS) return undefined
    const reply = replyToRepeatedFact(kernel, input, clock.wallMs())
    const { timeline, seq } = this.position
    return reply?.ok === true ? { body: reply.body, timeline, seq } : undefined
  }

  dryRun<Result extends Prepared>(prepare: (preparation: Preparation) => Result): Promise<Result> {
    if (this.evaluator === undefined) return this.#dryRun(prepare)
    const evaluations = new Evaluations(this.evaluator)
    return evaluations.settle(() => this.#dryRun(given => runAtOnce(evaluations.prepare(given, prepare))))
  }

  async #dryRun<Result extends Prepared>(prepare: (preparation: Preparation) => Result): Promise<Result> {
    const needed = new NeededBlobs(digest => this.getBlob(digest))
    for (;;) {
      if (this.#stopped !== undefined) throw this.#stopped
      const { made, missing } = this.#foldSpeculatively(prepare, needed)
      if (made !== undefined) return made
      await needed.load(missing)
    }
  }

  cachedBlob(digest: Digest): Uint8Array | undefined {
    return this.blobs.get(digest)
  }

  async fence(above: CommandOrder): Promise<void> {
    if (compareOrder(above, this.#order) <= 0) return
    const { timeline, epoch } = this.#order
    // An agent has seen a history that this journal lacks. Continue in a new timeline and epoch, so that the two
    // cannot be confused.
    this.#order = {
      timeline: newTimeline(Math.max(timeline, above.timeline), this.#options),
      epoch: Math.max(epoch, above.epoch) + 1,
    }
    await this.submit(({ view }) => ({ input: repeatedClaimInput(view, this.#order) }))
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
    this.#endGathering()
    await this.#running
  }

  #enqueue(fact: boolean, prepare: WaitingInput['prepare'], extraCapacity = 0): Promise<RecordedInput> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped)
    if (this.#queue.length >= INPUTS_WAITING_MAX + extraCapacity) return Promise.reject(queueFull())
    return new Promise((resolve, reject) => {
      this.#queue.push({ fact, prepare, resolve, reject })
      if (!fact) this.#endGathering()
      this.#running ??= this.#run()
    })
  }

  async #run(): Promise<void> {
    const { clock, factIntervalMs = 0 } = this.#options
    // Yield once, so that inputs that arrive together share a batch.
    await Promise.resolve()
    while (this.#queue.length > 0) {
      const waitMs = this.#gatherUntilMs - clock.monotonicMs()
      const mayWait = this.#queue.length < BATCH_MAX && this.#stopped === undefined
      if (waitMs > 0 && mayWait && this.#queue.every(({ fact }) => fact)) await this.#gather(waitMs)
      const batch = this.#queue.splice(0, BATCH_MAX)
      if (batch.length === 0) break
      this.#gatherUntilMs = batch.every(({ fact }) => fact) ? clock.monotonicMs() + factIntervalMs : -Infinity
      try {
        await this.#runBatch(batch)
      } catch (cause) {
        for (const waiting of batch) waiting.reject(cause)
        this.depose(cause)
      }
    }
    // This must follow the last queue check synchronously. Otherwise an input that arrives in between would wait for
    // the next one.
    this.#running = undefined
  }

  /** The reports about one change arrive within milliseconds, and each append costs a sync. A request ends the wait. */
  async #gather(waitMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const cancel = this.#options.clock.startTimer(Math.ceil(waitMs), resolve)
    this.#endGathering = resolve
    await promise
    cancel()
  }

  async #runBatch(batch: readonly WaitingInput[]): Promise<void> {
    const { faults, yieldControl } = this.#options
    faults.hit('engine.before-fold')
    const folding = this.#foldAhead()
    // Reads and heartbeats are served between slices. They see only the durable state.
    const slices = folding.fold(batch)
    const { rest, needed } = yieldControl ? await runYielding(slices, yieldControl) : runAtOnce(slices)
    if (this.#isDeposed) throw noLeader('another central may be the leader')
    faults.hit('engine.after-fold')
    if (folding.pending.length > 0) await this.#append(folding)
    // Requeue the unprepared inputs at the front, in order, and load the blobs that they need.
    this.#queue.unshift(...rest)
    await this.#load(needed, rest[0])
  }

  #foldAhead(): FoldAhead {
    return new FoldAhead(this.#options, {
      order: this.#order,
      timeMs: () => this.#time.nowMs(),
      blob: digest => this.blobs.get(digest),
    })
  }

  /**
   * Folds an input speculatively and discards the result. If `made` is absent, the `missing` blobs must be loaded
   * first.
   */
  #foldSpeculatively<Result extends Prepared>(
    prepare: (preparation: Preparation) => Result,
    needed: NeededBlobs,
  ): { readonly made?: Result; readonly missing: readonly Digest[] } {
    const made: Result[] = []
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
    const { needed: missing } = runAtOnce(folding.fold([waiting]))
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
      const append = appendAndResolve(journal, {
        expectedSeq: this.position.seq,
        records: pending.map(record => record.draft),
        blobs: fresh,
      })
      this.#options.onAppending?.(append)
      await append
    } catch (cause) {
      // No part of the batch is durable, so its draft is discarded. A conflict is not the request's fault: another
      // central has written, and can accept the request.
      const isConflict = isKonorError(cause, 'KONOR_JOURNAL_CONFLICT')
      const rejection = isConflict
        ? noLeader('another central has written to the journal')
        : this.#toAppendError(cause)
      for (const { replies, refused } of pending)
        for (const { waiting } of [...replies, ...refused]) waiting.reject(rejection)
      // Nothing was written, and the next batch may be smaller.
      if (isKonorError(cause, 'KONOR_JOURNAL_TOO_LARGE')) return
      if (cause instanceof KonorError && cause.spec.retryable && !this.#isDeposed) {
        logger.error({ code: cause.code }, 'the journal rejected an append; no change was accepted')
        this.#options.onRefused?.(cause)
        return
      }
      throw cause
    }
    // The records are durable, but another central may be the leader now. Callers must get the outcome from that
    // central.
    if (this.#isDeposed) throw outcomeUnknownError(LOST_ROLE)
    this.#appendedAtMs = startedMs
    this.#options.onAppended?.({
      durationMs: this.#options.clock.monotonicMs() - startedMs,
      bytes: pending.reduce(
        (sum, { draft: { payload, outputs } }) => sum + payload.length + outputs.length,
        0,
      ),
      inputs: pending.map(({ replies }) => replies.length),
    })
    for (const { digest, bytes } of fresh) this.blobs.set(digest, bytes)
    this.notifyBatch(pending, kernel.state)
    const last = pending.at(-1)
    if (last !== undefined) kernel.commit(draft, last.position)
    faults.hit('engine.before-reply')
    const wide = pending.filter(record => isLargeRequest(record, this.#options))
    for (const record of pending) {
      if (!wide.includes(record)) sendReplies(record)
      this.#publish(record)
    }
    this.#deadlines.arm()
    // The caller builds a view and warnings for every group, which takes as long as the commit.
    if (wide.length > 0) await this.#options.yieldControl?.()
    for (const record of wide) sendReplies(record)
  }

  /** An append that outlasted the leader may have been stored. */
  #toAppendError(cause: unknown): unknown {
    const isOpen = isKonorError(cause, 'KONOR_JOURNAL_AMBIGUOUS') && this.#stopped !== undefined
    return isOpen || isKonorError(cause, 'KONOR_JOURNAL_CLOSED') ? outcomeUnknownError(LOST_ROLE) : cause
  }

  #publish({ position, outputs, changed, draft }: PendingRecord): void {
    for (const address of changed) {
      const record = this.view.get(address)
      if (record !== undefined) this.#deadlines.track(record)
    }
    const { timeline, seq } = position
    this.notifyFolded({ timeline, seq, wallMs: draft.wallMs, outputs, changed })
  }

  /** Loads the blobs for the first queued input. A read failure rejects only that input. */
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

  #foldDue(due: readonly DueDeadline[]): void {
    for (const one of due) {
      const { address, timer } = one
      if (this.view.get(address)?.deadlines[timer] === undefined) continue
      this.#enqueue(true, given => ({ input: deadlineInput(given, one) })).catch((cause: unknown) => {
        this.#options.logger.error({ err: cause, address, timer }, 'cannot record a deadline')
        // The deadline is still due in the state. A full disk or queue must not lose it.
        this.#deadlines.retryLater(one)
      })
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
 * Appends records, and resolves an ambiguous outcome before any further append by searching for the first record's ID:
 * - Found: the append succeeded.
 * - Not found: appends are atomic, so nothing was written. Throws the retryable `KONOR_JOURNAL_IO`, and the leader
 *   continues.
 * - The search fails: the outcome is unknown and must not be reported as a failure. Throws `KONOR_JOURNAL_AMBIGUOUS`,
 *   and the leader stops.
 */
export async function appendAndResolve(journal: Journal, request: AppendRequest): Promise<void> {
  try {
    await journal.append(request)
  } catch (cause) {
    if (!isKonorError(cause, 'KONOR_JOURNAL_AMBIGUOUS')) throw cause
    if (await wasStored(journal, request)) return
    throw new KonorError('KONOR_JOURNAL_IO', 'the write was not stored: retry the request', { cause })
  }
}

async function wasStored(journal: Journal, { records: [first] }: AppendRequest): Promise<boolean> {
  try {
    return first !== undefined && (await journal.find(first.id)) !== undefined
  } catch (cause) {
    const message =
      'the journal is unreachable, and the write may have been stored: check its result before you retry'
    throw new KonorError('KONOR_JOURNAL_AMBIGUOUS', message, { cause })
  }
}

function isLargeRequest({ changed, replies }: PendingRecord, limit: SliceLimit): boolean {
  return (
    changed.size >= sliceSize(LARGE_REQUEST_CHANGES_MIN, limit) &&
    replies.some(({ waiting }) => !waiting.fact)
  )
}

function sendReplies({ position: { timeline, seq }, replies, refused }: PendingRecord): void {
  for (const { waiting, reply } of replies) {
    if (reply.ok) waiting.resolve({ body: reply.body, timeline, seq })
    else waiting.reject(refusalOf(reply))
  }
  for (const { waiting, why } of refused) waiting.reject(why)
}
