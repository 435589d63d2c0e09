import type { Command } from 'commander'
import type { Query } from '../client/requester.ts'
import { usageError } from './arguments.ts'

export interface PruneFlags {
  readonly file?: readonly string[]
  readonly prune?: string
  readonly forcePrune?: boolean
}

/** Adds `--prune` and `--force-prune` to a command that takes manifests. */
export function addPruneOptions(command: Command): void {
  command
    .option(
      '--prune <prefix>',
      'also delete the ConfigSets at or below this path that the files do not declare',
    )
    .option('--force-prune', 'prune even if more than half of these ConfigSets are deleted')
}

export function pruneQuery({ file, prune, forcePrune }: PruneFlags): Query {
  if (prune === undefined && forcePrune === true) throw usageError('--force-prune requires --prune PREFIX')
  if (prune !== undefined && (file === undefined || !prune.startsWith('/')))
    throw usageError('--prune requires -f and a path prefix, such as --prune /teams/shop')
  return { prune, forcePrune }
}
