import type { RevisionKind } from '../group/context.ts'
import { groupAddress } from '../vocabulary/addresses.ts'
import type { GroupOutcome, GroupPlan } from '../vocabulary/group-plan.ts'
import { type Instruction, send } from '../vocabulary/instruction.ts'

/** How a job's plan starts in a group. */
export interface Start {
  readonly job: string
  readonly kind: RevisionKind
  readonly passesFreeze?: true
  /** The plan commits at once, and the job receives this outcome when the nodes have applied it. */
  readonly restoresAs?: GroupOutcome
  readonly settleMs?: number
}

export function startGroup(
  { job, kind, passesFreeze, restoresAs, settleMs }: Start,
  plan: GroupPlan,
): Instruction {
  return send(
    groupAddress(plan.group),
    restoresAs === undefined
      ? { type: 'ROLL', job, kind, plan, ...(passesFreeze && { passesFreeze }) }
      : { type: 'RESTORE', job, plan, outcome: restoresAs, ...(settleMs && { settleMs }) },
  )
}
