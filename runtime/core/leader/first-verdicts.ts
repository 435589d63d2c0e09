import { isTracked } from '../../../actors/rollout/track-places.ts'
import { bakeRulesOf } from '../../../policies/kit/bake-options.ts'
import { liveContexts } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

/** Covers the opening of the links, one sweep of them, and the interval between liveness records. */
const FIRST_VERDICTS_MS = 5_000

/**
 * A new leader releases its deadlines when it may first declare nodes offline. A wave that bakes on a timer alone would
 * then pass just before its dead nodes are recorded. Returns how much longer the deadlines wait for that record.
 */
export function firstVerdictsWaitMs(view: StateView): number {
  const hasTimedWave = liveContexts(view.list('rollout')).some(
    rollout => isTracked(rollout) && bakeRulesOf(rollout.policy?.options ?? {}) === undefined,
  )
  return hasTimedWave ? FIRST_VERDICTS_MS : 0
}
