import type { Offer, Reach } from '../vocabulary/cohort.ts'
import type { ResolvedPolicy } from '../vocabulary/group-plan.ts'
import type { OfferPin } from '../vocabulary/offer-pin.ts'

/** What is settled when an upgrade begins. */
export interface UpgradePlan {
  readonly offer: string
  readonly to: OfferPin
  /** The version that new deployments get if this one goes back. */
  readonly fallback: number
  readonly policy: Pick<ResolvedPolicy, 'name' | 'chart' | 'options'>
  /** The waves that reach somebody new, and how many each was to add when the upgrade began. */
  readonly waves: readonly { readonly to: Reach; readonly adds: number }[]
  /** Who started it; where it began by itself, who declared the version. */
  readonly by: string
}

/** How far the deployments have come, in numbers alone: it is as small for ten thousand as for three. */
export interface Tally {
  /** Deployments that the waves have reached, without those that were passed over. */
  readonly reached: number
  readonly upgraded: number
  readonly failed: number
  /** Of those reached: they wait for a person. */
  readonly held: number
  /** Orders that have not ended, or are still to be placed. */
  readonly open: number
  /** Deployments that are not where the upgrade wants them, and for which it will order nothing more. */
  readonly astray: number
  /** Of those upgraded: they were only committed to Git, and nothing has seen them run. */
  readonly unseen: number
  /** No deployment is left that a wave could wait for. */
  readonly isSpent: boolean
}

/** The newest upgrade of one offer. Each deployment's part in it is kept by its own `turn`. */
export interface UpgradeContext extends UpgradePlan {
  /** Counts the upgrades of this offer. */
  readonly number: number
  readonly startedAtMs: number
  /** What its policy asked for last. */
  readonly wave: Offer | null
  /** Null until the present wave, or the way back, is counted. */
  readonly tally: Tally | null
  /** Why it is paused. */
  readonly hold: string | null
  /** When its owner last went on without the orders that were open. */
  readonly passedOver: { readonly wave: number; readonly seq: number } | null
  /** `isWhole`: also what earlier upgrades to this version have moved goes back. */
  readonly back: {
    readonly reason: string
    readonly by: string
    readonly seq: number
    readonly isWhole: boolean
  } | null
}

export type UpgradeEvent =
  | { readonly type: 'BEGIN'; readonly plan: UpgradePlan }
  | { readonly type: 'COUNTED'; readonly tally: Tally }
  | { readonly type: 'PASS_OVER' }
  | { readonly type: 'UNDO'; readonly reason: string; readonly by: string; readonly isWhole: boolean }
  // What its policy intends.
  | ({ readonly type: 'OFFER' } & Offer)
  | { readonly type: 'HOLD' | 'ROLL_BACK'; readonly reason: string }
  | { readonly type: 'CONTINUE' | 'COMMIT' }
