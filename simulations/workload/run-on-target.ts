import type { Control } from '../../runtime/core/contract/control.ts'
import type { JobState, JobView } from '../../runtime/core/contract/views.ts'
import { type AdminRequest, requestOf } from './request-of.ts'
import type { TargetSearch, OperationOf } from './admin-operation.ts'
import type { AdminContext } from './edge-operations.ts'

type TargetedOperation = OperationOf<'control' | 'cancel' | 'retry-job'>
type Action = Extract<TargetedOperation, { readonly kind: 'control' }>['action']

/** Poll interval and maximum number of polls. Most rollouts finish within a second. */
const POLL_MS = 150
const POLLS_MAX = 150

const OPEN: ReadonlySet<JobState> = new Set(['accepted', 'queued', 'running', 'paused'])
const UNSUCCESSFUL: ReadonlySet<JobState> = new Set(['failed', 'cancelled'])

/** Waits for a target that suits the operation. If none appears, sends the request anyway, and central rejects it. */
export async function runOnTarget(
  context: AdminContext,
  operation: TargetedOperation,
  { pausesForMs }: TargetSearch,
): Promise<unknown> {
  const { cluster, sendWithRetry: request, wait } = context
  let found = findTarget(cluster.central.control, operation)
  for (let polls = 1; found === undefined && polls < POLLS_MAX; polls++) {
    await wait(POLL_MS)
    found = findTarget(cluster.central.control, operation)
  }
  const answer = await request(operation, found?.request ?? requestOf(operation))
  if (found?.paused === undefined) return answer
  const { paused } = found
  await wait(pausesForMs)
  // Another admin may have ended the rollout meanwhile.
  await request(operation, (control, caller) => control.rollout(paused, 'resume', caller), 'resume').catch(
    () => {},
  )
  return answer
}

interface Found {
  readonly request: AdminRequest
  /** The group that the request pauses. */
  readonly paused?: string
}

function findTarget(control: Control | undefined, operation: TargetedOperation): Found | undefined {
  if (control === undefined) return undefined
  if (operation.kind !== 'control') {
    const states = operation.kind === 'cancel' ? OPEN : UNSUCCESSFUL
    // A job with several groups must be retried per group.
    const isRetryable = ({ state, groups }: JobView): boolean =>
      states.has(state) && (operation.kind === 'cancel' || groups.length === 1)
    const jobs = control.jobs({ limit: 20 }).items.filter(isRetryable)
    const id = jobs[Math.floor(operation.which * jobs.length)]?.id
    if (id === undefined) return undefined
    if (operation.kind === 'retry-job') return { request: (leader, caller) => leader.retryJob(id, caller) }
    return { request: (leader, caller) => leader.cancelJob(id, operation.mode, caller) }
  }
  const { action } = operation
  const groups = control.groups({ limit: 100 }).items.filter(group => appliesTo(action, group))
  const group = (groups.find(({ name }) => name === operation.group) ?? groups[0])?.name
  if (group === undefined) return undefined
  const request: AdminRequest = (leader, caller) => leader.rollout(group, action, caller)
  return action === 'pause' ? { request, paused: group } : { request }
}

/** Returns whether the action applies to the group. A restore also rolls out, but has no candidate to control. */
function appliesTo(action: Action, { state, held, candidate }: ReturnType<Control['group']>): boolean {
  if (action === 'retry') return held.length > 0
  if (action === 'resume') return state === 'paused'
  return candidate !== undefined && (state === 'rolling' || (state === 'paused' && action !== 'pause'))
}
