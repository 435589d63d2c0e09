import type { Command } from 'commander'
import type { AppView } from '../../core/contract/fleet-views.ts'
import type { AppAction } from '../../network/links/protocol.ts'
import { jsonBody } from '../client/client.ts'
import { appColumns } from '../output/columns.ts'
import { oneOf } from '../output/print.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'
import { appRoute } from '../resources/apps.ts'

/** Steers applications from Git on the servers that keep them. */
export function declareApp(program: Command): void {
  const app = program.command('app').summary('roll back, unpin or retry a Docker Compose application')
  app.description('Roll back, unpin or retry a Docker Compose application that an agent deploys from Git.')
  teach(app, {
    examples: [['konor app rollback vps0/web', 'Run the previous release until konor app unpin']],
    next: 'konor get apps.',
  })
  const steer = (action: AppAction, summary: string, example: string): Command => {
    const verb = app
      .command(action)
      .summary(summary)
      .argument('<node/app>', 'application, as listed by konor get apps')
      .action(async (name: string, { to }: { readonly to?: string }, command: Command) => {
        const session = await openSession(command)
        const route = `${appRoute(name)}/${action}`
        const options = action === 'rollback' && to !== undefined ? { body: jsonBody({ to }) } : {}
        const view = await session.client().write<AppView>('POST', route, options)
        await session.print(oneOf(view, appColumns, `app/${name}`))
        session.io.note(`request sent to the node; check the result with: konor describe app ${name}`)
      })
    teach(verb, { examples: [[`konor app ${action} ${example}`, summary]], next: 'konor get apps.' })
    return verb
  }
  steer('rollback', 'roll back to a healthy release and pin it', 'vps0/web').option(
    '--to <commit>',
    'release to restore (default: the previous release)',
  )
  steer('unpin', 'resume deploying from the repository', 'vps0/web')
  steer('retry', 'retry a release that did not become healthy', 'vps0/web')
}
