import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { JobView } from '../../control/views.ts'
import { jsonBody } from '../client/client.ts'
import { finishWrite } from '../follow-job.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

interface UndoOptions {
  readonly to?: string
  readonly wait?: boolean
}

/** Brings back what a ConfigSet had, also after it was deleted. */
export function declareConfigUndo(config: Command): void {
  const undo = config
    .command('undo')
    .summary('bring back what a path had, as a new version')
    .description(
      'Versions that a group went back from are passed over, and a second undo goes one step further back. Publishers may do this without approvals, since others agreed to that version before, unless the namespace says otherwise.',
    )
    .argument('<path>', 'the path of a ConfigSet')
    .option('--to <version>', 'the version to bring back; the one before, unless given')
    .option('--wait', 'follow the job to its end')
    .action(async (namespace: string, options: UndoOptions, command: Command) => {
      const session = await openSession(command)
      const client = session.client()
      const version = options.to === undefined ? {} : { version: versionOf(options.to) }
      const body = jsonBody({ namespace, ...version })
      const job = await client.write<JobView>('POST', '/api/v1/admin/rollback', { body })
      await finishWrite(session, client, job, options)
    })
  teach(undo, {
    examples: [
      ['konor config undo /teams/payments --wait', 'one step back, also from a deletion'],
      ['konor config undo /teams/payments --to 12', 'to what version 12 had'],
    ],
    next: 'konor config history PATH shows the versions.',
  })
}

function versionOf(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw new KonorError('KONOR_CLI_USAGE', `--to: expected a version, got ${JSON.stringify(text)}`)
}
