import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { type Cohort, isOffered } from '../../../actors/domain/cohort.ts'
import type { Candidate } from '../../../actors/domain/desired-state.ts'
import { isContainer } from '../../../actors/domain/report.ts'

/** The candidate that a group wants its nodes to have. */
export interface WantedCandidate {
  readonly candidate: Candidate | null
  /** The nodes that may receive the candidate. Undefined means all. */
  readonly cohort?: Cohort | undefined
  /** The rollout is paused or frozen, so nodes that have not staged the candidate must not start. */
  readonly isHeld: boolean
}

/** The candidate last sent to a node on its current link. */
export interface SentCandidate {
  readonly candidate: Candidate
  /** It was sent during a hold, because the node had reported that it already started. */
  readonly whileHeld: boolean
}

/** Returns the candidate for one node, or null if the node must not have it. */
export function candidateFor(
  { candidate, cohort, isHeld }: WantedCandidate,
  {
    node,
    active,
    progress,
    known: processes,
  }: Pick<SubscriptionContext, 'node' | 'active' | 'progress' | 'known'>,
  sent: SentCandidate | null,
): Candidate | null {
  if (candidate === null) return null
  // An ephemeral container loses its place when it leaves, but may join again with the candidate on its disk.
  if (isContainer(processes) && !isOffered(cohort, node)) return null
  const { revision } = candidate
  const phase = progress?.revision === revision ? progress.phase : undefined
  const wasActivated = active === revision || phase === 'activated' || phase === 'applied'
  const known = sent?.candidate.revision === revision ? sent : null
  if (wasActivated || known?.candidate.activate === true) return { ...candidate, activate: true }
  if (!isOffered(cohort, node)) return null
  const hasStarted = (phase !== undefined && phase !== 'staging') || known?.whileHeld === true
  return isHeld && !hasStarted ? null : candidate
}
