import { groupAddress, policyAddress } from '../../../../actors/domain/addresses.ts'
import { type Instruction, send } from '../../../../actors/domain/instruction.ts'
import type { JobInput } from '../../../../actors/job/context.ts'
import type { Audit, Input, CommandHandler } from '../../kernel/input.ts'
import type { Position, StateView } from '../../kernel/kernel-state.ts'
import { groupsUsing } from '../state-queries.ts'
import { acceptJob, checkOpenJobLimit } from './declare.ts'
import { storeReceipt, idempotent } from './idempotency.ts'
import { refuseGroupWithNodes, refuseUpstreamGroup } from './in-use.ts'
import { notFound, refuse } from './refusals.ts'
import { liveAt } from '../../kernel/actor-record.ts'

interface Deletion {
  readonly job: JobInput
  /** Rejects the deletion of a group that is in use. Omitted in a forced deletion and in older journals. */
  readonly onlyUnused?: true
}

export type DeleteGroupBody = Deletion & { readonly group: string }

/**
 * Deletes a group through a job that first acquires the group's lock, so never during a rollout. The group's nodes
 * drop its generations.
 */
export const deleteGroupCommand: CommandHandler<DeleteGroupBody> = idempotent((view, input, _, position) => {
  const { job, group, onlyUnused } = input.body
  const audit: Audit = { action: 'group.delete', resource: groupAddress(group), detail: { job: job.id } }
  if (liveAt(view, groupAddress(group)) === undefined) return notFound('group', group, audit)
  const refused =
    (onlyUnused && (refuseGroupWithNodes(view, group, audit) ?? refuseUpstreamGroup(view, group, audit))) ??
    checkOpenJobLimit(view, audit)
  if (refused !== undefined) return refused
  return { audit, reply: { job: job.id }, instructions: accepted(view, input, position) }
})

export type DeletePolicyBody = Deletion & { readonly policy: string }

export const deletePolicyCommand: CommandHandler<DeletePolicyBody> = idempotent(
  (view, input, _, position) => {
    const { job, policy } = input.body
    const audit: Audit = { action: 'policy.delete', resource: policyAddress(policy), detail: { job: job.id } }
    if (view.get(policyAddress(policy)) === undefined) return notFound('policy', policy, audit)
    const users = groupsUsing(view, policy).map(({ name }) => name)
    if (users.length > 0) {
      const message = `policy ${policy} is used by ${users.join(', ')}: assign another policy to these groups first`
      return refuse('KONOR_ENGINE_IN_USE', message, { groups: users }, audit)
    }
    return {
      audit,
      reply: { job: job.id },
      instructions: [send(policyAddress(policy), { type: 'DELETE' }), ...accepted(view, input, position)],
    }
  },
)

function accepted(view: StateView, input: Input<Deletion>, position: Position): Instruction[] {
  const { job } = input.body
  return [...storeReceipt(view, input, position, { job: job.id }), ...acceptJob(view, job)]
}
