import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { JobView } from '../../core/contract/views.ts'
import { jsonBody } from '../client/client.ts'
import { finishWrite } from '../follow-job.ts'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'

interface UndoOptions {
  readonly to?: string
  readonly wait?: boolean
}

/** Declares `config undo`, which restores an earlier version of a ConfigSet, even a deleted one. */
export function declareConfigUndo(config: Command): void {
  const undo = config
    .command('undo')
    .summary('restore an earlier version of a ConfigSet')
    .description(
      'Restore an earlier version of a ConfigSet as a new version. The command skips versions that a group rolled back. Each further undo restores the next older version. Publishers need no approvals for an undo, unless the Namespace requires them.',
    )
    .argument('<path>', 'ConfigSet path')
    .option('--to <version>', 'version to restore (default: the previous version)')
    .option('--wait', 'wait for the job to finish')
    .action(async (namespace: string, options: UndoOptions, command: Command) => {
      const session = await openSession(command)
      const client = session.client()
      const version = options.to === undefined ? {} : { version: versionOf(options.to) }
      const body = jsonBody({ namespace, ...version })
      const job = await client.write<JobView>('POST', '/api/v1/admin/rollback', { body })
      await finishWrite(session, client, job, options)
    })
  addExamples(undo, {
    examples: [
      ['konor config undo /teams/payments --wait', 'Undo the last change or deletion'],
      ['konor config undo /teams/payments --to 12', 'Restore version 12'],
    ],
    next: 'konor config history PATH shows the versions.',
  })
}

function versionOf(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw new KonorError('KONOR_CLI_USAGE', `--to: expected a version, got ${JSON.stringify(text)}`)
}
