/**
 * `none`: no upgrade to the newest version has begun; `pending`: one is about to. `incomplete`: it is through, and some
 * deployments were left out or failed. `stranded`: it went back, but for some that could not. `committed`: as
 * `succeeded`, but some were only committed to Git, and nothing has seen them run.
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

/** The states in which more is to come. */
export const OPEN_UPGRADE_STATES: readonly UpgradeState[] = [
  'pending',
  'rolling',
  'paused',
  'finishing',
  'returning',
]

/** Where one deployment stands in an upgrade; those that need a look come first. `current`: it needed none. */
export const UPGRADE_STANDINGS = [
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
export type UpgradeStanding = (typeof UPGRADE_STANDINGS)[number]

export const UPGRADE_ACTIONS = ['start', 'pause', 'resume', 'promote', 'abort', 'retry', 'undo'] as const
export type UpgradeAction = (typeof UPGRADE_ACTIONS)[number]

/** The route of an action, below that of the offer in the catalog. */
export function upgradeTail(action: UpgradeAction): string {
  return action === 'undo' ? 'rollback' : `rollout/${action}`
}

export interface UpgradeWish {
  /** Of `start` and `retry`; default: that of the offer, or of the upgrade before. */
  readonly policy?: string
  /** The upgrade and wave that were looked at: it is refused when they are others by then. */
  readonly number?: number
  readonly wave?: number
}

/** Where a deployment stands, and why. */
export interface StandingView {
  readonly is: UpgradeStanding
  readonly reason: string
}

export interface UpgradeWaveView {
  /** As its policy says it: `10%`. */
  readonly reach: string
  /** How many it was to add when the upgrade began; told to the offer's owner. */
  readonly planned?: number
  readonly ordered: number
  readonly upgraded: number
  readonly failed: number
}

export interface UpgradeView {
  readonly offer: string
  readonly state: UpgradeState
  /** The one that it brings, and the newest of the offer. */
  readonly version: number
  readonly latest: number
  /** Counts the upgrades of this offer. */
  readonly number: number
  readonly policy?: string
  /** The one that has begun last, from 1; 0 before the first. */
  readonly wave: number
  readonly waves: readonly UpgradeWaveView[]
  /** In a sentence: what it waits for, or how it ended. */
  readonly reason: string
  readonly needsPerson: boolean
  /** When its bake ends. */
  readonly until?: string
  /** Of all deployments for the offer's owner; for others, of those that they may see. */
  readonly counts: Readonly<Record<UpgradeStanding, number>>
  /** The first few of those behind that the reader may see, in the order of `UPGRADE_STANDINGS`. */
  readonly deployments: readonly (StandingView & { readonly path: string; readonly wave?: number })[]
  /** What its state allows now; whether the caller may is another matter. */
  readonly actions: readonly UpgradeAction[]
  readonly by?: string
  readonly startedAt?: string
}
