import type { AppView } from '../../core/contract/fleet-views.ts'
import type { AppAction } from '../../network/links/protocol.ts'
import { jsonBody } from '../client/client.ts'
import { appColumns } from '../output/columns.ts'
import { printableItem } from '../output/print.ts'
import { appRoute } from '../resources/apps.ts'
import type { CliCommand } from '../cli-command.ts'

/** Declares the commands that control applications deployed from Git. */
export function declareApp(program: CliCommand): void {
  const app = program
    .command('app')
    .summary('roll back, unpin or retry a Docker Compose application')
    .description('Roll back, unpin or retry a Docker Compose application that an agent deploys from Git.')
    .example('konor app rollback vps0/web', 'Run the previous release until konor app unpin')
    .next('konor get apps.')
  const declareControl = (action: AppAction, summary: string, example: string): CliCommand => {
    const subcommand = app
      .command(action)
      .summary(summary)
      .argument('<node/app>', 'application, as listed by konor get apps')
      .example(`konor app ${action} ${example}`, summary)
      .next('konor get apps.')
      .run(async (session, name: string, { to }: { readonly to?: string }) => {
        const route = `${appRoute(name)}/${action}`
        const options = action === 'rollback' && to !== undefined ? { body: jsonBody({ to }) } : {}
        const view = await session.client().write<AppView>('POST', route, options)
        await session.print(printableItem(view, appColumns, `app/${name}`))
        session.io.note(`request sent to the node; check the result with: konor describe app ${name}`)
      })
    return subcommand
  }
  declareControl('rollback', 'roll back to a healthy release and pin it', 'vps0/web').option(
    '--to <commit>',
    'release to restore (default: the previous release)',
  )
  declareControl('unpin', 'resume deploying from the repository', 'vps0/web')
  declareControl('retry', 'retry a release that did not become healthy', 'vps0/web')
}
