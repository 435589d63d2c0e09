import type { JobState } from './views.ts'

export function hasEnded(state: JobState): boolean {
  return state === 'succeeded' || state === 'failed' || state === 'cancelled'
}

interface JobStart {
  readonly state: JobState
  readonly createdAt: string
}

/** Returns true if `order` caused `rollout`. Unchanged outputs refer to the earlier job that rolled them out. */
export function isCausedBy(rollout: JobStart, order: JobStart): boolean {
  return rollout.createdAt >= order.createdAt
}
