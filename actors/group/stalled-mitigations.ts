// A mitigation that waits for silent nodes gives way to a later one (`../rollout/silence.ts`).

import { rolloutAddress } from '../domain/addresses.ts'
import { type Instruction, send } from '../domain/instruction.ts'
import type { On } from '../domain/statechart.ts'
import type { GroupContext, GroupEvent } from './context.ts'

type Withdraw = On<GroupEvent, 'WITHDRAW'>

export function setStalled(
  _: GroupContext,
  { revision, mayEnd }: On<GroupEvent, 'ROLLOUT_STALLED'>,
): Partial<GroupContext> {
  return { stalled: mayEnd ? revision : undefined }
}

export function interruptsStalled(
  { holder, candidate, stalled }: GroupContext,
  { job, isInterruption }: Withdraw,
): boolean {
  return isInterruption === true && job === holder && candidate !== null && candidate.revision === stalled
}

export const stallInstructions = {
  endStalled: ({ name, stalled = 0 }: GroupContext, { reason }: Withdraw): Instruction =>
    send(rolloutAddress(name, stalled), { type: 'GIVE_WAY', reason }),
  forwardLockWanted: ({ name, candidate, tracked }: GroupContext): Instruction =>
    send(rolloutAddress(name, candidate?.revision ?? tracked ?? 0), { type: 'LOCK_WANTED' }),
}
