export const DEPLOYMENT_STATES = [
  'ready',
  'changing',
  'paused',
  'failed',
  'unknown',
  'drifted',
  'deleting',
  'committed',
  'conflict',
] as const
export type DeploymentState = (typeof DEPLOYMENT_STATES)[number]

/** `committed` is the final state of a deployment whose manifests go to Git without Argo CD monitoring. */
export function isInDesiredState(state: DeploymentState): boolean {
  return state === 'ready' || state === 'committed'
}

/** The audit action for a new commit of a deployment. */
export const COMMIT_ACTION = 'deployment.commit'

/** The color of each state in every UI. */
export const DEPLOYMENT_TONES = {
  ready: 'good',
  changing: 'busy',
  paused: 'warn',
  failed: 'bad',
  unknown: 'bad',
  drifted: 'warn',
  deleting: 'busy',
  committed: 'good',
  conflict: 'bad',
} as const satisfies Record<DeploymentState, string>

export const DEPLOYMENT_ACTIONS = ['promote', 'abort', 'retry', 'undo'] as const
export type DeploymentAction = (typeof DEPLOYMENT_ACTIONS)[number]

/** Names the commands that deliver a deployment's outputs to the groups that lack them. */
export function redeliveryText([first = 'GROUP', ...others]: readonly string[]): string {
  const more = others.length === 0 ? '' : ', and the same for the other groups, upstream groups first'
  return `To deliver urgent outputs at once, repeat konor deploy with --urgent --message TEXT. To deliver outputs at the usual pace, run konor rollout retry ${first}${more}`
}

/** The `held` text of a deployment whose outputs these groups lack. */
export function heldOutputsText(groups: readonly string[]): string {
  const [first = 'another group', ...others] = groups
  const where = others.length === 0 ? first : `${first} and ${others.length} more`
  return `processes in ${where} lack the latest outputs, which were rejected or rolled back. ${redeliveryText(groups)}`
}
