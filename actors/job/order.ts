// The job's side of ordered rollouts. A `wait` actor holds back each group that comes after others.

import { CLUSTER, groupAddress, waitAddress } from '../vocabulary/addresses.ts'
import type { GroupOrder } from '../vocabulary/group-order.ts'
import { type InputOf, type Instruction, send, spawn } from '../vocabulary/instruction.ts'
import type { On } from '../vocabulary/statechart.ts'
import { type JobContext, type JobEvent, type JobOutcome, outcomeIn, withOutcome } from './context.ts'

type RollKind = InputOf<'wait'>['kind']
type Ended = On<JobEvent, 'GROUP_ENDED'>
type Waiting = On<JobEvent, 'GROUP_WAITING'>

/** Indexes each plan's order by group. The index is derived from the plan and is not state. */
const indexes = new WeakMap<readonly GroupOrder[], ReadonlyMap<string, GroupOrder>>()

export function orderIn({ plan }: JobContext, group: string): GroupOrder | undefined {
  if (plan?.order === undefined) return undefined
  const index = indexes.get(plan.order) ?? new Map(plan.order.map(one => [one.group, one]))
  indexes.set(plan.order, index)
  return index.get(group)
}

/** Sends an event to the waits of the groups that have not started. */
export function toWaits(
  context: Pick<JobContext, 'id' | 'plan' | 'outcomes'>,
  event: { readonly type: 'STOP'; readonly reason: string } | { readonly type: 'DISMISS' },
): Instruction[] {
  return unstarted(context).map(({ group }) => send(waitAddress(group), { ...event, job: context.id }))
}

function unstarted({ plan, outcomes }: Pick<JobContext, 'plan' | 'outcomes'>): readonly GroupOrder[] {
  return (plan?.order ?? []).filter(({ group }) => {
    const found = outcomeIn(outcomes, group)
    return found?.outcome === 'pending' && found.revision === null
  })
}

function upstreamEnded(
  job: string,
  waiting: string,
  { group, revision, outcome }: Omit<JobOutcome, 'reason'>,
): Instruction {
  return send(waitAddress(waiting), { type: 'UPSTREAM_ENDED', job, group, revision, outcome })
}

export const orderUpdates = {
  noteWaiting: ({ outcomes }: JobContext, { group }: Waiting): Partial<JobContext> => ({
    outcomes: withOutcome(outcomes, {
      group,
      revision: null,
      outcome: 'pending',
      reason: 'waiting for upstream',
    }),
  }),
  noteDue: ({ due = [] }: JobContext, { group }: Waiting): Partial<JobContext> => ({ due: [...due, group] }),
  clearDue: (): Partial<JobContext> => ({ due: undefined }),
}

export const orderInstructions = {
  /** Starts the rollouts that come after no other group, and a wait for each of the rest. */
  tellRoll(context: JobContext): readonly Instruction[] {
    const { id: job, plan: whole } = context
    // A `deploy` or `delete-group` job has no rollouts.
    const kind = context.kind as RollKind
    return (whole?.groups ?? []).map(plan => {
      const order = orderIn(context, plan.group)
      return order === undefined
        ? send(groupAddress(plan.group), { type: 'ROLL', job, kind, plan })
        : spawn(waitAddress(plan.group), { ...order, job, kind, plan })
    })
  },
  /** An upstream group that is not part of the job counts as unchanged. */
  tellFinishedUpstream: (context: JobContext, { group }: Waiting): readonly Instruction[] =>
    (orderIn(context, group)?.upstream ?? [])
      .map(
        one =>
          outcomeIn(context.outcomes, one.group) ?? { ...one, revision: null, outcome: 'unchanged' as const },
      )
      .filter(({ outcome }) => outcome !== 'pending')
      .map(one => upstreamEnded(context.id, group, one)),
  tellDownstream: (context: JobContext, ended: Ended): readonly Instruction[] =>
    unstarted(context)
      .filter(({ upstream }) => upstream.some(({ group }) => group === ended.group))
      .map(({ group }) => upstreamEnded(context.id, group, ended)),
  /** One admission serves all groups that become due before it arrives. */
  enterOnce: ({ id, due = [] }: JobContext): readonly Instruction[] =>
    due.length === 1 ? [send(CLUSTER, { type: 'ENTER', job: id })] : [],
  withdrawIfDue: ({ id, due }: JobContext): readonly Instruction[] =>
    due === undefined ? [] : [send(CLUSTER, { type: 'WITHDRAW', job: id })],
  startDue: ({ id, due = [] }: JobContext): readonly Instruction[] =>
    due.map(group => send(waitAddress(group), { type: 'START', job: id })),
  cancelWaits: (context: JobContext): readonly Instruction[] =>
    toWaits(context, { type: 'STOP', reason: 'cancelled' }),
  dismissWaits: (context: JobContext): readonly Instruction[] => toWaits(context, { type: 'DISMISS' }),
}
