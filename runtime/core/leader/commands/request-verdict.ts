import { policyRunAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { send } from '../../../../actors/domain/instruction.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import type { WatchResult } from '../../../../policies/vocabulary/request-record.ts'
import { liveContextAt } from '../../kernel/actor-record.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import { groupNamed } from '../state-queries.ts'

export interface RequestVerdictBody {
  readonly group: string
  readonly revision: Revision
  /** The policy's last own check. A later one makes this verdict outdated. */
  readonly requestsSeq: number
  readonly hasFailed: boolean
  readonly result: WatchResult
}

/** Records a changed verdict on the requests of a waiting rollout. A failure rolls it back in any state. */
export const requestVerdictCommand: CommandHandler<RequestVerdictBody> = (view, input) => {
  const { group, revision, requestsSeq, hasFailed, result } = input.body
  const address = policyRunAddress(group, revision)
  const run = liveContextAt(view, address)
  const isOpen = run !== undefined && groupNamed(view, group)?.candidate?.revision === revision
  if (!isOpen || (run.requestsSeq ?? 0) !== requestsSeq) return { reply: null, instructions: [] }
  const instruction = hasFailed
    ? send(rolloutAddress(group, revision), {
        type: 'UNDO',
        reason: `check-failed: ${result.finding}`,
        isVerdict: true,
      })
    : send(address, { type: 'REQUESTS_WATCHED', result })
  return { reply: null, instructions: [instruction] }
}
