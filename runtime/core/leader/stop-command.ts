import { jobAddress } from '../../../actors/domain/addresses.ts'
import { undoCommand } from '../contract/stop-command.ts'
import { contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { groupNamed } from './state-queries.ts'
import { deliversOutputs } from './output-jobs.ts'

/** Returns the command that takes a group's unfinished change off its nodes. The job that created it has no undo. */
export function stopCommand(
  view: StateView,
  group: string,
  change: Parameters<typeof undoCommand>[0] = {},
): string {
  const createdSeq = contextAt(view, jobAddress(change.job ?? ''))?.createdSeq
  const isFirst = createdSeq !== undefined && createdSeq === groupNamed(view, group)?.createdSeq
  // The undo of one job would start the rest of its batch again.
  const { job, carries } = groupNamed(view, group)?.candidate ?? {}
  const isBatch = job === change.job && carries !== undefined
  const hasNoUndo = isFirst || isBatch || deliversOutputs(view, change.job)
  return (hasNoUndo ? undefined : undoCommand(change)) ?? `konor rollout abort ${group}`
}
