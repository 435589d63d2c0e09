/** A job, or a revision with its job. */
interface Change {
  readonly kind?: string | undefined
  readonly job?: string | undefined
  readonly revision?: number | undefined
}

/** Returns `konor job undo ID` for a change of values. Rollbacks, deployments and group deletions have no undo. */
export function undoCommand({ kind, job = '' }: Change): string | undefined {
  return (kind === 'apply' || kind === 'retry') && job !== '' ? `konor job undo ${job}` : undefined
}

/** Returns the command that takes a group's unfinished change off its nodes. A first revision has no undo. */
export function stopCommand(group: string, change: Change = {}): string {
  return (change.revision === 1 ? undefined : undoCommand(change)) ?? `konor rollout abort ${group}`
}
