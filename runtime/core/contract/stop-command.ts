/** A job, or a revision with its job. */
interface Change {
  readonly kind?: string | undefined
  readonly job?: string | undefined
}

/** Returns `konor job undo ID` for a change of values. Rollbacks, deployments and group deletions have no undo. */
export function undoCommand({ kind, job = '' }: Change): string | undefined {
  return (kind === 'apply' || kind === 'retry') && job !== '' ? `konor job undo ${job}` : undefined
}
