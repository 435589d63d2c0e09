import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import type { Figure } from './figure.ts'

/** What a benchmark may use: `teardown` undoes what it started when it ends, last in, first out. */
export interface BenchContext extends TeardownContext {
  /** A line for the person who waits; goes to the standard error. */
  say(line: string): void
}

/** One benchmark: rows that are measured together. */
export interface Bench {
  /** How it is named on the command line. */
  readonly name: string
  readonly about: string
  /** It takes long: it runs only when it is named. */
  readonly isOnlyByName?: boolean
  run(context: BenchContext): Promise<readonly Figure[]>
}

type Undo = () => void | Promise<void>

/** Runs `body` and then undoes what it started, in the opposite order, whether it ended well or not. */
export async function withinScope<T>(
  say: (line: string) => void,
  body: (context: BenchContext) => Promise<T>,
): Promise<T> {
  const undos: Undo[] = []
  try {
    return await body({ say, teardown: undo => void undos.push(undo) })
  } finally {
    for (const undo of undos.toReversed()) await undo()
  }
}
