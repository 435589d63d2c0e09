import type { CliCommand } from '../cli-command.ts'
import { sequence } from '../arguments.ts'
import { submitJob } from '../follow-job.ts'

interface UndoOptions {
  readonly to?: string
  readonly wait?: boolean
}

/** Declares `config undo`, which restores an earlier version of a ConfigSet, even a deleted one. */
export function declareConfigUndo(config: CliCommand): void {
  config
    .command('undo')
    .summary('restore an earlier version of a ConfigSet')
    .description(
      'Restore an earlier version of a ConfigSet as a new version. The undo does not wait for group order, soak times, windows, waves or a freeze. The command skips versions that a group rolled back. Each further undo restores the next older version. Publishers need no approvals for an undo, unless the Namespace requires them.',
    )
    .argument('<path>', 'ConfigSet path')
    .option('--to <version>', 'version to restore (default: the previous version)')
    .option('--wait', 'wait for the job to finish')
    .example('konor config undo /teams/payments --wait', 'Undo the last change or deletion')
    .example('konor config undo /teams/payments --to 12', 'Restore version 12')
    .next(
      'konor config history PATH shows the versions. To undo one change and keep later ones, run konor job undo ID.',
    )
    .run(async (session, namespace: string, options: UndoOptions) => {
      const version = sequence('--to', options.to, 'a version')
      await submitJob(session, '/api/v1/admin/rollback', { namespace, version }, options)
    })
}
