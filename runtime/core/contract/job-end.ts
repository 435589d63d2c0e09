import type { JobState } from './views.ts'

export function hasEnded(state: JobState): boolean {
  return state === 'succeeded' || state === 'failed' || state === 'cancelled'
}

interface Dated {
  readonly state: JobState
  readonly createdAt: string
}

/** Whether `order` is why `rollout` runs. Outputs that stay the same name the job that rolled them out back then. */
export function isCausedBy(rollout: Dated, order: Dated): boolean {
  return rollout.createdAt >= order.createdAt
}
