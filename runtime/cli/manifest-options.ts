import type { Command } from 'commander'
import type { Query } from '../client/requester.ts'
import type { MergeOptions } from '../core/contract/writes.ts'
import { usageError } from './arguments.ts'

export interface ManifestFlags extends MergeOptions {
  readonly file?: readonly string[]
  readonly prune?: string
  readonly forcePrune?: boolean
}

/** Adds `--keep-edits` and the flags that go with it. */
export function addMergeOptions(command: Command): Command {
  return command
    .option('--keep-edits', 'keep each edited key that its manifest has not changed since the last apply')
    .option('--skip-rejected', 'with --keep-edits, do not offer a rejected value again')
    .option('--redeliver <job>', 'with --keep-edits, also deliver the undone or stopped values of this job')
}

/** Adds the merge options, `--prune` and `--force-prune` to a command that takes manifests. */
export function addManifestOptions(command: Command): void {
  addMergeOptions(command)
    .option(
      '--prune <prefix>',
      'also delete the ConfigSets at or below this path that the files do not declare',
    )
    .option('--force-prune', 'prune even if more than half of these ConfigSets are deleted')
}

export function manifestQuery({
  file,
  prune,
  forcePrune,
  keepEdits,
  skipRejected,
  redeliver,
}: ManifestFlags): Query {
  if (keepEdits !== true && (skipRejected ?? redeliver) !== undefined)
    throw usageError(`${skipRejected ? '--skip-rejected' : '--redeliver'} requires --keep-edits`)
  if (keepEdits === true && file === undefined) throw usageError('--keep-edits requires -f')
  if (prune === undefined && forcePrune === true) throw usageError('--force-prune requires --prune PREFIX')
  if (prune !== undefined && (file === undefined || !prune.startsWith('/')))
    throw usageError('--prune requires -f and a path prefix, such as --prune /teams/shop')
  return { prune, forcePrune, keepEdits, skipRejected, redeliver: redeliver?.replace(/^job\//, '') }
}
