import { addressOf, kindOf, pathAfterKind } from '../../../actors/domain/address.ts'
import type { Stamp } from '../../../actors/domain/instruction.ts'
import { isTimeout } from '../contract/cause.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import type { TimerDueBody } from '../kernel/fold.ts'
import type { Input } from '../kernel/input.ts'
import { systemInput } from './input-of.ts'
import { parseCause } from './parse-cause.ts'
import type { Preparation } from './preparation.ts'
import { blockersAtTimeout } from './waves/rollout-blockers.ts'

/**
 * Builds the input of a due deadline. If it ends a rollout as a timeout, the input names the blockers. They are
 * described outside the fold, so that their wording can change.
 */
export function deadlineInput(
  { view, position, wallMs }: Preparation,
  { address, timer }: TimerDueBody,
): Input {
  const run =
    kindOf(address) === 'policy-run' ? view.get(addressOf('policy-run', pathAfterKind(address))) : undefined
  const at = { seq: position.seq, timeMs: position.timeMs, wallMs, fold: position.foldVersion }
  const blockers = run && timesOut(run, timer, at) ? blockersAtTimeout(view, run) : undefined
  return systemInput('timer', { address, timer, ...(blockers !== undefined && { blockers }) })
}

/** A custom policy names its timeouts freely, so a reason without a code counts as one. */
function timesOut({ machine, snapshot, deadlines }: ActorRecord, timer: string, at: Stamp): boolean {
  const event = deadlines[timer]?.event
  if (event === undefined) return false
  try {
    return machine.step(snapshot, event, at).instructions.some(one => {
      if (one.do !== 'tell' || !['ROLL_BACK', 'UNDO'].includes(one.event.type)) return false
      const cause = parseCause(one.event['reason'] as string)
      return cause === undefined || isTimeout(cause)
    })
  } catch {
    // The fold takes the same step, and records the fault.
    return false
  }
}
