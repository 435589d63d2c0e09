import { policyRunAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { send } from '../../../../actors/domain/instruction.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { REQUESTS_UNCLEAR } from '../../../../policies/vocabulary/intents.ts'
import type { WatchResult } from '../../../../policies/vocabulary/request-record.ts'
import { contextOf, liveContextAt } from '../../kernel/actor-record.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { accepts, activeStates } from '../awaits-user.ts'
import { freezeOf, groupNamed } from '../state-queries.ts'

export interface RequestVerdictBody {
  readonly group: string
  readonly revision: Revision
  /** The policy's last own check. A later one makes this verdict outdated. */
  readonly requestsSeq: number
  readonly hasFailed: boolean
  /** The wave's requests would now pass its bake. Since fold version 35. */
  readonly hasPassed?: true
  readonly result: WatchResult
}

/** Whether a rollout is paused only because its requests gave no verdict. A user may have paused it since. */
export function awaitsRequests(view: StateView, group: string, revision: Revision): boolean {
  const run = view.get(policyRunAddress(group, revision))
  if (run === undefined || contextOf(run).pauseReason !== REQUESTS_UNCLEAR) return false
  const isHeld = groupNamed(view, group)?.pausedBy === 'user' || freezeOf(view)?.sinceMs !== undefined
  return !isHeld && accepts(activeStates(run), 'RESUME')
}

/**
 * Records a changed verdict on the requests of a waiting rollout. A failure rolls it back in any state. A pass resumes
 * a rollout that awaits its requests, which then repeats the bake.
 */
export const requestVerdictCommand: CommandHandler<RequestVerdictBody> = (view, input) => {
  const { group, revision, requestsSeq, hasFailed, hasPassed, result } = input.body
  const address = policyRunAddress(group, revision)
  const run = liveContextAt(view, address)
  const isOpen = run !== undefined && groupNamed(view, group)?.candidate?.revision === revision
  if (!isOpen || (run.requestsSeq ?? 0) !== requestsSeq) return { reply: null, instructions: [] }
  const watched = send(address, { type: 'REQUESTS_WATCHED', result })
  if (hasFailed) {
    const reason = `check-failed: ${result.finding}`
    const undo = send(rolloutAddress(group, revision), { type: 'UNDO', reason, isVerdict: true })
    // The rollout's verdict needs the harm, which only a record since fold version 36 has.
    return { reply: null, instructions: result.harm ? [watched, undo] : [undo] }
  }
  const resume = hasPassed && awaitsRequests(view, group, revision) ? [send(address, { type: 'RESUME' })] : []
  return { reply: null, instructions: [watched, ...resume] }
}
