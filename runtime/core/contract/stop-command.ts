/** A job, or a revision with its job. */
interface Change {
  readonly kind?: string | undefined
  readonly job?: string | undefined
  readonly deliversOutputs?: boolean | undefined
}

/** Returns `konor job undo ID` for a change of values. Rollbacks, deployments, outputs and deletions have no undo. */
export function undoCommand({ kind, job = '', deliversOutputs }: Change): string | undefined {
  if (deliversOutputs === true) return undefined
  return (kind === 'apply' || kind === 'retry') && job !== '' ? `konor job undo ${job}` : undefined
}
