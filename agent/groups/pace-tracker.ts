// Follows the pace of one process name's successes and refusals. The baseline cannot give it, because that may be from
// another time of day.

import {
  fateOfSuccesses,
  haveRefusalsFallen,
  NO_PACE,
  type RequestPace,
} from '../../actors/domain/refusals.ts'
import { REQUEST_SLOT_MS, REQUEST_SLOTS_MAX } from '../../actors/domain/request-counts.ts'

/** The usual pace covers as long as the baseline of a bake. It covers longer if it would have too few answers. */
const USUAL_MS = REQUEST_SLOTS_MAX * REQUEST_SLOT_MS
const USUAL_ANSWERS_MIN = 100
/** A scan lasts for many intervals, and each is another chance for users to pause. So the evidence must be strong. */
const PACE_Z = 4

export class PaceTracker {
  #usual: RequestPace
  /** The newest intervals, while refusals replace the successes in their sum. One interval alone is too noisy. */
  #suspect: RequestPace | undefined

  constructor(usual = NO_PACE) {
    this.#usual = usual
  }

  /** Rounded, so that it can be stored. */
  get usual(): RequestPace {
    return mapped(this.#usual, Math.round)
  }

  get isSuspect(): boolean {
    return this.#suspect !== undefined
  }

  /** Whether chance cannot explain the suspicion. */
  get isProven(): boolean {
    return this.#suspect !== undefined && fateOfSuccesses(this.#suspect, this.#usual, PACE_Z) === 'refused'
  }

  /** @param isHalved Whether refusals halve the baseline's share of successes in this interval. */
  add(interval: RequestPace, isHalved: boolean): void {
    const sum = sumOfPaces(this.#suspect ?? NO_PACE, interval)
    if (isHalved && fateOfSuccesses(sum, this.#usual) === 'refused') {
      this.#suspect = sum
      return
    }
    // Without the intervals that were slow by chance, the usual pace would be too high.
    const added = this.isProven ? interval : sum
    // A scan that has ended must not hide the next refusals.
    if (!isHalved && haveRefusalsFallen(interval, this.#usual, PACE_Z))
      this.#usual = {
        ...this.#usual,
        refused: (interval.refused * this.#usual.durationMs) / interval.durationMs,
      }
    const usual = sumOfPaces(this.#usual, added)
    const share = Math.max(USUAL_MS / usual.durationMs, USUAL_ANSWERS_MIN / (usual.successes + usual.refused))
    this.#usual = mapped(usual, value => value * Math.min(1, share))
    this.#suspect = undefined
  }
}

function sumOfPaces(one: RequestPace, other: RequestPace): RequestPace {
  return mapped(one, (value, field) => value + other[field])
}

function mapped(pace: RequestPace, map: (value: number, field: keyof RequestPace) => number): RequestPace {
  return {
    successes: map(pace.successes, 'successes'),
    refused: map(pace.refused, 'refused'),
    durationMs: map(pace.durationMs, 'durationMs'),
  }
}
