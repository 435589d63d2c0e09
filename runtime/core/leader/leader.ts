import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Address } from '../../../actors/vocabulary/address.ts'
import type { Blob, Journal } from '../../journal/journal.ts'
import type { Input, Output } from '../kernel/input.ts'
import type { Position, StateView } from '../kernel/kernel-state.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import type { CommandOrder } from '../../../actors/vocabulary/command-order.ts'
import type { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Kernel } from '../kernel/kernel.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Faults } from '../../lib/ports/fault-points.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { Evaluate, Evaluator } from '../manifest/evaluation.ts'
import { Registry } from './registry.ts'

/** An input with the blobs that it names: they become durable together with its record. */
export interface Prepared {
  readonly input: Input
  readonly blobs?: readonly Blob[]
}

/** What `prepare` may use: the state just before the input is folded, and blobs that are at hand. */
export interface Preparation {
  readonly registry: Registry
  readonly view: StateView
  readonly position: Position
  /** The leader's wall clock. */
  readonly wallMs: number
  /** Seals what must not be written down in plain. */
  readonly seals: Seals
  /** A blob's bytes; when they are not in memory it throws `BlobsNeeded`, and `prepare` is called again with them. */
  blob(digest: Digest): Uint8Array
  /** Runs a rule or a schema. The output may be assumed at first: `prepare` is then called again with the real one. */
  readonly evaluate: Evaluate
}

/** What became of an input, once its record is durable. */
export interface Recorded {
  readonly body: CborValue
  readonly timeline: number
  readonly seq: number
}

/** A durable record's outputs and what it changed: what streams, links and waiting readers are fed with. */
export interface Folded {
  readonly timeline: number
  readonly seq: number
  readonly wallMs: number
  readonly outputs: readonly Output[]
  readonly changed: ReadonlySet<Address>
}

/**
 * The one writer. It folds inputs ahead of the journal, appends them in groups, and only then lets replies, effects
 * and listeners see them.
 */
export interface Leader {
  readonly registry: Registry
  /** The durable state. */
  readonly view: StateView
  readonly position: Position
  /**
   * Folds the input that `prepare` makes from the state just before it, so that what it was made from cannot move.
   * Resolves when its record is durable; rejects with the fold's refusal as a `KonorError`, with
   * `KONOR_ENGINE_QUEUE_FULL` past the bound, or with `KONOR_ENGINE_NO_LEADER`. A control finds room where others are
   * told to come back: it may be what ends the flood.
   * An input that needs the evaluator leaves the queue meanwhile, so later inputs may overtake it.
   */
  submit(prepare: (preparation: Preparation) => Prepared, isControl?: boolean): Promise<Recorded>
  /**
   * As `submit` for facts that may share one record with others (reports, liveness, timers). One that may be outdated
   * when it is folded, since an append before it was slow, is said anew then: `anew` makes it.
   */
  submitFact(input: Input, anew?: () => Input): Promise<Recorded>
  /** Called after each durable batch, in order. */
  onFolded(listener: (folded: Folded) => void): () => void
  getBlob(digest: Digest): Promise<Uint8Array | undefined>
  /** The blob if it is in memory, as those of the last records are. */
  blobAtHand?(digest: Digest): Uint8Array | undefined
}

/** A leader with what previews need, which write nothing. */
export interface SealingLeader extends Leader {
  readonly seals: Seals
  /** As in `LeaderOptions`. */
  readonly evaluator?: Evaluator | undefined
  /**
   * Prepares and folds an input as `submit` does, and drops what came of it. Rejects with whatever would refuse the
   * input now; resolves with what `prepare` made.
   */
  dryRun<Made extends Prepared>(prepare: (preparation: Preparation) => Made): Promise<Made>
}

/** What reads answer from: a state, and where in the journal it stands. A leader's goes on, a replayed one does not. */
export type PositionedState = Pick<Leader, 'registry' | 'view' | 'position'>

/** Thrown inside `prepare` when blobs must be read first. */
export class BlobsNeeded extends Error {
  readonly digests: readonly Digest[]

  constructor(digests: readonly Digest[]) {
    super('blobs must be read first')
    this.digests = digests
  }
}

/** One append that became durable. */
export interface Appended {
  readonly durationMs: number
  readonly bytes: number
  /** Inputs of each of its records. */
  readonly inputs: readonly number[]
}

export interface LeaderOptions {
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
  readonly timeline: number
  readonly epoch: number
  /** No journaled deadline fires before this much has passed: the world must first be able to answer. */
  readonly holdDeadlinesMs: number
  /** Told of each durable append, for metrics. */
  onAppended?(appended: Appended): void
  /** Told of each append that the journal refused, and may take later. */
  onRefused?(cause: KonorError): void
  /** The leader cannot go on: the log has another writer, or failed for good. */
  onDeposed(cause: unknown): void
}

export interface RunningLeader extends SealingLeader {
  /** Under which it appends from now on: a claim that is under way counts. */
  readonly order: CommandOrder
  /**
   * Raises the command order above what an agent has seen: a restored backup must outrank its own lost
   * future.
   */
  fence(above: CommandOrder): Promise<void>
  /**
   * Another leads, or may: from here on nothing is answered, told or folded, also not what becomes durable yet. Ends in
   * `onDeposed`.
   */
  depose(cause: unknown): void
  /** Inputs waiting to be folded. */
  readonly waiting: number
  /** Waits for what is under way and takes nothing more. */
  stop(): Promise<void>
}
