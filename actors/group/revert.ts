import { groupAddress, jobAddress } from '../vocabulary/addresses.ts'
import { type Instruction, send } from '../vocabulary/instruction.ts'
import type { On } from '../vocabulary/statechart.ts'
import type { GroupContext, GroupEvent } from './context.ts'

/**
 * Rolls back a job's committed revision, unless a user already did. A second rollback would restore the job's revision.
 */
export function revert(
  { name, committed }: GroupContext,
  { job, revision }: On<GroupEvent, 'REVERT'>,
): Instruction {
  if (committed?.restores === undefined || committed.restores >= revision)
    return send(groupAddress(name), { type: 'ROLLBACK', job, to: null, outcome: 'rolled-back' })
  return send(jobAddress(job), {
    type: 'GROUP_ENDED',
    group: name,
    revision: committed.revision,
    outcome: 'rolled-back',
    reason: null,
  })
}
