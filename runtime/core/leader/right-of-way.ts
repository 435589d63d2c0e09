import { asSliced, type Sliced } from '../kernel/slices.ts'
import type { Prepare, Prepared } from './preparation.ts'

/** Maximum number of times that one request gives way. A stream of controls cannot starve it. */
export const GIVE_WAYS_MAX = 8

export class GivesWay extends Error {}

type Submit<Result> = (prepare: Prepare) => Promise<Result>

/**
 * Preparation blocks all other writes. Only a large one pauses, and at each pause it gives way to a control, such as an
 * undo. It starts again when that control has its answer.
 */
export class RightOfWay {
  readonly #controls = new Set<Promise<unknown>>()

  control<Result>(submitted: Promise<Result>): Promise<Result> {
    const answered: Promise<unknown> = submitted.catch(() => {}).then(() => this.#controls.delete(answered))
    this.#controls.add(answered)
    return submitted
  }

  async request<Result>(prepare: Prepare, submit: Submit<Result>): Promise<Result> {
    for (let count = 0; count < GIVE_WAYS_MAX; count++) {
      try {
        return await submit(given => this.#untilControl(asSliced(prepare(given))))
      } catch (thrown) {
        if (!(thrown instanceof GivesWay)) throw thrown
      }
      await Promise.all(this.#controls)
    }
    return submit(prepare)
  }

  *#untilControl(slices: Sliced<Prepared>): Sliced<Prepared> {
    for (let next = slices.next(); ; next = slices.next()) {
      if (next.done === true) return next.value
      yield
      if (this.#controls.size > 0) throw new GivesWay()
    }
  }
}
