import { groupAddress } from './addresses.ts'
import type { GroupOutcome, GroupPlan } from './group-plan.ts'
import { type Instruction, send } from './instruction.ts'

/** The stored reason of a user's pause under a built-in policy, and of a rollout that starts paused. */
export const PAUSED_BY_USER = 'paused by an admin'

/** How a job's plan starts in a group. */
export interface StartOptions {
  readonly job: string
  readonly kind: 'apply' | 'retry'
  readonly passesFreeze?: true
  readonly isUrgent?: true
  readonly ignoresRequests?: true
  /** The rollout was paused when another job interrupted it. */
  readonly isPaused?: true
  /** The plan commits at once, and the job receives this outcome when the nodes have applied it. */
  readonly restoresAs?: GroupOutcome
  readonly settleMs?: number
}

export function startGroup(
  { job, kind, passesFreeze, isPaused, isUrgent, ignoresRequests, restoresAs, settleMs }: StartOptions,
  plan: GroupPlan,
  undoes?: string,
): Instruction {
  return send(
    groupAddress(plan.group),
    restoresAs === undefined
      ? {
          type: 'ROLL',
          job,
          kind,
          plan,
          ...(passesFreeze && { passesFreeze }),
          ...(isPaused && { isPaused }),
          ...(isUrgent && { isUrgent }),
          ...(ignoresRequests && { ignoresRequests }),
        }
      : {
          type: 'RESTORE',
          job,
          plan,
          outcome: restoresAs,
          ...(settleMs && { settleMs }),
          ...(undoes && { undoes }),
        },
  )
}
