import { createProgram } from '../../runtime/cli/program.ts'
import type { Kind } from '../../runtime/core/kinds/kind.ts'
import { declareRehearse } from './declare-rehearse.ts'
import { declareSimulate } from './declare-simulate.ts'
import type { CliCommand, Simulator } from '../../runtime/cli/cli-command.ts'

/** Loads the simulator lazily, because most commands do not use it. */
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

/** Creates the complete `konor` program. Only this module depends on both the CLI and the simulator. */
export function createKonor(kinds?: readonly Kind[]): CliCommand {
  return createProgram(simulator, kinds)
}
