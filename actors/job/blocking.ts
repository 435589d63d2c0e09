// A wait whose plan failed the gate registers with the job that can resolve the cause. That job wakes it.

import { waitAddress } from '../domain/addresses.ts'
import { type Instruction, send } from '../domain/instruction.ts'
import type { On } from '../domain/statechart.ts'
import { type BlockedWait, type JobContext, type JobEvent, outcomeIn } from './context.ts'

function wake(waits: readonly BlockedWait[] = []): readonly Instruction[] {
  return waits.map(({ name }) => send(waitAddress(name), { type: 'RECHECK' }))
}

export const blockingUpdates = {
  addBlockedWait: (
    { blocks = [] }: JobContext,
    { name, group }: On<JobEvent, 'WAIT_BLOCKED'>,
  ): Partial<JobContext> => ({
    blocks: [...blocks, { name, group }],
  }),
  removeBlockedWait(
    { blocks = [] }: JobContext,
    { name }: On<JobEvent, 'WAIT_UNBLOCKED'>,
  ): Partial<JobContext> {
    const others = blocks.filter(one => one.name !== name)
    return { blocks: others.length === 0 ? undefined : others }
  },
}

export const blockingInstructions = {
  wakeWaits: ({ blocks }: JobContext): readonly Instruction[] => wake(blocks),
  wakeWaitsIfNarrowed: ({ blocks }: JobContext, { scope }: On<JobEvent, 'REPLAN'>): readonly Instruction[] =>
    scope === undefined ? [] : wake(blocks),
  wakeWaitsOfGroup: (
    { blocks }: JobContext,
    { group }: On<JobEvent, 'GROUP_ENDED'>,
  ): readonly Instruction[] => wake(blocks?.filter(one => one.group === group)),
  wakeWaitsOfEndedGroups: ({ blocks, outcomes }: JobContext): readonly Instruction[] =>
    wake(blocks?.filter(({ group }) => outcomeIn(outcomes, group)?.outcome !== 'pending')),
}
