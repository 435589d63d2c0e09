import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { send } from '../../../../actors/domain/instruction.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import { deriveVerdict } from '../derive-verdict.ts'

export interface RecordVerdictBody {
  readonly group: string
  readonly revision: Revision
}

/** Stores a rollout's verdict in its group. The rollout calls this in the record in which it ends. */
export const recordVerdictCommand: CommandHandler<RecordVerdictBody> = (view, { body }) => {
  const verdict = deriveVerdict(view, body.group, body.revision)
  return {
    instructions: verdict ? [send(groupAddress(body.group), { type: 'ROLLOUT_JUDGED', verdict })] : [],
  }
}
