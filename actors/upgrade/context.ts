import type { WaveRequest, WaveSize } from '../domain/cohort.ts'
import type { ResolvedPolicy } from '../domain/group-plan.ts'
import type { OfferPin } from '../domain/offer-pin.ts'

/** The parameters that are fixed when an upgrade starts. */
export interface UpgradePlan {
  readonly offer: string
  readonly to: OfferPin
  /** The version that new deployments get if this upgrade rolls back. */
  readonly fallback: number
  readonly policy: Pick<ResolvedPolicy, 'name' | 'chart' | 'options'>
  /** The waves that add deployments, and how many each was expected to add at the start. */
  readonly waves: readonly { readonly to: WaveSize; readonly adds: number }[]
  /** The caller that started the upgrade or, for an automatic upgrade, declared the version. */
  readonly by: string
}

/** Upgrade progress as counts, so that its size does not depend on the number of deployments. */
export interface UpgradeCounts {
  /** Deployments that the waves have reached, excluding those that were passed over. */
  readonly reached: number
  readonly upgraded: number
  readonly failed: number
  /** Reached deployments that wait for a user. */
  readonly held: number
  /** Operations that are unfinished or not yet started. */
  readonly open: number
  /** Deployments that are not on the target version and will get no further operation. */
  readonly astray: number
  /** Upgraded deployments that were only committed to Git and never seen running. */
  readonly unseen: number
  /** No deployment remains for a wave to wait for. */
  readonly isSpent: boolean
}

/** The latest upgrade of one offer. A `turn` actor tracks each deployment's part in it. */
export interface UpgradeContext extends UpgradePlan {
  /** The upgrade's sequence number within this offer. */
  readonly number: number
  readonly startedAtMs: number
  /** The wave that the policy last requested. */
  readonly wave: WaveRequest | null
  /** Null until the current wave or the rollback has been counted. */
  readonly tally: UpgradeCounts | null
  /** Why the upgrade is paused. */
  readonly hold: string | null
  /** When the owner last advanced the upgrade without waiting for open operations. */
  readonly passedOver: { readonly wave: number; readonly seq: number } | null
  /** The rollback, if any. `isWhole` includes deployments that earlier upgrades moved to this version. */
  readonly back: {
    readonly reason: string
    readonly by: string
    readonly seq: number
    readonly isWhole: boolean
  } | null
}

export type UpgradeEvent =
  | { readonly type: 'BEGIN'; readonly plan: UpgradePlan }
  | { readonly type: 'COUNTED'; readonly tally: UpgradeCounts }
  | { readonly type: 'PASS_OVER' }
  | { readonly type: 'UNDO'; readonly reason: string; readonly by: string; readonly isWhole: boolean }
  // The policy's intents.
  | ({ readonly type: 'OFFER' } & WaveRequest)
  | { readonly type: 'HOLD'; readonly reason: string }
  | { readonly type: 'ROLL_BACK'; readonly reason: string }
  | { readonly type: 'CONTINUE' | 'COMMIT' }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly upgrade: UpgradeEvent
  }
  interface Inputs {
    readonly upgrade: UpgradePlan
  }
}
