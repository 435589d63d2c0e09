import { ALERTS } from '../alert-kinds.ts'

export interface SkewConfig {
  /** Grace period for upgrades. Mixed versions raise the alert after this time. */
  readonly graceMs: number
}

export const SKEW: SkewConfig = { graceMs: ALERTS['skewed-versions'].afterMs }

export interface SkewState {
  readonly isRaised: boolean
  /** When the versions became mixed, or null if there is only one. */
  readonly mixedSinceMs: number | null
}

export function startSkew(isRaised = false): SkewState {
  return { isRaised, mixedSinceMs: null }
}

/** Detects mixed agent versions among a group's live members for longer than the grace period. */
export function detectSkew(
  config: SkewConfig,
  before: SkewState,
  nowMs: number,
  versions: number,
): SkewState {
  if (versions <= 1) return startSkew()
  const mixedSinceMs = before.mixedSinceMs ?? nowMs
  const isLong = nowMs - mixedSinceMs >= config.graceMs
  return { isRaised: before.isRaised || isLong, mixedSinceMs }
}
