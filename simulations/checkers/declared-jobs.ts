import type { ReadRecord } from './evidence.ts'

/** The fields of a job in a journal input that the checkers read. */
interface DeclaredJob {
  readonly id: string
  readonly edits?: readonly unknown[]
  readonly undoneVersions?: readonly unknown[]
  readonly skipsWait?: true
  readonly onFailure?: 'keep' | 'rollback-all'
  readonly replaces?: readonly string[]
  readonly behind?: readonly string[]
  readonly immediate?: 'undo' | 'urgent'
}

export function declaredJobs(records: readonly ReadRecord[]): DeclaredJob[] {
  return records
    .flatMap(({ inputs }) => inputs)
    .flatMap(({ body: { job } }) =>
      typeof job === 'object' && job !== null ? [job as unknown as DeclaredJob] : [],
    )
}

/** Returns the IDs of the jobs that the journal marks as an undo or as urgent. */
export function immediateJobs(records: readonly ReadRecord[]): ReadonlySet<string> {
  return new Set(declaredJobs(records).flatMap(({ id, immediate }) => (immediate === undefined ? [] : [id])))
}
