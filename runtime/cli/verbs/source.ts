import type { Command } from 'commander'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { SyncView } from '../../control/source-views.ts'
import { shortCommit } from '../../kinds/plain-kind.ts'
import { troubleOf } from '../../kinds/source/source.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

/** Steers the repositories and folders that central follows. */
export function declareSource(program: Command): void {
  const source = program.command('source').summary('read a Git repository or folder of offers and rules now')
  source.description('Steers the sources that central follows. They are declared with konor apply.')
  const now = ['konor source sync platform', 'take what was pushed, and say what changed'] as const
  teach(source, { examples: [now], next: 'konor get sources.' })
  const sync = source
    .command('sync')
    .summary('look at a source now, and wait')
    .description(
      'Looks at a source now. Ends with 8 when a file is bad or something was not removed, with 6 when the source cannot be read.',
    )
    .argument('<name>', 'as konor get sources lists it')
    .option('--prune', 'also remove when most of the source is gone at once')
    .action(async (name: string, { prune }: { readonly prune?: true }, command: Command) => {
      const session = await openSession(command)
      const route = `/api/v1/sources/${encodeURIComponent(name)}/sync`
      const view = await session.client('patient').write<SyncView>('POST', route, { query: { prune } })
      await session.print({
        data: view,
        names: view.changes.map(({ address }) => address),
        text: () => textOf(view),
      })
      const { state } = view.source.status
      if (state === 'synced') return
      const code = state === 'partial' ? 'KONOR_SOURCE_PARTIAL' : 'KONOR_SOURCE_UNREADABLE'
      throw new KonorError(code, `source ${name}: ${troubleOf(view.source) ?? 'it was changed meanwhile'}`)
    })
  teach(sync, {
    examples: [now, ['konor source sync platform --prune', 'yes, all that is gone is to be removed']],
    next: 'konor describe source NAME.',
  })
}

function textOf({ changes, source: { name, status } }: SyncView): string {
  const lines = changes.map(({ address, change }) => `${change} ${address}`)
  if (status.state === 'synced' || status.state === 'partial') {
    const at = status.commit === undefined ? '' : ` at ${shortCommit(status.commit)}`
    lines.push(
      ...status.problems.map(({ file, line, message }) => `bad ${file}:${line}: ${message}`),
      ...status.kept.map(({ address, reason }) => `kept ${address}: ${reason}`),
      `read source ${name}${at}: ${changes.length === 0 ? 'nothing' : changes.length} changed`,
    )
  }
  return lines.map(line => `${line}\n`).join('')
}
