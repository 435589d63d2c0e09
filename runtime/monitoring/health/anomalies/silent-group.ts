import { ALERTS } from '../alert-kinds.ts'

export interface SilentConfig {
  /** A node is silent after this long without a heartbeat. */
  readonly silentAfterMs: number
  /** Shares of silent members at which the alert is raised and cleared. */
  readonly shareMin: number
  readonly shareToClear: number
  /** Number of consecutive evaluations that must agree. */
  readonly evaluations: number
}

/** Raises when at least half of a group has been silent for a minute, in two consecutive evaluations. */
export const SILENT: SilentConfig = {
  silentAfterMs: ALERTS['silent-group'].afterMs,
  shareMin: 0.5,
  shareToClear: 0.25,
  evaluations: 2,
}

/** The number of a group's nodes that should send heartbeats (not left or removed), and the number of silent ones. */
export interface GroupSilence {
  readonly members: number
  readonly silent: number
}

export interface SilentState {
  readonly isRaised: boolean
  /** Number of consecutive evaluations that contradict the current state. */
  readonly against: number
}

export function startSilent(isRaised = false): SilentState {
  return { isRaised, against: 0 }
}

/**
 * Detects correlated silence in a group, such as a switch or site outage. An empty group is never silent. The caller
 * must receive heartbeats for `silentAfterMs` before the first call.
 */
export function detectSilent(
  config: SilentConfig,
  before: SilentState,
  { members, silent }: GroupSilence,
): SilentState {
  // One lost node is no outage of its group, unless it is the only one.
  const share = silent > 1 || members === 1 ? silent / members : 0
  const contradicts = before.isRaised ? share <= config.shareToClear : share >= config.shareMin
  const against = contradicts ? before.against + 1 : 0
  if (against < config.evaluations) return { ...before, against }
  return startSilent(!before.isRaised)
}
