import { acceptedJobsEnd } from './accepted-jobs-end.ts'
import { allowedRevisions } from './allowed-revisions.ts'
import { announcedRollbacks } from './announced-rollbacks.ts'
import { auditedChanges } from './audited-changes.ts'
import { noDamageUsed, intactHashChain } from './bounds-and-damage.ts'
import { completeRollbacks } from './complete-rollbacks.ts'
import { conflictsWait } from './conflicts-wait.ts'
import { effectsOnce } from './effects-once.ts'
import type { Evidence, Violation } from './evidence.ts'
import { freshReads } from './fresh-reads.ts'
import { honestGroups } from './honest-groups.ts'
import { honestJobs } from './honest-jobs.ts'
import { immediateUndos } from './immediate-undos.ts'
import { quorumCommits } from './quorum-commits.ts'
import { liveNodes } from './live-nodes.ts'
import { needlessStops } from './needless-stops.ts'
import { newGroups } from './new-groups.ts'
import { oneWriter } from './one-writer.ts'
import { policyLimits } from './policy-limits.ts'
import { policyProgress } from './policy-progress.ts'
import { releasedValues } from './released-values.ts'
import { replacedValues } from './replaced-values.ts'
import { returningNodes } from './returning-nodes.ts'
import { rolloutControls } from './rollout-controls.ts'
import { sameFold } from './same-fold.ts'
import { soakEvidence } from './soak-evidence.ts'
import { untestedKeys } from './untested-keys.ts'
import { wholeBakes } from './whole-bakes.ts'
import { upstreamFirst } from './upstream-first.ts'
import { urgentChanges } from './urgent-changes.ts'

type Checker = (evidence: Evidence) => Violation[]

/** Checkers that need only the journal, even one that predates the run. */
const JOURNAL_CHECKERS: readonly Checker[] = [
  acceptedJobsEnd,
  quorumCommits,
  sameFold,
  oneWriter,
  conflictsWait,
  auditedChanges,
  intactHashChain,
]

/** Checkers that also need external observations. */
const EXTERNAL_CHECKERS: readonly Checker[] = [
  allowedRevisions,
  announcedRollbacks,
  effectsOnce,
  noDamageUsed,
  liveNodes,
  freshReads,
  wholeBakes,
  upstreamFirst,
  soakEvidence,
  untestedKeys,
  newGroups,
  returningNodes,
  replacedValues,
  immediateUndos,
  urgentChanges,
  policyLimits,
  policyProgress,
  rolloutControls,
  needlessStops,
  completeRollbacks,
  releasedValues,
  honestGroups,
  honestJobs,
]

/**
 * Returns the run's violations of the guarantees in `docs/architecture.md`. `run/calm.ts` checks guarantee 5
 * (convergence) while the cluster settles.
 */
export function violatedGuarantees(evidence: Evidence): Violation[] {
  return (evidence.isFork ? JOURNAL_CHECKERS : [...JOURNAL_CHECKERS, ...EXTERNAL_CHECKERS]).flatMap(holds =>
    holds(evidence),
  )
}
