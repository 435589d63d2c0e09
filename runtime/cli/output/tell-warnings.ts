import type { CliIo } from '../cli-io.ts'

/** What central accepts, and takes for a mistake. */
export function tellWarnings(
  io: Pick<CliIo, 'note'>,
  { warnings = [] }: { readonly warnings?: readonly string[] },
): void {
  for (const warning of warnings) io.note(`warning: ${warning}`)
}
