import { REQUEST_SLOT_MS, REQUEST_SLOTS_MAX } from '../../../../actors/domain/request-counts.ts'

/** How long slow answers or stopped work must last. A short warm-up or a rebalancing of consumers ends sooner. */
export const SYMPTOM_LASTS_MS = REQUEST_SLOTS_MAX * REQUEST_SLOT_MS

/** What a change may have done to a process, without failing any request. */
export interface Symptom {
  readonly text: string
  readonly process?: string
  /** It has lasted long enough. Otherwise it is a suspicion. */
  readonly isProven: boolean
  /** It is getting better, so the bake continues even if it is proven. */
  readonly isEasing?: boolean
  /** It is compared both with the time before the change and with the nodes without it. */
  readonly mayStop: boolean
}
