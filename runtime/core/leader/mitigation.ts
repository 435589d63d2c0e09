// Defines a mitigation: an undo, a rollback or an urgent change. A write becomes a job, and a job makes revisions.

import { jobAddress } from '../../../actors/domain/addresses.ts'
import type { GroupRevision } from '../../../actors/group/context.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import { contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { GROUP_ROLLBACK_ACTION, ROLLBACK_ACTION, UNDO_ACTION } from './commands/declare-body.ts'

const UNDO_ACTIONS: ReadonlySet<string | undefined> = new Set([
  UNDO_ACTION,
  ROLLBACK_ACTION,
  GROUP_ROLLBACK_ACTION,
])

/** Both are false for an ordinary change. */
interface Mitigation {
  /** A user returns to earlier values. A rollback that also writes new keys is an undo, but is not immediate. */
  readonly isUndo: boolean
  /** It skips the waves. */
  readonly isImmediate: boolean
}

/** Whether a write asks for a mitigation. The answer needs no state, so it is known before the write is queued. */
export function isMitigation(write: {
  readonly action: string | undefined
  readonly options?: { readonly urgent?: boolean }
}): boolean {
  return write.options?.urgent === true || UNDO_ACTIONS.has(write.action)
}

/** Returns what the planner made of a write. */
export function mitigationOfJob(job: Partial<JobContext> = {}): Mitigation {
  const pace = job.kind === 'rollback' ? 'undo' : job.immediate
  return {
    isUndo: pace === 'undo' || (job.undoes ?? job.broughtBack) !== undefined,
    isImmediate: pace !== undefined,
  }
}

/**
 * A revision stores whether it is an immediate undo or urgent. Only its job, which may be evicted, shows an undo that
 * is urgent or passes the waves. The automatic restore after a failed rollout is immediate too.
 */
export function mitigationOfRevision(view: StateView, { kind, isUrgent, job }: GroupRevision): Mitigation {
  const { isUndo, isImmediate } = mitigationOfJob(contextAt(view, jobAddress(job)))
  return {
    isUndo: isUndo || kind === 'rollback',
    isImmediate: isImmediate || isUrgent === true || kind === 'rollback' || kind === 'restore',
  }
}
