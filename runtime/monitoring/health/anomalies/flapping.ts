export interface FlappingConfig {
  readonly windowMs: number
  /** Number of liveness changes within the window that raises the alert. */
  readonly transitionsMin: number
  /** The alert clears at or below this number of changes. The gap to `transitionsMin` provides hysteresis. */
  readonly transitionsToClear: number
}

/** Raises after three outages and recoveries in ten minutes. Clears after a window with at most one change. */
export const FLAPPING: FlappingConfig = { windowMs: 600_000, transitionsMin: 6, transitionsToClear: 1 }

export interface FlappingState {
  readonly isRaised: boolean
  /** Times of the last `transitionsMin` liveness changes within the window, oldest first. */
  readonly changedAtMs: readonly number[]
  /** Start of observation. A calm window cannot start earlier. */
  readonly sinceMs: number
}

export function startFlapping(nowMs: number, isRaised = false): FlappingState {
  return { isRaised, changedAtMs: [], sinceMs: nowMs }
}

/**
 * Detects a node whose liveness changes repeatedly. Call it for each change in the journal, and periodically with
 * `changed` false so that a calm window can clear the alert.
 */
export function detectFlapping(
  config: FlappingConfig,
  before: FlappingState,
  nowMs: number,
  changed: boolean,
): FlappingState {
  const within = before.changedAtMs.filter(atMs => atMs > nowMs - config.windowMs)
  const changedAtMs = (changed ? [...within, nowMs] : within).slice(-config.transitionsMin)
  const { isRaised, sinceMs } = before
  if (!isRaised && changedAtMs.length >= config.transitionsMin)
    return { isRaised: true, changedAtMs, sinceMs }
  const isObserved = nowMs - sinceMs >= config.windowMs
  if (isRaised && isObserved && changedAtMs.length <= config.transitionsToClear)
    return { isRaised: false, changedAtMs, sinceMs }
  return { isRaised, changedAtMs, sinceMs }
}
