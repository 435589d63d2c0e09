import type { Command } from 'commander'
import type { Journal } from '../journal/journal.ts'
import type { Rehearser } from '../rehearsals/rehearsal-outcome.ts'
import type { Session } from './session.ts'

/**
 * What the simulator brings to the program. It stands above the command line, which knows this shape alone.
 */
export interface Simulator {
  declareRehearse(program: Command): void
  declareSimulate(program: Command): void
  /** Plays the rehearsals of a central, in at most so many threads. */
  rehearser(threads: number): Promise<Rehearser>
  /** `replay --simulate`: goes on from a journal, and answers whether every promise was kept. */
  continueJournal(
    session: Session,
    journal: Journal,
    seq: number,
    flags: { readonly seeds?: string; readonly faults?: string },
  ): Promise<boolean>
}
