import { policyRunAddress } from '../../../../actors/domain/addresses.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { awaitsUser } from '../../../core/leader/awaits-user.ts'
import { deliversOutputs } from '../../../core/leader/output-jobs.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { waitOf } from '../../../core/leader/waves/rollout-blockers.ts'

/**
 * Returns a sentence that names how a queued job can pass a group's stalled rollout, or no text. The rollout may wait
 * for a recovery that only the queued job brings.
 */
export function passingAdvice(view: StateView, job: string, group: string): string {
  const candidate = groupNamed(view, group)?.candidate
  const run = candidate ? view.get(policyRunAddress(group, candidate.revision)) : undefined
  if (run === undefined) return ''
  const { requests, gate, verdict } = contextOf(run)
  const isUndecided = verdict === 'inconclusive' || verdict === 'unknown' || requests?.status === 'suspect'
  const awaitsRecovery = isUndecided && requests?.status !== 'pending'
  const isStalled = awaitsUser(run) || waitOf(run).isBakeOver || awaitsRecovery || gate !== undefined
  if (!isStalled) return ''
  return deliversOutputs(view, job)
    ? `. If these outputs cannot wait, run konor rollout abort ${group}, and retry the aborted change after them`
    : '. If this change cannot wait, repeat it with --urgent --message TEXT'
}
