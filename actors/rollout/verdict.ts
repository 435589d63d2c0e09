// How a rollout has its verdict stored, and reports the rejections that follow it.

import { groupAddress } from '../domain/addresses.ts'
import { SINCE } from '../domain/fold-version.ts'
import { type Instruction, send } from '../domain/instruction.ts'
import { legacyRefusalCode } from '../domain/legacy-reasons.ts'
import type { OutcomeCode } from '../domain/process-outcome.ts'
import type { Stamped } from '../domain/statechart.ts'
import type { RolloutContext } from './context.ts'

export function refusalCodesOf({ refusals, refusalCodes }: RolloutContext): readonly OutcomeCode[] {
  return refusalCodes ?? refusals.map(legacyRefusalCode)
}

/** A process that does not answer in time is no evidence of harm. */
export function hasHarmfulRejection(context: RolloutContext): boolean {
  return refusalCodesOf(context).some(code => code !== 'unacknowledged')
}

export const verdictInstructions = {
  /** It must precede `stopPolicyRun`, which removes the evidence. */
  recordVerdict: ({ group, revision }: RolloutContext, { at }: Stamped): Instruction | [] =>
    at.fold < SINCE.verdictsAreStored
      ? []
      : { do: 'call', route: 'record-verdict', body: { group, revision } },
  reportLateHarm: (context: RolloutContext, { at }: Stamped): Instruction | [] =>
    at.fold >= SINCE.verdictsAreStored && context.counts.rejected > 0 && hasHarmfulRejection(context)
      ? send(groupAddress(context.group), { type: 'HARMED', revision: context.revision, basis: 'rejections' })
      : [],
}
