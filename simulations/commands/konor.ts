import { type Command, createProgram } from '../../runtime/cli/program.ts'
import type { Simulator } from '../../runtime/cli/verb.ts'
import type { Kind } from '../../runtime/core/kinds/kind.ts'
import { declareRehearse } from './declare-rehearse.ts'
import { declareSimulate } from './declare-simulate.ts'

/** Loaded when it is asked for: most verbs never simulate. */
const simulator: Simulator = {
  declareRehearse,
  declareSimulate,
  async rehearser(threads) {
    const { createWorkerRehearser } = await import('./rehearse/worker-rehearser.ts')
    return createWorkerRehearser(threads)
  },
  async continueJournal(session, journal, seq, flags) {
    const { continueJournal } = await import('./simulate/continue-journal.ts')
    return continueJournal(session, journal, seq, flags)
  },
}

/** The whole of `konor`: the one place that sees both the command line and the simulator. */
export function createKonor(kinds?: readonly Kind[]): Command {
  return createProgram(simulator, kinds)
}
