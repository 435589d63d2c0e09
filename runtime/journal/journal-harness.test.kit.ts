import type { ExecutionContext } from 'ava'
import type { Journal } from './journal.ts'

export interface JournalHarness {
  readonly journal: Journal
  /** Reopens the storage of `journal` after it was closed. */
  reopen(): Promise<Journal>
}

/** Returns an empty journal for one test, and registers its cleanup with `teardown`. */
export type MakeJournal = (t: ExecutionContext) => Promise<JournalHarness>
