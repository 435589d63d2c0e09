import type { SubscriptionContext } from '../../../actors/subscription/chart.ts'
import { type Cohort, isOffered } from '../../../actors/vocabulary/cohort.ts'
import type { Candidate } from '../../../actors/vocabulary/desire.ts'

/** A candidate as a group wants it of its nodes. */
export interface WantedCandidate {
  readonly candidate: Candidate | null
  /** Those that may have it; undefined: everybody. */
  readonly cohort?: Cohort | undefined
  /** Paused or frozen: a node that did not stage it yet does not begin with it. */
  readonly isHeld: boolean
}

/** The candidate that a node heard last on its present link. */
export interface SentCandidate {
  readonly candidate: Candidate
  /** It was held by then: the node had said that it has begun with it. */
  readonly whileHeld: boolean
}

/** What of a candidate is for one node. */
export function candidateFor(
  { candidate, cohort, isHeld }: WantedCandidate,
  { node, active, progress }: Pick<SubscriptionContext, 'node' | 'active' | 'progress'>,
  told: SentCandidate | null,
): Candidate | null {
  if (candidate === null) return null
  const { revision } = candidate
  const phase = progress?.revision === revision ? progress.phase : undefined
  const wasActivated = active === revision || phase === 'activated' || phase === 'applied'
  const known = told?.candidate.revision === revision ? told : null
  if (wasActivated || known?.candidate.activate === true) return { ...candidate, activate: true }
  if (!isOffered(cohort, node)) return null
  const hasBegun = (phase !== undefined && phase !== 'staging') || known?.whileHeld === true
  return isHeld && !hasBegun ? null : candidate
}
