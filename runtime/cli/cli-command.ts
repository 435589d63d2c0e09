import { Command, type ErrorOptions } from 'commander'
import { capitalized } from './command-help.ts'
import { redactNatsLogins } from './run-program.ts'
import { openSession, type Session } from './session.ts'
import type { ResourceType } from './resources/resource-type.ts'
import type { Rehearser } from '../core/rehearsals/rehearsal-outcome.ts'
import type { Journal } from '../journal/journal.ts'

/** A `konor` command. It adds examples, completions and a session to Commander's command. */
export class CliCommand extends Command {
  declare readonly commands: readonly CliCommand[]
  readonly examples: (readonly [line: string, does: string])[] = []
  nextStep: string | undefined
  completions: readonly string[] = []

  override createCommand(name?: string): CliCommand {
    return new CliCommand(name)
  }

  override error(message: string, options?: ErrorOptions): never {
    return super.error(redactNatsLogins(message), options)
  }

  /** Adds a working command line to the help and the CLI reference. */
  example(line: string, does: string): this {
    this.examples.push([line, does])
    return this
  }

  /** Ends the help with the examples and a suggested next step. */
  next(step: string): this {
    this.nextStep = step
    return this.addHelpText('after', () => {
      const examples = this.examples.map(([line, does]) => `  # ${capitalized(does)}\n  $ ${line}`)
      return `\nExamples:\n${examples.join('\n')}\n\nNext: ${step}`
    })
  }

  /** Registers shell completions for the arguments. The command still validates its own input. */
  completes(words: readonly string[]): this {
    this.completions = words
    return this
  }

  /** Like `action`, but opens a session and passes it before the arguments and options. */
  run<Given extends unknown[]>(handler: (session: Session, ...given: Given) => Promise<void> | void): this {
    return this.action(async (...given: Given) => handler(await openSession(this), ...given))
  }
}

/** Dependencies that the program passes to command declarations. */
export interface ClientParts {
  readonly resources: readonly ResourceType[]
}

/** Only the full program has the simulator. */
export interface ProgramParts extends ClientParts {
  readonly simulator: Simulator
}

/**
 * The simulator's contribution to the program. The simulator is a higher layer, so the CLI knows only this interface.
 */
export interface Simulator {
  declareRehearse(program: CliCommand): void
  declareSimulate(program: CliCommand): void
  /** Creates the runner for central's rehearsals, with at most `threads` threads. */
  rehearser(threads: number): Promise<Rehearser>
  /** Implements `replay --simulate`. Continues from a journal and returns whether every guarantee held. */
  continueJournal(
    session: Session,
    journal: Journal,
    seq: number,
    flags: { readonly seeds?: string; readonly faults?: string },
  ): Promise<boolean>
}
