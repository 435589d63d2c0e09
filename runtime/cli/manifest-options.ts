import { type Command, Option } from 'commander'
import type { Query } from '../client/requester.ts'
import { usageError } from './arguments.ts'

export interface ManifestFlags {
  readonly file?: readonly string[]
  readonly prune?: string
  readonly forcePrune?: boolean
  readonly keepEdits?: boolean
}

export function keepEditsOption(): Option {
  return new Option(
    '--keep-edits',
    'keep each edited key that its manifest has not changed since the last apply',
  )
}

/** Adds `--keep-edits`, `--prune` and `--force-prune` to a command that takes manifests. */
export function addManifestOptions(command: Command): void {
  command
    .addOption(keepEditsOption())
    .option(
      '--prune <prefix>',
      'also delete the ConfigSets at or below this path that the files do not declare',
    )
    .option('--force-prune', 'prune even if more than half of these ConfigSets are deleted')
}

export function manifestQuery({ file, prune, forcePrune, keepEdits }: ManifestFlags): Query {
  if (keepEdits === true && file === undefined) throw usageError('--keep-edits requires -f')
  if (prune === undefined && forcePrune === true) throw usageError('--force-prune requires --prune PREFIX')
  if (prune !== undefined && (file === undefined || !prune.startsWith('/')))
    throw usageError('--prune requires -f and a path prefix, such as --prune /teams/shop')
  return { prune, forcePrune, keepEdits }
}
