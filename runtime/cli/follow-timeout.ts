import { nodeClock } from '../lib/ports/node/node-clock.ts'
import type { GroupView, JobView } from '../core/contract/views.ts'
import { isFrozen } from './output/waiting-text.ts'
import type { Cause } from '../core/contract/cause.ts'

/** How long a command waits without progress, unless `--timeout` is set. */
export const STALL_MS_MAX = 15 * 60_000

/** A job, a group, a deployment, or a resource that changes only through a write. */
type FollowedView = Partial<Pick<JobView, 'needsPerson'> & Pick<GroupView, 'frozen' | 'rollout'>> & {
  readonly state?: string
  readonly cause?: Cause | undefined
  /** A deployment's plan has no steps. */
  readonly plan?: Partial<JobView['plan']>
}

const ACTIVE_STATES: ReadonlySet<string | undefined> = new Set([
  'accepted',
  'queued',
  'running',
  'rolling',
  'changing',
  'deleting',
  'finishing',
  'returning',
])

/**
 * Returns a function that reports on each poll whether to stop waiting. An explicit `timeoutMs` is a hard limit.
 * Otherwise, work in progress is followed to completion, because a cautious policy may take days, and work that needs
 * a user times out after `STALL_MS_MAX`.
 */
export function createTimeoutCheck(
  timeoutMs: number | undefined,
  nowMs = () => nodeClock.monotonicMs(),
): (followed: FollowedView | undefined) => boolean {
  const startedMs = nowMs()
  let lastProgressMs = startedMs
  return followed => {
    if (timeoutMs !== undefined) return nowMs() - startedMs > timeoutMs
    if (isProgressing(followed)) lastProgressMs = nowMs()
    return nowMs() - lastProgressMs > STALL_MS_MAX
  }
}

function isProgressing({ state, needsPerson, frozen, rollout, cause, plan }: FollowedView = {}): boolean {
  if (isFrozen({ cause })) return false
  // One group may be paused while others make progress.
  if (plan?.steps?.some(step => step.state === 'running') === true && needsPerson !== true) return true
  return (
    ACTIVE_STATES.has(state) && needsPerson !== true && rollout?.needsPerson !== true && frozen === undefined
  )
}
