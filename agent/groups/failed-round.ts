// The first rejection ends a round, and is reported at once. The other processes may answer until the round's deadline.
// Central needs their outcomes too, or the order of the answers would decide whether a revision commits.

import { isSameData } from '../../actors/domain/canonical/same-data.ts'
import { mergeOutcomes, type OutcomeCode, type ProcessOutcome } from '../../actors/domain/process-outcome.ts'
import { refusalOf } from '../store/group-record.ts'
import { change, type Draft, type FailedRound, type GroupState, write } from './group-state.ts'
import { oldFaultsFor } from './old-faults.ts'
import { type RoundResult, withInstanceResponse } from './ack-round.ts'
import type { Acknowledgement } from './group-service.ts'

export function outcomesOfRound(draft: Draft, failed: FailedRound): readonly ProcessOutcome[] {
  const { result, answers, acceptedBy } = failed.round
  const accepted = [...acceptedBy].map((process): ProcessOutcome => ({ process, code: 'accepted' }))
  const timeouts = result?.ok === false ? result.timeouts : undefined
  return mergeOutcomes([...answers.values(), ...(timeouts ?? unanswered(draft, failed)), ...accepted])
}

function unanswered({ state, now }: Draft, failed: FailedRound): readonly ProcessOutcome[] {
  const { pending, orphaned, answers, acceptedBy, deadlineMs } = failed.round
  if (deadlineMs === Infinity) return []
  const { connected, missed } = state.programs
  const outcome = (process: string, code: OutcomeCode): ProcessOutcome | [] =>
    isExempt(state, failed, process) ? [] : { process, code: now.monotonicMs < deadlineMs ? 'pending' : code }
  const open = [...pending].filter(([key]) => !answers.has(key))
  const silent = open.flatMap(([key, process]) => {
    const one = connected.get(key)
    // An instance that has reconnected may never have received the revision.
    if (one === undefined || one.connectedAtMs > failed.atMs || one.status?.blocked) return []
    return outcome(process, one.status?.unhealthy === undefined ? 'unacknowledged' : 'unhealthy')
  })
  const gone = [...orphaned.keys(), ...open.map(([, process]) => process)]
    .filter(process => missed.has(process) && !acceptedBy.has(process))
    .flatMap(process => outcome(process, 'disconnected'))
  return [...silent, ...gone]
}

/** Silence is no evidence if the process was already broken, or needs a turn to restart that it no longer gets. */
function isExempt(state: GroupState, { generation, round, phase }: FailedRound, process: string): boolean {
  return (
    oldFaultsFor(state, generation).some(one => one.process === process) ||
    (phase === 'applied' && state.brokenAtActivation.includes(process)) ||
    [...round.restarts.values()].some(one => one.process === process)
  )
}

/** Passes a response to the round that asked for it, even if that round has failed. */
export function answerRounds(
  draft: Draft,
  key: string,
  { phase, activation }: Acknowledgement,
  result: RoundResult,
): void {
  const { applying, preparing, failedRound: failed } = draft.state
  if (phase === 'applied' && applying?.activation === activation)
    change(draft, { applying: withInstanceResponse(applying, key, result) })
  if (phase === 'prepare' && preparing?.round.activation === activation)
    change(draft, { preparing: { ...preparing, round: withInstanceResponse(preparing.round, key, result) } })
  if (failed?.phase === phase && failed.round.activation === activation)
    change(draft, { failedRound: { ...failed, round: withInstanceResponse(failed.round, key, result) } })
}

/** Adds later outcomes to the stored rejection, until none is pending. */
export function persistOutcomes(draft: Draft): void {
  const { failedRound, record } = draft.state
  if (failedRound === null) return
  const refusal = refusalOf(record, failedRound.generation)
  if (refusal === undefined || refusal.quarantined || record.activation !== failedRound.round.activation)
    return change(draft, { failedRound: null })
  const outcomes = outcomesOfRound(draft, failedRound)
  if (!isSameData(outcomes, refusal.outcomes)) {
    const refused = record.refused.map(one => (one === refusal ? { ...one, outcomes } : one))
    return write(draft, { ...record, refused }, 'programs')
  }
  if (outcomes.every(({ code }) => code !== 'pending')) change(draft, { failedRound: null })
}
