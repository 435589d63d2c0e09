import { nodeClock } from '../lib/ports/node/node-clock.ts'
import type { GroupView, JobView } from '../core/contract/views.ts'
import { isFrozen } from './output/tell-waiting.ts'

/** How long a command follows what stands still, unless `--timeout` says otherwise. */
export const STILL_MS_MAX = 15 * 60_000

/** What may be followed: a job, a group, a deployment, or something that only changes when somebody changes it. */
type Followed = Partial<Pick<JobView, 'needsPerson' | 'reason'> & Pick<GroupView, 'frozen' | 'rollout'>> & {
  readonly state?: string
  readonly waitsFor?: string | undefined
  /** The plan of a deployment has no steps. */
  readonly plan?: Partial<JobView['plan']>
}

const GOING: ReadonlySet<string | undefined> = new Set([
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
 * Answers at each look whether it was long enough: after `timeoutMs`, when somebody gave it. Otherwise what goes on by
 * itself is followed to its end, since a careful policy may take days, and what waits for a person for a while.
 */
export function createPatience(
  timeoutMs: number | undefined,
  nowMs = () => nodeClock.monotonicMs(),
): (followed: Followed | undefined) => boolean {
  const beganMs = nowMs()
  let wentMs = beganMs
  return followed => {
    if (timeoutMs !== undefined) return nowMs() - beganMs > timeoutMs
    if (goesOn(followed)) wentMs = nowMs()
    return nowMs() - wentMs > STILL_MS_MAX
  }
}

function goesOn({ state, needsPerson, frozen, rollout, reason, plan, waitsFor }: Followed = {}): boolean {
  if (isFrozen({ reason }) || waitsFor?.startsWith('konor thaw') === true) return false
  // One of its groups is paused, and others go on.
  if (plan?.steps?.some(step => step.state === 'running') === true && needsPerson !== true) return true
  return GOING.has(state) && needsPerson !== true && rollout?.needsPerson !== true && frozen === undefined
}
