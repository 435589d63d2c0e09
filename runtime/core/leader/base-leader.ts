import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { Draft } from '../kernel/draft.ts'
import type { StateView, Position } from '../kernel/kernel-state.ts'
import { BlobCache } from './blobs.ts'
import type { PendingRecord } from './fold-ahead.ts'
import type { FoldedStep, StepListener, LeaderOptions, FoldedRecord } from './leader.ts'
import type { Registry } from './module.ts'

type BaseOptions = Pick<LeaderOptions, 'registry' | 'kernel' | 'journal' | 'logger'>

/**
 * The part that a leader and a follower share: the state, the blob cache and the listeners. An error in a listener is
 * logged and affects nothing else.
 */
export abstract class BaseLeader {
  readonly registry: Registry
  protected readonly blobs = new BlobCache()
  readonly #options: BaseOptions
  readonly #foldedListeners = new Set<(folded: FoldedRecord) => void>()
  readonly #stepListeners: StepListener[] = []

  constructor(options: BaseOptions) {
    this.registry = options.registry
    this.#options = options
  }

  get view(): StateView {
    return this.#options.kernel.state
  }

  get position(): Position {
    return this.#options.kernel.position
  }

  getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    return this.blobs.load(digest, missing => this.#options.journal.getBlob(missing))
  }

  onFolded(listener: (folded: FoldedRecord) => void): () => void {
    this.#foldedListeners.add(listener)
    return () => this.#foldedListeners.delete(listener)
  }

  onStep(listener: StepListener): void {
    this.#stepListeners.push(listener)
  }

  protected notifyFolded(folded: FoldedRecord): void {
    for (const listener of this.#foldedListeners) this.#guarded(folded.seq, () => listener(folded))
  }

  protected notifyStep(step: FoldedStep, view: StateView): void {
    for (const listener of this.#stepListeners) this.#guarded(step.record.seq, () => listener(step, view))
  }

  /** Steps through a durable batch. `before` is the state without it. */
  protected notifyBatch(batch: readonly PendingRecord[], before: StateView): void {
    const view = new Draft(before)
    for (const { draft, position, changes, outputs } of batch) {
      for (const { address, after } of changes) {
        if (after === undefined) view.delete(address)
        else view.set(after)
      }
      this.notifyStep({ record: { ...draft, seq: position.seq }, changes, outputs }, view)
    }
  }

  #guarded(seq: number, notify: () => void): void {
    try {
      notify()
    } catch (cause) {
      this.#options.logger.error({ err: cause, seq }, 'a record listener threw an error')
    }
  }
}
