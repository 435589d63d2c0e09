// Forgets the crashes on a candidate that is rolled back. Otherwise two stopped mistakes would form a crash loop,
// which would hold their correction.

import { sameGeneration } from '../store/group-record.ts'
import { BOOT_LOOP_WINDOW_MS } from './boot-loop-guard.ts'
import { loopingProcesses, withoutCrashesSince } from './crash-counts.ts'
import { candidateOf, change, committedOf, type Draft } from './group-state.ts'

/** Called for each desired state. The crashes on a candidate stay once it has committed. */
export function keepCommittedCrashes(draft: Draft): void {
  const { beforeCandidate, desire } = draft.state
  const committed = committedOf(draft.state)
  if (beforeCandidate === null || committed === null) return
  const { candidate } = beforeCandidate
  // A node that was offline may have missed the commit. A rollback would be an immediate revision.
  const isPassed = committed.revision > candidate.revision && !desire?.immediate?.includes(committed.revision)
  if (isPassed || sameGeneration(committed, candidate)) change(draft, { beforeCandidate: null })
}

/** Called at each activation and fallback. */
export function followCandidateCrashes(draft: Draft): void {
  const { beforeCandidate: before, record } = draft.state
  if (before !== null && sameGeneration(before.candidate, record.active)) return
  const crashes =
    before === null
      ? draft.state.crashes
      : withoutCrashesSince(draft.state.crashes, before.crashes, before.loops)
  const candidate = candidateOf(draft.state)
  const atMs = draft.now.monotonicMs
  const loops = loopingProcesses(crashes, atMs - BOOT_LOOP_WINDOW_MS)
  const isCandidate = candidate !== null && sameGeneration(candidate, record.active)
  change(draft, { crashes, beforeCandidate: isCandidate ? { candidate, atMs, crashes, loops } : null })
}
