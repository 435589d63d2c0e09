import type { Command } from 'commander'
import type { Query } from '../client/requester.ts'
import type { Confirmations, MergeOptions } from '../core/contract/writes.ts'
import { DEFAULT_MERGE_PREFERENCE, LOST_NODES_ADVICE } from '../core/contract/rest-terms.ts'
import { usageError } from './arguments.ts'
import { RemoteError } from '../client/remote-error.ts'
import { shellWord } from '../lib/text/shell-word.ts'
import { allowJumpFlags, allowJumpOption, refusedJumps } from './allow-jump.ts'

export interface ManifestFlags extends MergeOptions, Confirmations {
  readonly file?: readonly string[]
  readonly prune?: string
  readonly forcePrune?: boolean
}

/** Adds `--keep-edits` with its flags, `--allow-jump` and `--force`. */
export function addMergeOptions(command: Command): Command {
  return command
    .option(
      '--keep-edits',
      'keep each edited key that its manifest has not changed since the last apply (default)',
    )
    .option(
      '--no-keep-edits',
      'end every edit, even a kill switch or an undo, and offer rejected values again',
    )
    .option('--skip-rejected', 'do not offer a rejected value again (default)')
    .option('--no-skip-rejected', 'keep edits, but offer rejected values again')
    .option('--redeliver <job>', 'also deliver the undone or stopped values of this job')
    .addOption(allowJumpOption())
    .option(
      '--force',
      'accept a selector that removes nodes on which processes run, or an urgent change that looks misspelled',
    )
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

/** Has both options, because an older central has other defaults. */
export function mergeQuery({
  keepEdits = true,
  skipRejected = keepEdits,
}: Readonly<Partial<Record<'keepEdits' | 'skipRejected', boolean | undefined>>>): Query {
  return { keepEdits, skipRejected }
}

/** Marks the `keepEdits` of the query as one that the user did not pass. */
export function mergeHeaders({ keepEdits }: MergeOptions): Readonly<Record<string, string>> {
  return keepEdits === undefined ? { prefer: DEFAULT_MERGE_PREFERENCE } : {}
}

export function manifestQuery({
  file,
  prune,
  forcePrune,
  keepEdits,
  skipRejected,
  redeliver,
  allowJump,
  force,
}: ManifestFlags): Query {
  if (keepEdits === false && (skipRejected === true || redeliver !== undefined))
    throw usageError(
      `${skipRejected ? '--skip-rejected' : '--redeliver'} cannot be combined with --no-keep-edits`,
    )
  if (file === undefined && (keepEdits ?? skipRejected ?? redeliver) !== undefined)
    throw usageError('--keep-edits, --skip-rejected and --redeliver require -f')
  if (prune === undefined && forcePrune === true) throw usageError('--force-prune requires --prune PREFIX')
  if (prune !== undefined && (file === undefined || !prune.startsWith('/')))
    throw usageError('--prune requires -f and a path prefix, such as --prune /teams/shop')
  return {
    prune,
    forcePrune,
    ...(file !== undefined && mergeQuery({ keepEdits, skipRejected })),
    allowJump,
    force,
    redeliver: redeliver?.replace(/^job\//, ''),
  }
}

/** One run of a pipeline cannot get another flag, so a refused accident has the whole command as its next step. */
export async function withWayOut<Result>(
  flags: ManifestFlags & { readonly request?: boolean; readonly urgent?: boolean },
  write: Promise<Result>,
): Promise<Result> {
  try {
    return await write
  } catch (thrown) {
    const keys = refusedJumps(thrown)
    // The usual way out of a refused urgent change is the right name.
    const needsForce =
      flags.urgent !== true &&
      thrown instanceof RemoteError &&
      thrown.problem.code === 'KONOR_ENGINE_NEEDS_FORCE'
    if (keys.length === 0 && !needsForce) throw thrown
    const {
      file = [],
      request,
      keepEdits,
      skipRejected,
      redeliver,
      prune,
      forcePrune,
      force = needsForce,
      allowJump = [],
    } = flags
    const command = [
      'konor apply',
      ...file.map(one => `-f ${shellWord(one)}`),
      request && '--request',
      keepEdits !== undefined && (keepEdits ? '--keep-edits' : '--no-keep-edits'),
      skipRejected !== undefined && (skipRejected ? '--skip-rejected' : '--no-skip-rejected'),
      redeliver && `--redeliver ${shellWord(redeliver)}`,
      prune && `--prune ${shellWord(prune)}`,
      forcePrune && '--force-prune',
      force && '--force',
      ...allowJumpFlags([...allowJump, ...keys]),
    ]
      .filter(Boolean)
      .join(' ')
    const help = `Nothing was changed. ${needsForce ? `${LOST_NODES_ADVICE} ` : ''}If this is intended, run \`${command}\` with the same files. A pipeline passes once that change is published.`
    throw new RemoteError({ ...(thrown as RemoteError).problem, help })
  }
}
