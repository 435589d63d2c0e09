import type { RecordDraft } from '../../runtime/journal/journal.ts'
import type { ProgramLifetime } from '../world/program.ts'

/** A job that central returned to an admin. */
export interface CentralReply {
  /** True time at which central sent the response. */
  readonly atMs: number
  readonly job: string
}

/**
 * Records facts that the journal lacks: which run of a central wrote each record, and when central sent each response.
 */
export class CentralLog {
  /** Keyed by record ID. */
  readonly writers = new Map<string, ProgramLifetime>()
  readonly replies: CentralReply[] = []

  recordDrafts(records: readonly RecordDraft[], lifetime: ProgramLifetime): void {
    for (const { id } of records) this.writers.set(id, lifetime)
  }

  recordReply(atMs: number, value: unknown): void {
    const isJob =
      typeof value === 'object' && value !== null && 'id' in value && 'groups' in value && 'plan' in value
    if (isJob) this.replies.push({ atMs, job: String(value.id) })
  }
}
