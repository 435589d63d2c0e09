import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RecordTime } from '../../../actors/domain/instruction.ts'
import type { JournalRecord } from '../../journal/journal.ts'
import type { StatechartRegistry } from './machine.ts'
import { Draft } from './draft.ts'
import { type FoldContext, foldInput, type SentMessage } from './fold.ts'
import type { FoldResult, Input, CommandHandler } from './input.ts'
import { KernelState, type Position } from './kernel-state.ts'
import { decodeBatch, encodeOutputs } from './record-codec.ts'
import { decodeState } from './state-codec.ts'
import { runAtOnce, type Sliced, type SliceLimit } from './slices.ts'

/** The fields of a journal record that the kernel needs to fold it. */
export type FoldableRecord = Omit<JournalRecord, 'id' | 'prevHash' | 'hash'>

/**
 * The replicated state machine: `state = fold(journal)`. It holds the durable state. A leader folds speculatively into
 * a `Draft` and calls `commit` only after the journal has stored the records.
 */
export class Kernel {
  readonly #context: FoldContext
  readonly #stateHistory: StateHistory | undefined
  #state: KernelState

  /** With `trail`, the kernel retains earlier states for `past`. */
  constructor(
    statecharts: StatechartRegistry,
    commands: Readonly<Record<string, CommandHandler<never>>>,
    trail?: StateHistory,
  ) {
    this.#context = { statecharts, commands }
    this.#stateHistory = trail
    this.#state = new KernelState()
  }

  /** The durable state. */
  get state(): KernelState {
    return this.#state
  }

  get position(): Position {
    return this.#state.position
  }

  /** Loads the state from a checkpoint. */
  restore(stateBytes: Uint8Array): void {
    this.#state = decodeState(stateBytes, this.#context.statecharts)
  }

  /** Returns an independent kernel in the same state. */
  fork(): Kernel {
    return this.#forkAt(this.#state)
  }

  /** Returns a kernel in the nearest retained state at or before record `seq`. */
  forkAtOrBefore(seq: number): Kernel | undefined {
    const state = this.#stateHistory?.before(seq)
    return state && this.#forkAt(state)
  }

  #forkAt(state: KernelState): Kernel {
    const fork = new Kernel(this.#context.statecharts, this.#context.commands)
    fork.#state = state.copy()
    return fork
  }

  /** An empty set of changes on top of the durable state. */
  draft(): Draft {
    return new Draft(this.#state)
  }

  /** Folds one input on top of `draft`, under the fold version of `position`. */
  fold(
    draft: Draft,
    input: Input,
    at: RecordTime,
    position: Position,
    onMessage?: (message: SentMessage) => void,
  ): FoldResult {
    const context = onMessage === undefined ? this.#context : { ...this.#context, onMessage }
    return runAtOnce(foldInput(context, draft, input, at, position))
  }

  /** Like `fold`, in slices. Nothing may be committed between them. */
  foldSliced(
    draft: Draft,
    input: Input,
    at: RecordTime,
    position: Position,
    { sliceSizeMax }: SliceLimit = {},
  ): Sliced<FoldResult> {
    return foldInput({ ...this.#context, sliceSizeMax }, draft, input, at, position)
  }

  /** Applies a draft to the state once its records are durable. */
  commit(draft: Draft, position: Position): void {
    draft.mergeInto(this.#state)
    this.#state.position = position
    this.#stateHistory?.recordAdvance(this.#state, draft.changedCount)
  }

  /**
   * Folds a durable record, during replay or on a follower, and returns its changes. Throws `KONOR_KERNEL_DIVERGED` if
   * the outputs differ from the stored ones.
   */
  replay(record: FoldableRecord): Draft {
    const { draft, position } = this.refold(record)
    this.commit(draft, position)
    return draft
  }

  /** Like `replay`, but does not change the state. Call `commit` with the draft to advance. */
  refold(
    record: FoldableRecord,
    onMessage?: (message: SentMessage) => void,
  ): { readonly draft: Draft; readonly position: Position } {
    const { fold, inputs } = decodeBatch(record.payload)
    const position: Position = {
      timeline: record.timeline,
      epoch: record.epoch,
      seq: record.seq,
      timeMs: record.timeMs,
      foldVersion: fold,
    }
    const at: RecordTime = { seq: record.seq, timeMs: record.timeMs, wallMs: record.wallMs }
    const draft = this.draft()
    const outputs = inputs.flatMap(input => [...this.fold(draft, input, at, position, onMessage).outputs])
    const encoded = encodeOutputs(outputs)
    if (Buffer.compare(encoded, record.outputs) !== 0) {
      throw new KonorError(
        'KONOR_KERNEL_DIVERGED',
        `replay of record ${record.seq} produced different outputs than the journal stores`,
        {
          details: { seq: record.seq, got: digestOfBytes(encoded), recorded: digestOfBytes(record.outputs) },
        },
      )
    }
    return { draft, position }
  }
}

/** Number of actor changes between two retained states. Refolding that many takes a few tenths of a second. */
const HISTORY_STEP_CHANGES = 4_000
/** Maximum number of earlier actor versions that a trail retains in memory. */
const HISTORY_CHANGES_MAX = 64_000

/**
 * Retains earlier states of a kernel at intervals. A historical read folds from the nearest one instead of from a
 * checkpoint that may be thousands of records older. The states share unchanged actors.
 */
export class StateHistory {
  /** Oldest first, each with the number of changes since the previous one. */
  readonly #states: { readonly state: KernelState; readonly changes: number }[] = []
  readonly #stepChanges: number
  readonly #changesMax: number
  #changes = 0
  #sinceLast = 0

  constructor(stepChanges = HISTORY_STEP_CHANGES, changesMax = HISTORY_CHANGES_MAX) {
    this.#stepChanges = stepChanges
    this.#changesMax = changesMax
  }

  /** Records that `state` advanced by one record, which changed `changed` actors. */
  recordAdvance(state: KernelState, changed: number): void {
    this.#sinceLast += changed
    if (this.#sinceLast < this.#stepChanges) return
    this.#states.push({ state: state.copy(), changes: this.#sinceLast })
    this.#changes += this.#sinceLast
    this.#sinceLast = 0
    while (this.#changes > this.#changesMax) this.#changes -= this.#states.shift()?.changes ?? this.#changes
  }

  /** Returns the newest state at or before `seq`. The caller must not modify it. */
  before(seq: number): KernelState | undefined {
    return this.#states.findLast(({ state }) => state.position.seq <= seq)?.state
  }
}
