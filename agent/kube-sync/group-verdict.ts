// Combines the results of a group's bindings.

import type { SyncResult } from './binding-sync.ts'
import { type Blocker, isPaused, whyIdle, worstBlocker } from './workloads.ts'

/** The CLI shows a status that starts with `warning: ` after `--wait`. */
export function notesAmong(verdicts: readonly Pick<SyncResult, 'notes' | 'warnings'>[]): readonly string[] {
  const warnings = [...new Set(verdicts.flatMap(verdict => verdict.warnings ?? []))].join('; ')
  return [...(warnings === '' ? [] : [`warning: ${warnings}`]), ...verdicts.flatMap(({ notes }) => notes)]
}

export function oldFaultAmong(verdicts: readonly SyncResult[]): Blocker | undefined {
  const faults = verdicts.flatMap(({ blockers }) => blockers).filter(({ isOldFault }) => isOldFault)
  return faults[0] && { ...faults[0], why: [...new Set(faults.map(({ why }) => why))].join('; ') }
}

/** Whether the workloads that would test the values have no pods. Returns undefined if a pass failed. */
export function isIdle(verdicts: readonly SyncResult[]): boolean | undefined {
  if (verdicts.some(({ held }) => held === undefined)) return undefined
  return (
    verdicts.some(({ hasEmptyWorkload }) => hasEmptyWorkload) &&
    verdicts.every(({ hasEvidence, held = [] }) => !hasEvidence && held.length === 0)
  )
}

/**
 * Returns why a mitigation cannot reach some pods. Users of `OnDelete` replace pods themselves, so such a workload
 * counts only if no other one runs the values.
 */
export function whyPaused(verdicts: readonly SyncResult[]): string | undefined {
  const hasEvidence = verdicts.some(verdict => verdict.hasEvidence)
  const workloads = verdicts.flatMap(({ held = [] }) => held).filter(one => isPaused(one) || !hasEvidence)
  return [...new Set(workloads.map(whyIdle))].join('; ') || undefined
}

/** Only an ordinary change needs a workload that runs it. Workloads without pods are exempt, because they are idle. */
export function blockerAmong(
  verdicts: readonly SyncResult[],
  {
    isApplied = false,
    isMitigation = false,
  }: { readonly isApplied?: boolean; readonly isMitigation?: boolean },
): Blocker | undefined {
  const blockers = verdicts
    .flatMap(verdict => verdict.blockers)
    .filter(({ isRoutine, isOldFault }) => isOldFault !== true && (!isApplied || isRoutine !== true))
  // A problem of one binding's API requests must not hide another binding's outage.
  const failure = isApplied ? worstBlocker(blockers.filter(({ isHarmless }) => !isHarmless)) : undefined
  if (blockers.length > 0) return failure ?? worstBlocker(blockers)
  const paused = whyPaused(verdicts)
  if (verdicts.some(({ hasEvidence }) => hasEvidence) || isIdle(verdicts)) return undefined
  if (paused !== undefined && isMitigation) return undefined
  const why = paused ?? verdicts.flatMap(({ notes }) => notes).join('; ')
  return { why: `workloads: none runs the values: ${why}`, isFinal: false, isHarmless: true }
}
