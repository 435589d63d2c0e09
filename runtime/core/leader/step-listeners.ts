import type { Logger } from '../../lib/ports/logger.ts'
import { Draft } from '../kernel/draft.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { PendingRecord } from './fold-ahead.ts'
import type { FoldedStep, StepListener } from './leader.ts'

/** The listeners of `Leader.onStep`. An error in one is logged and affects nothing else. */
export class StepListeners {
  readonly #listeners: StepListener[] = []
  readonly #logger: Logger

  constructor(logger: Logger) {
    this.#logger = logger
  }

  add(listener: StepListener): void {
    this.#listeners.push(listener)
  }

  notify(step: FoldedStep, view: StateView): void {
    for (const listener of this.#listeners) {
      try {
        listener(step, view)
      } catch (cause) {
        this.#logger.error({ err: cause, seq: step.record.seq }, 'a record listener threw an error')
      }
    }
  }

  /** Steps through a durable batch. `before` is the state without it. */
  notifyBatch(batch: readonly PendingRecord[], before: StateView): void {
    const view = new Draft(before)
    for (const { draft, position, changes, outputs } of batch) {
      for (const { address, after } of changes) {
        if (after === undefined) view.delete(address)
        else view.set(after)
      }
      this.notify({ record: { ...draft, seq: position.seq }, changes, outputs }, view)
    }
  }
}
