/**
 * - `none`: no upgrade to the newest version has started.
 * - `pending`: one is about to start.
 * - `incomplete`: it finished, but some deployments were skipped or failed.
 * - `stranded`: it rolled back, but some deployments could not.
 * - `committed`: like `succeeded`, but some deployments were only committed to Git and not observed running.
 */
export const UPGRADE_STATES = [
  'none',
  'pending',
  'rolling',
  'paused',
  'finishing',
  'succeeded',
  'committed',
  'incomplete',
  'returning',
  'undone',
  'stranded',
] as const
export type UpgradeState = (typeof UPGRADE_STATES)[number]

/** The non-terminal states. */
export const OPEN_UPGRADE_STATES: readonly UpgradeState[] = [
  'pending',
  'rolling',
  'paused',
  'finishing',
  'returning',
]

/** A deployment's status in an upgrade, most urgent first. `current` means that it needed no upgrade. */
export const UPGRADE_STATUSES = [
  'stranded',
  'at-gate',
  'going-back',
  'went-back',
  'left-out',
  'upgrading',
  'waiting',
  'upgraded',
  'pinned',
  'never',
  'current',
] as const
export type UpgradeStatus = (typeof UPGRADE_STATUSES)[number]

export const UPGRADE_ACTIONS = ['start', 'pause', 'resume', 'promote', 'abort', 'retry', 'undo'] as const
export type UpgradeAction = (typeof UPGRADE_ACTIONS)[number]

/** Returns an action's route, relative to the offer's catalog route. */
export function upgradeActionPath(action: UpgradeAction): string {
  return action === 'undo' ? 'rollback' : `rollout/${action}`
}

export interface UpgradeOptions {
  /** For `start` and `retry`. Defaults to the offer's policy, or that of the previous upgrade. */
  readonly policy?: string
  /** The upgrade and wave that the caller reviewed. The action is rejected if they have changed. */
  readonly number?: number
  readonly wave?: number
}
