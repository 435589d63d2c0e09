import type { RecordDraft } from '../../runtime/journal/journal.ts'
import type { ProgramLife } from '../world/program.ts'

/** A job that a central spoke of to an admin. */
export interface CentralReply {
  /** True time at which the answer left. */
  readonly atMs: number
  readonly job: string
}

/** Notes what the journal itself does not say: which life of a central wrote a record, and what was answered when. */
export class CentralLog {
  /** By record id. */
  readonly writers = new Map<string, ProgramLife>()
  readonly replies: CentralReply[] = []

  drafted(records: readonly RecordDraft[], life: ProgramLife): void {
    for (const { id } of records) this.writers.set(id, life)
  }

  replied(atMs: number, value: unknown): void {
    const isJob = typeof value === 'object' && value !== null && 'id' in value && 'plan' in value
    if (isJob) this.replies.push({ atMs, job: String(value.id) })
  }
}
