// Prints a rollout's verdict: the stored one after its end, and the one so far while it is open.

import { rolloutAddress } from '../../../../actors/domain/addresses.ts'
import type { Verdict } from '../../../../actors/domain/verdict.ts'
import { storedVerdict } from '../../../../actors/group/verdicts.ts'
import type { RolloutEvidence } from '../../../core/contract/rollout-evidence.ts'
import { isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { deriveVerdict } from '../../../core/leader/derive-verdict.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'

/** Returns undefined for a rollback, and for a rollout that is no longer retained or has no nodes. */
export function evidenceOf(view: StateView, group: string, revision: number): RolloutEvidence | undefined {
  const context = groupNamed(view, group)
  if (!context?.revisions.some(one => one.revision === revision)) return undefined
  const verdict = storedVerdict(context, revision) ?? unstoredVerdict(view, group, revision)
  if (verdict === undefined) return undefined
  const { result, basis, nodes, requests, process, route } = verdict
  const worst = basis === 'failed-requests' &&
    process !== undefined && { worst: { process, ...(route !== undefined && { route }) } }
  return { result, basis, nodes, ...(requests && { requests: { ...requests, ...worst } }) }
}

/** The processes that run now do not show whether an ended rollout's services loaded it, so it is never tested. */
function unstoredVerdict(view: StateView, group: string, revision: number): Verdict | undefined {
  const verdict = deriveVerdict(view, group, revision)
  const record = view.get(rolloutAddress(group, revision))
  const isOpen = record !== undefined && (isInState(record, 'rolling') || isInState(record, 'committed'))
  return verdict?.result === 'tested' && !isOpen
    ? { ...verdict, result: 'untested', basis: 'unrecorded' }
    : verdict
}
