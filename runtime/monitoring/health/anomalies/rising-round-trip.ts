export interface RisingConfig {
  /** Minimum number of samples for a reliable baseline. No alert is raised before then. */
  readonly samplesMin: number
  /** Memory of the baseline, in samples. It is long enough that a rise does not quickly become the baseline. */
  readonly memorySamples: number
  /**
   * A high sample exceeds all three limits: `factor` times the baseline, `deviations` deviations above it, and
   * `floorMs` above it.
   */
  readonly factor: number
  readonly deviations: number
  readonly floorMs: number
  /** The alert is raised when `highMin` of the last `recent` samples are high, so short spikes are ignored. */
  readonly recent: number
  readonly highMin: number
  /** The alert clears when all recent samples are below this multiple of the baseline. */
  readonly clearFactor: number
  /** After this many samples with an active alert, the detector resets and learns a new baseline. */
  readonly acceptAfter: number
}

/**
 * With 10 s samples: five minutes to learn, one hour of memory, one minute to confirm, and one day to accept a new
 * baseline.
 */
export const RISING: RisingConfig = {
  samplesMin: 30,
  memorySamples: 360,
  factor: 2,
  deviations: 6,
  floorMs: 5,
  recent: 6,
  highMin: 5,
  clearFactor: 1.5,
  acceptAfter: 8_640,
}

export interface RisingState {
  readonly isRaised: boolean
  readonly samples: number
  readonly baselineMs: number
  /** Mean absolute deviation from the baseline. */
  readonly deviationMs: number
  /** The newest samples, oldest first. */
  readonly recentMs: readonly number[]
  readonly raisedFor: number
}

export const RISING_START: RisingState = {
  isRaised: false,
  samples: 0,
  baselineMs: 0,
  deviationMs: 0,
  recentMs: [],
  raisedFor: 0,
}

/** Resumes an alert that was raised before a restart, using the baseline in its evidence. */
export function resumeRising(config: RisingConfig, baselineMs: number): RisingState {
  return { ...RISING_START, isRaised: true, samples: config.samplesMin, baselineMs, deviationMs: 0 }
}

/**
 * Detects a sustained rise in round-trip time. The baseline is an exponentially weighted moving average (EWMA).
 * Samples are clamped to the high threshold, so outliers barely move it. It is frozen while the alert is active.
 */
export function detectRising(config: RisingConfig, before: RisingState, sampleMs: number): RisingState {
  const recentMs = [...before.recentMs, sampleMs].slice(-config.recent)
  return before.isRaised
    ? stepWhileRaised(config, before, recentMs)
    : stepWhileClear(config, before, recentMs, sampleMs)
}

/** Returns the threshold above which a sample is high. */
export function highAboveMs(config: RisingConfig, { baselineMs, deviationMs }: RisingState): number {
  return Math.max(
    baselineMs * config.factor,
    baselineMs + deviationMs * config.deviations,
    baselineMs + config.floorMs,
  )
}

function stepWhileClear(
  config: RisingConfig,
  before: RisingState,
  recentMs: readonly number[],
  sampleMs: number,
): RisingState {
  const limitMs = highAboveMs(config, before)
  const isLearned = before.samples >= config.samplesMin
  const high = recentMs.filter(ms => ms > limitMs).length
  if (isLearned && recentMs.length === config.recent && high >= config.highMin)
    return { ...before, recentMs, isRaised: true, raisedFor: 0 }
  const weight = 1 / Math.min(before.samples + 1, config.memorySamples)
  const takenMs = isLearned ? Math.min(sampleMs, limitMs) : sampleMs
  const baselineMs = before.baselineMs + weight * (takenMs - before.baselineMs)
  const distanceMs = before.samples === 0 ? 0 : Math.abs(takenMs - before.baselineMs)
  const deviationMs = before.deviationMs + weight * (distanceMs - before.deviationMs)
  const samples = Math.min(before.samples + 1, config.memorySamples)
  return { ...before, samples, baselineMs, deviationMs, recentMs }
}

function stepWhileRaised(
  config: RisingConfig,
  before: RisingState,
  recentMs: readonly number[],
): RisingState {
  if (before.raisedFor + 1 >= config.acceptAfter) return RISING_START
  const clearBelowMs = Math.max(before.baselineMs * config.clearFactor, before.baselineMs + config.floorMs)
  const isRecovered = recentMs.length === config.recent && recentMs.every(ms => ms <= clearBelowMs)
  if (!isRecovered) return { ...before, recentMs, raisedFor: before.raisedFor + 1 }
  return { ...before, recentMs, isRaised: false, raisedFor: 0 }
}
