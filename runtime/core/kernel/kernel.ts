import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Stamp } from '../../../actors/vocabulary/instruction.ts'
import type { ChartRegistry } from './machine.ts'
import { Draft } from './draft.ts'
import { type FoldContext, foldInput, type SentMessage } from './fold.ts'
import type { FoldResult, Input, Route } from './input.ts'
import { KernelState, type Position } from './kernel-state.ts'
import { decodeBatch, encodeOutputs } from './record-codec.ts'
import { decodeState } from './state-codec.ts'

/** What the kernel needs of a journal record to fold it. */
export interface FoldableRecord {
  readonly seq: number
  readonly timeline: number
  readonly epoch: number
  readonly timeMs: number
  readonly wallMs: number
  readonly payload: Uint8Array
  readonly outputs: Uint8Array
}

/**
 * The replicated state machine: `state = fold(journal)`. It holds the durable state; a leader folds ahead into a
 * `Draft` and makes it state (`commit`) only when the journal has it.
 */
export class Kernel {
  readonly #context: FoldContext
  readonly #trail: Trail | undefined
  #state: KernelState

  /** With `trail` it leaves former states behind for `past`. */
  constructor(charts: ChartRegistry, routes: Readonly<Record<string, Route>>, trail?: Trail) {
    this.#context = { charts, routes }
    this.#trail = trail
    this.#state = new KernelState()
  }

  /** The durable state. */
  get state(): KernelState {
    return this.#state
  }

  get position(): Position {
    return this.#state.position
  }

  /** Begins from a checkpoint instead of from nothing. */
  restore(stateBytes: Uint8Array): void {
    this.#state = decodeState(stateBytes, this.#context.charts)
  }

  /** A kernel in the same state, which goes its own way from here. */
  fork(): Kernel {
    return this.#forkAt(this.#state)
  }

  /** A kernel in the nearest state at or before record `seq` that this one left behind on its way. */
  past(seq: number): Kernel | undefined {
    const state = this.#trail?.before(seq)
    return state && this.#forkAt(state)
  }

  #forkAt(state: KernelState): Kernel {
    const fork = new Kernel(this.#context.charts, this.#context.routes)
    fork.#state = state.copy()
    return fork
  }

  /** An empty set of changes on top of the durable state. */
  draft(): Draft {
    return new Draft(this.#state)
  }

  /** An empty set of changes on top of another draft. */
  draftOn(draft: Draft): Draft {
    return new Draft(draft)
  }

  /** Folds one input on top of `draft`, as the fold version of `position` does. */
  fold(
    draft: Draft,
    input: Input,
    at: Stamp,
    position: Position,
    onMessage?: (message: SentMessage) => void,
  ): FoldResult {
    const context = onMessage === undefined ? this.#context : { ...this.#context, onMessage }
    return foldInput(context, draft, input, at, position)
  }

  /** The records of `draft` are durable: its changes become the state. */
  commit(draft: Draft, position: Position): void {
    draft.applyTo(this.#state)
    this.#state.position = position
    this.#trail?.note(this.#state, draft.changedCount)
  }

  /**
   * Folds a record that is durable already (replay, or a follower). Its outputs must come out as they were stored:
   * `KONOR_KERNEL_DIVERGED` names the first record where they do not. Answers what the record changed.
   */
  replay(record: FoldableRecord): Draft {
    const { draft, position } = this.refold(record)
    this.commit(draft, position)
    return draft
  }

  /** As `replay`, but leaves the state as it is: `commit` the draft to go on. */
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
    const at: Stamp = { seq: record.seq, timeMs: record.timeMs, wallMs: record.wallMs }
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

/** Actors that change between two states of a trail: to fold that much again takes some tenths of a second. */
const TRAIL_STEP_CHANGES = 4_000
/** How far a trail goes back: at most so many former versions of actors are kept in memory for it. */
const TRAIL_CHANGES_MAX = 64_000

/**
 * Former states of a kernel, some way apart: a read of the past folds from the nearest, and not from a checkpoint
 * that may lie thousands of records before. States share what did not change between them.
 */
export class Trail {
  /** Oldest first, each with what had changed since the one before. */
  readonly #states: { readonly state: KernelState; readonly changes: number }[] = []
  readonly #stepChanges: number
  readonly #changesMax: number
  #changes = 0
  #sinceLast = 0

  constructor(stepChanges = TRAIL_STEP_CHANGES, changesMax = TRAIL_CHANGES_MAX) {
    this.#stepChanges = stepChanges
    this.#changesMax = changesMax
  }

  /** `state` moved on by one record, which changed so many actors. */
  note(state: KernelState, changed: number): void {
    this.#sinceLast += changed
    if (this.#sinceLast < this.#stepChanges) return
    this.#states.push({ state: state.copy(), changes: this.#sinceLast })
    this.#changes += this.#sinceLast
    this.#sinceLast = 0
    while (this.#changes > this.#changesMax) this.#changes -= this.#states.shift()?.changes ?? this.#changes
  }

  /** The newest state at or before `seq`. It must not be changed. */
  before(seq: number): KernelState | undefined {
    return this.#states.findLast(({ state }) => state.position.seq <= seq)?.state
  }
}
