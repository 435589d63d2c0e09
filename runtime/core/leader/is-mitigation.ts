import { GROUP_ROLLBACK_ACTION, ROLLBACK_ACTION, UNDO_ACTION } from './commands/declare-body.ts'

const UNDO_ACTIONS: ReadonlySet<string | undefined> = new Set([
  UNDO_ACTION,
  ROLLBACK_ACTION,
  GROUP_ROLLBACK_ACTION,
])

/**
 * Whether a write asks for an undo, a rollback or an urgent change. The answer needs no state, so it is known before
 * the write is queued. The planner decides later whether the job skips waves, and stores that as the job's `immediate`.
 */
export function isMitigation(write: {
  readonly action: string | undefined
  readonly options?: { readonly urgent?: boolean }
}): boolean {
  return write.options?.urgent === true || UNDO_ACTIONS.has(write.action)
}
