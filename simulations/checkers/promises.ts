import { acceptedJobsEnd } from './accepted-jobs-end.ts'
import { allowedRevisions } from './allowed-revisions.ts'
import { announcedReturns } from './announced-returns.ts'
import { auditedChanges } from './audited-changes.ts'
import { noDamageUsed, wholeChain } from './bounds-and-damage.ts'
import { conflictsWait } from './conflicts-wait.ts'
import { effectsOnce } from './effects-once.ts'
import type { Evidence, Violation } from './evidence.ts'
import { freshReads } from './fresh-reads.ts'
import { lawfulCommits } from './lawful-commits.ts'
import { liveNodes } from './live-nodes.ts'
import { oneWriter } from './one-writer.ts'
import { sameFold } from './same-fold.ts'
import { wholeBakes } from './whole-bakes.ts'

type Promised = (evidence: Evidence) => Violation[]

/** What the journal shows by itself, also one that began before the run. */
const IN_THE_JOURNAL: readonly Promised[] = [
  acceptedJobsEnd,
  lawfulCommits,
  sameFold,
  oneWriter,
  conflictsWait,
  auditedChanges,
  wholeChain,
]

/** What must be seen from outside as well. */
const FROM_OUTSIDE: readonly Promised[] = [
  allowedRevisions,
  announcedReturns,
  effectsOnce,
  noDamageUsed,
  liveNodes,
  freshReads,
  wholeBakes,
]

/**
 * Which promises of `docs/architecture.md` a run broke; the fifth, that a cluster settles, is asked while it does
 * (`run/calm.ts`). `isFork`: the run went on from a journal of which nobody saw the beginning.
 */
export function brokenPromises(evidence: Evidence, isFork: boolean): Violation[] {
  return (isFork ? IN_THE_JOURNAL : [...IN_THE_JOURNAL, ...FROM_OUTSIDE]).flatMap(holds => holds(evidence))
}
