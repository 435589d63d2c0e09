import { constants } from 'node:os'
import process from 'node:process'
import type { CliIo } from '../cli-io.ts'

/**
 * Who only watches may leave with Ctrl-C, and should know that what they watched goes on. Answers how to end that;
 * until then the process ends at the first Ctrl-C, after `text`.
 */
export function tellOnInterrupt(io: CliIo, text: string): () => void {
  const leave = (): void => {
    io.progress(undefined)
    io.note(text)
    process.exit(128 + constants.signals.SIGINT)
  }
  process.once('SIGINT', leave)
  return () => void process.off('SIGINT', leave)
}
