import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import type { Figure } from './figure.ts'

/** The context of a benchmark. `teardown` callbacks run when it ends, last in, first out. */
export interface BenchContext extends TeardownContext {
  /** Prints a progress line to standard error. */
  log(line: string): void
  /** The values of `--seed`, if any. */
  readonly seeds?: readonly number[] | undefined
}

/** One benchmark: a set of rows that are measured together. */
export interface Bench {
  /** Its name on the command line. */
  readonly name: string
  readonly about: string
  /** Set for a slow benchmark, which runs only when it is named. */
  readonly isOnlyByName?: boolean
  run(context: BenchContext): Promise<readonly Figure[]>
}

type Undo = () => void | Promise<void>

/** Runs `body` and then its teardown callbacks in reverse order, even if it fails. */
export async function withinScope<T>(
  log: (line: string) => void,
  body: (context: BenchContext) => Promise<T>,
): Promise<T> {
  const undos: Undo[] = []
  try {
    return await body({ log, teardown: undo => void undos.push(undo) })
  } finally {
    for (const undo of undos.toReversed()) await undo()
  }
}
