import type { Command } from 'commander'
import type { Journal } from '../journal/journal.ts'
import type { Rehearser } from '../core/rehearsals/rehearsal-outcome.ts'
import type { ResourceType } from './resources/resource-type.ts'
import type { Session } from './session.ts'

/** The parts of a command's help other than its flags. */
export interface HelpExamples {
  /** Working command lines, each with a description. */
  readonly examples: readonly (readonly [line: string, does: string])[]
  /** The suggested next step. */
  readonly next: string
}

const helpExamples = new WeakMap<Command, HelpExamples>()

/** Adds examples and the next step to a command's help, and stores them for the CLI reference. */
export function addExamples(command: Command, help: HelpExamples): Command {
  helpExamples.set(command, help)
  const examples = help.examples.map(([line, does]) => `  # ${capitalized(does)}\n  $ ${line}`)
  return command.addHelpText('after', `\nExamples:\n${examples.join('\n')}\n\nNext: ${help.next}`)
}

/** Returns a command's description, or its summary as a sentence if it has none. */
export function descriptionOf(command: Command): string {
  return command.description() || (command.summary() && `${capitalized(command.summary())}.`)
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

export function helpExamplesOf(command: Command): HelpExamples | undefined {
  return helpExamples.get(command)
}

const completionWords = new WeakMap<Command, readonly string[]>()

/** Registers shell completions for a command's arguments. The command still validates its own input. */
export function setCompletionWords(command: Command, words: readonly string[]): void {
  completionWords.set(command, words)
}

export function completionWordsOf(command: Command): readonly string[] {
  return completionWords.get(command) ?? []
}

/** Dependencies that the program passes to command declarations. */
export interface ProgramParts {
  readonly resources: readonly ResourceType[]
  readonly simulator: Simulator
}

/**
 * The simulator's contribution to the program. The simulator is a higher layer, so the CLI knows only this interface.
 */
export interface Simulator {
  declareRehearse(program: Command): void
  declareSimulate(program: Command): void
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
