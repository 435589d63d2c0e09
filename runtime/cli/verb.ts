import type { Command } from 'commander'
import type { Journal } from '../journal/journal.ts'
import type { Rehearser } from '../core/rehearsals/rehearsal-outcome.ts'
import type { Thing } from './resources/thing.ts'
import type { Session } from './session.ts'

/** What the help of a verb teaches beside its flags. */
export interface Lesson {
  /** Command lines that work, each with what it does. */
  readonly examples: readonly (readonly [line: string, does: string])[]
  /** What one does after it. */
  readonly next: string
}

const lessons = new WeakMap<Command, Lesson>()

/** Adds examples and the next step to the help of a verb, and keeps them for the reference. */
export function teach(command: Command, lesson: Lesson): Command {
  lessons.set(command, lesson)
  const examples = lesson.examples.map(([line, does]) => `  # ${capitalized(does)}\n  $ ${line}`)
  return command.addHelpText('after', `\nExamples:\n${examples.join('\n')}\n\nNext: ${lesson.next}`)
}

/** The description of a command. Without one, its summary as a sentence. */
export function descriptionOf(command: Command): string {
  return command.description() || (command.summary() && `${capitalized(command.summary())}.`)
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

export function lessonOf(command: Command): Lesson | undefined {
  return lessons.get(command)
}

const offered = new WeakMap<Command, readonly string[]>()

/** Lets a shell offer these words after a verb; the verb itself says what it takes. */
export function offerWords(verb: Command, words: readonly string[]): void {
  offered.set(verb, words)
}

export function offeredWords(verb: Command): readonly string[] {
  return offered.get(verb) ?? []
}

/** What a verb may need of the program that it is declared in. */
export interface ProgramParts {
  readonly things: readonly Thing[]
  readonly simulator: Simulator
}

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
