// The life of a `failing-group` alert, as a pure function of the previous alert and the symptoms.

import type { GroupFailure } from '../../core/leader/suspected-change.ts'

/** What one evaluation has found in a group. Each failure covers most of the group, or most of one service. */
export interface Findings {
  /** From the symptoms that have lasted long enough for a page. */
  readonly lasting: GroupFailure | undefined
  /** From all symptoms. The pods that replace failing ones have only new symptoms. */
  readonly recent: GroupFailure | undefined
  /** Like `recent`, without short absences. Those may be restarts, which explain no failed change. */
  readonly likely: GroupFailure | undefined
  /** No node can be judged, because all of them are offline or starting. */
  readonly isUnknown: boolean
  /** Whether the group has undone the change that a failure suspects. */
  isReverted(failure: GroupFailure): boolean
}

/** `foreign` is the alert of a deleted group that had the same name. */
export type PreviousPage = GroupFailure | 'foreign' | undefined

export interface NextPage {
  /** The alert to raise or to keep. An alert's text is fixed, so a kept one is the previous one. */
  readonly page?: GroupFailure
  /** The failure that explains why a later change fails. It may be too short for a page. */
  readonly failure?: GroupFailure
  /** The symptoms are of other values, so a new alert needs new evidence. */
  readonly forgetsSymptoms?: true
}

export function nextPage(previous: PreviousPage, found: Findings): NextPage {
  const { lasting, recent, likely, isUnknown } = found
  const raised = previous === 'foreign' ? undefined : previous
  const goesOn =
    lasting !== undefined || isUnknown || (recent !== undefined && recent.service === raised?.service)
  const page = (goesOn ? raised : undefined) ?? lasting
  const failure = page ?? likely
  if (failure === undefined) return {}
  if (previous === 'foreign' || found.isReverted(failure)) return { forgetsSymptoms: true }
  return page === undefined || isReplaced(page, lasting) ? { failure } : { page, failure }
}

/** The alert then clears for one evaluation, so that one service's outage does not hide another's. */
function isReplaced(page: GroupFailure, current: GroupFailure | undefined): boolean {
  if (current === undefined) return false
  if (current.onset > (page.undoneIn ?? Infinity)) return true
  return current.service !== page.service && current.onset !== page.onset
}
