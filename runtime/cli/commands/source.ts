import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { SyncView } from '../../core/contract/source-views.ts'
import { shortCommit } from '../../core/kinds/plain-kind.ts'
import { summarizeProblems } from '../../platform/sources/kind.ts'
import type { CliCommand } from '../cli-command.ts'

/** Declares the commands for the repositories and folders that central syncs from. */
export function declareSource(program: CliCommand): void {
  const now = ['konor source sync platform', 'Sync now and list the changes'] as const
  const source = program
    .command('source')
    .summary('sync manifests from a Git repository or folder')
    .description(
      'Sync the Git repositories and folders that central polls. Create a Source with konor apply.',
    )
    .example(...now)
    .next('konor get sources.')
  source
    .command('sync')
    .summary('sync a source now and wait for the result')
    .description(
      'Sync a source now and wait for the result. The command exits with code 8 if a file is invalid or a resource was not removed. It exits with code 6 if the source cannot be read.',
    )
    .argument('<name>', 'source name, as listed by konor get sources')
    .option('--prune', 'remove resources even if most of the source disappeared at once')
    .example(...now)
    .example('konor source sync platform --prune', 'Confirm a mass removal')
    .next('konor describe source NAME.')
    .run(async (session, name: string, { prune }: { readonly prune?: true }) => {
      const route = `/api/v1/sources/${encodeURIComponent(name)}/sync`
      const view = await session.client('patient').write<SyncView>('POST', route, { query: { prune } })
      await session.print({
        data: view,
        names: view.changes.map(({ address }) => address),
        text: () => syncResultText(view),
      })
      const { state } = view.source.status
      if (state === 'synced') return
      const code = state === 'partial' ? 'KONOR_SOURCE_PARTIAL' : 'KONOR_SOURCE_UNREADABLE'
      throw new KonorError(
        code,
        `source ${name}: ${summarizeProblems(view.source) ?? 'the source changed during the sync'}`,
      )
    })
}

function syncResultText({ changes, source: { name, status } }: SyncView): string {
  const lines = changes.map(({ address, change }) => `${change} ${address}`)
  if (status.state === 'synced' || status.state === 'partial') {
    const at = status.commit === undefined ? '' : ` at ${shortCommit(status.commit)}`
    lines.push(
      ...status.problems.map(({ file, line, message }) => `invalid ${file}:${line}: ${message}`),
      ...status.kept.map(({ address, reason }) => `kept ${address}: ${reason}`),
      `read source ${name}${at}: ${changes.length === 0 ? 'nothing' : changes.length} changed`,
    )
  }
  return lines.map(line => `${line}\n`).join('')
}
