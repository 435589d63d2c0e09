import type { JournalRecord } from '../../journal/journal.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import type { Address } from '../../../actors/domain/address.ts'
import type { Journal } from '../../journal/journal.ts'
import type { Input, Output } from '../kernel/input.ts'
import type { Position, StateView } from '../kernel/kernel-state.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import type { CommandOrder } from '../../../actors/domain/command-order.ts'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Kernel } from '../kernel/kernel.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Faults } from '../../lib/ports/fault-points.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { Evaluator } from '../manifest/evaluation.ts'
import type { Registry } from './module.ts'
import type { Preparation, Prepare, Prepared } from './preparation.ts'
import { type YieldControl, type SliceLimit } from '../kernel/slices.ts'
import type { Pacer } from '../../lib/pacer.ts'

/** The result of an input whose record is durable. */
export interface RecordedInput {
  readonly body: CborValue
  readonly timeline: number
  readonly seq: number
}

/** The outputs and changes of a durable record, for streams, links and waiting readers. */
export interface FoldedRecord {
  readonly timeline: number
  readonly seq: number
  readonly wallMs: number
  readonly outputs: readonly Output[]
  readonly changed: ReadonlySet<Address>
}

/** One durable record and the actors that it changed. `after` is undefined for a deleted actor. */
export interface FoldedStep {
  readonly record: Pick<JournalRecord, 'seq' | 'wallMs' | 'timeMs' | 'payload' | 'outputs'>
  readonly changes: readonly { readonly address: Address; readonly after: ActorRecord | undefined }[]
  /** The record's outputs, if they are already decoded. */
  readonly outputs?: readonly Output[]
}

/** `view` has the actors as they were directly after the step. It is valid only during the call. */
export type StepListener = (step: FoldedStep, view: StateView) => void

/**
 * The single writer. It folds inputs speculatively and appends them with group commit. Replies, effects and listeners
 * see only durable records.
 */
export interface Leader {
  readonly registry: Registry
  /** The durable state. */
  readonly view: StateView
  readonly position: Position
  /**
   * Folds the input that `prepare` builds from the immediately preceding state, so no write can intervene. Resolves
   * when the record is durable. Rejects with the fold's error as a `KonorError`, with `KONOR_ENGINE_QUEUE_FULL`, or
   * with `KONOR_ENGINE_NO_LEADER`.
   *
   * Mitigations and controls (`isControl`) have reserved queue capacity, because one may end the overload. They also
   * overtake a large request, and stop the pacer. An input that needs the evaluator leaves the queue meanwhile, so
   * later inputs may overtake it.
   */
  submit(prepare: Prepare, isControl?: boolean): Promise<RecordedInput>
  /**
   * Like `submit`, for facts that may share a record (reports, liveness, timers). A slow append can make a queued fact
   * stale, so `rebuild` recreates it at fold time.
   */
  submitFact(input: Input, rebuild?: () => Input): Promise<RecordedInput>
  /**
   * Answers a fact without a record if it would change nothing. The answer precedes all queued inputs, so the caller
   * must have no earlier fact among them.
   */
  answerIfRepeated?(input: Input): RecordedInput | undefined
  /** Called after each durable batch, in order. */
  onFolded(listener: (folded: FoldedRecord) => void): () => void
  /** Called for each durable record, in order. Unlike `onFolded`, it shows the states within a batch. */
  onStep?(listener: StepListener): void
  getBlob(digest: Digest): Promise<Uint8Array | undefined>
  /** Returns the blob if it is in memory, as the blobs of recent records are. */
  cachedBlob?(digest: Digest): Uint8Array | undefined
}

/** A leader that also supports previews, which write nothing. */
export interface SealingLeader extends Leader {
  readonly seals: Seals
  /** Paces long work outside the write queue. */
  readonly pacer: Pacer
  /** As in `LeaderOptions`. */
  readonly evaluator?: Evaluator | undefined
  /**
   * Prepares and folds an input like `submit`, then discards the changes. Resolves with the result of `prepare`, or
   * rejects as `submit` would.
   */
  dryRun<Result extends Prepared>(prepare: (preparation: Preparation) => Result): Promise<Result>
}

/** The source for reads: a state and its journal position. A leader's state advances, and a replayed one does not. */
export type PositionedState = Pick<Leader, 'registry' | 'view' | 'position'>

/** Thrown inside `prepare` when blobs must be loaded first. */
export class BlobsNeeded extends Error {
  readonly digests: readonly Digest[]

  constructor(digests: readonly Digest[]) {
    super('blobs must be read first')
    this.digests = digests
  }
}

/** Statistics of one durable append. */
export interface Appended {
  readonly durationMs: number
  readonly bytes: number
  /** The number of inputs in each record. */
  readonly inputs: readonly number[]
}

export interface LeaderOptions extends SliceLimit {
  /** The registry that created `kernel`. */
  readonly registry: Registry
  readonly kernel: Kernel
  readonly journal: Journal
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  readonly seals: Seals
  /** Runs rules and schemas outside the main thread. Without it they run inline. */
  readonly evaluator?: Evaluator | undefined
  /** Called between the slices of a large fold. Without it, the fold runs at once. */
  readonly yieldControl?: YieldControl
  /** The minimum time between two appends that have only facts. The default is 0. */
  readonly factIntervalMs?: number
  /** The leader stops it for each control. Defaults to a new one. */
  readonly pacer?: Pacer
  readonly timeline: number
  readonly epoch: number
  /** No journaled deadline fires during this initial grace period, so that agents can reconnect and respond first. */
  readonly holdDeadlinesMs: number
  /** Called when an append begins, so that one that never ends can be detected. */
  onAppending?(append: Promise<unknown>): void
  /** Called after each durable append, for metrics. */
  onAppended?(appended: Appended): void
  /** Called when the journal rejects an append with a retryable error. */
  onRefused?(cause: KonorError): void
  /** Called when the leader cannot continue, because the journal has another writer or has failed permanently. */
  onDeposed(cause: unknown): void
}

export interface RunningLeader extends SealingLeader {
  /** The timeline and epoch of future appends, including a claim in progress. */
  readonly order: CommandOrder
  /**
   * Raises the timeline and epoch above those that an agent has seen. A restored backup must outrank the history that
   * it lost.
   */
  fence(above: CommandOrder): Promise<void>
  /**
   * Steps down because another central may be the leader. Nothing more is folded, published or replied to, even for
   * appends that still become durable. Calls `onDeposed`.
   */
  depose(cause: unknown): void
  /** Inputs waiting to be folded. */
  readonly waiting: number
  /** Rejects new inputs and waits for those in progress. */
  stop(): Promise<void>
}
