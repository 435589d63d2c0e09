import type { Chosen, Cohort, Offer } from '../vocabulary/cohort.ts'
import type { Digest } from '../vocabulary/canonical/digest.ts'
import type { Counts, CountedNode } from '../vocabulary/counts.ts'
import type { ResolvedPolicy } from '../vocabulary/group-plan.ts'
import type { Revision } from '../vocabulary/revision.ts'

export interface RolloutContext {
  readonly group: string
  readonly revision: Revision
  readonly digest: Digest
  readonly kind: string
  readonly job: string
  /** Null for restored content, which is committed from the start: there is nothing to decide. */
  readonly policy: ResolvedPolicy | null
  readonly counts: Counts
  /** The same of those nodes alone where programs read the group; left out in rollouts of fold versions below 6. */
  readonly programs?: Counts
  /** Intents of the policy so far: whether nodes should hold the candidate, and whether run it. */
  readonly stage: boolean
  readonly activate: boolean
  readonly paused: boolean
  readonly committed: boolean
  readonly reason: string | null
  /** The nodes that said no, and why, the first few: what an admin asks first. */
  readonly refusals: readonly string[]
  readonly startedAtMs: number
  /** Since when its present policy lets nodes have it; left out before, and in rollouts of fold versions below 5. */
  readonly offeredAtMs?: number | undefined
  /** The nodes that may have it so far; left out while it goes to all. */
  readonly cohort?: Cohort | undefined
  /** Some node may run it since an earlier policy of this rollout; left out until another one took over. */
  readonly ran?: true
}

export type RolloutEvent =
  | {
      readonly type: 'SUB_CHANGED'
      readonly node: string
      readonly before: CountedNode | null
      readonly after: CountedNode | null
    }
  | ({ readonly type: 'OFFER' } & Offer)
  | ({ readonly type: 'CHOSEN' } & Chosen)
  | { readonly type: 'LABELLED' }
  | { readonly type: 'PROCEED' }
  | { readonly type: 'STAGE' }
  | { readonly type: 'ACTIVATE' }
  | { readonly type: 'COMMIT' }
  | { readonly type: 'ROLL_BACK'; readonly reason: string }
  | { readonly type: 'HOLD'; readonly reason: string }
  | { readonly type: 'CONTINUE' }
  | { readonly type: 'FINISH' }
  | { readonly type: 'UNDO'; readonly reason: string }
  | { readonly type: 'SUPERSEDED' }
  /** Asks for what `ROLLOUT_TRACKED` said last. */
  | { readonly type: 'RECALL' }
