// The vocabulary of `GroupView.statuses`. Central computes them, and clients only display them.

export const GROUP_PHASES = [
  'rolling',
  'rolling-back',
  'paused',
  'frozen',
  'awaiting-promotion',
  'awaiting-window',
  'awaiting-nodes',
  'awaiting-upstream',
  'soaking',
  'queued',
  'degraded',
  'failing',
  'held',
  'steady',
] as const
export type GroupPhase = (typeof GROUP_PHASES)[number]

/** `undo` is `konor job undo`. The others are `konor rollout` commands. */
export const GROUP_ACTIONS = [
  'resume',
  'promote',
  'skip-wait',
  'pause',
  'retry',
  'undo',
  'abort',
  'keep',
] as const
export type GroupAction = (typeof GROUP_ACTIONS)[number]

export const STATUS_SUBJECTS = ['rollout', 'failure', 'pending', 'held', 'committed'] as const
export type StatusSubject = (typeof STATUS_SUBJECTS)[number]

/** The actions that remove a change, best first. Clients offer only the first that is possible. */
export const REVERSALS: readonly GroupAction[] = ['undo', 'abort', 'keep']

/** The fields of a `GroupStatus` that this file reads. */
interface Status {
  readonly subject: StatusSubject
  readonly phase: GroupPhase
  readonly actions: readonly GroupAction[]
  readonly job?: string
  readonly needsPerson?: boolean
}

export function statusOf<One extends Status>(
  { statuses }: { readonly statuses?: readonly One[] },
  subject: StatusSubject,
): One | undefined {
  return statuses?.find(one => one.subject === subject)
}

/** Returns the command of the first of `wanted` that the status allows. */
export function commandOf(
  group: string,
  status: Status | undefined,
  ...wanted: readonly GroupAction[]
): string | undefined {
  const action = wanted.find(one => status?.actions.includes(one))
  return action === 'undo' ? `konor job undo ${status?.job}` : action && `konor rollout ${action} ${group}`
}

/** Whether a change is rolling out or waits for its rollout, and needs no decision in this group. */
export function isInProgress({ subject, needsPerson }: Status): boolean {
  return (subject === 'rollout' || subject === 'pending') && needsPerson !== true
}

export function phasesOf({
  statuses = [],
}: {
  readonly statuses?: readonly Status[]
}): readonly GroupPhase[] {
  return [...new Set(statuses.map(({ phase }) => phase))]
}
