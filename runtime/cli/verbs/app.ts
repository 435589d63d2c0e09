import type { Command } from 'commander'
import type { AppView } from '../../control/fleet-views.ts'
import type { AppAction } from '../../links/protocol.ts'
import { jsonBody } from '../client/client.ts'
import { appColumns } from '../output/columns.ts'
import { oneOf } from '../output/print.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'
import { appRoute } from '../things/apps.ts'

/** Steers applications from Git on the servers that keep them. */
export function declareApp(program: Command): void {
  const app = program.command('app').summary('steer an application from Git on its server')
  app.description(
    'Sends an application from Git back to an earlier release, lets it follow again, or tries anew.',
  )
  teach(app, {
    examples: [['konor app rollback vps0/web', 'back to the release before, until konor app unpin']],
    next: 'konor get apps.',
  })
  const steer = (action: AppAction, summary: string, example: string): Command => {
    const verb = app
      .command(action)
      .summary(summary)
      .argument('<node/app>', 'as konor get apps lists it')
      .action(async (name: string, { to }: { readonly to?: string }, command: Command) => {
        const session = await openSession(command)
        const route = `${appRoute(name)}/${action}`
        const options = action === 'rollback' && to !== undefined ? { body: jsonBody({ to }) } : {}
        const view = await session.client().write<AppView>('POST', route, options)
        await session.print(oneOf(view, appColumns, `app/${name}`))
        session.io.note(`its server does it now: konor describe app ${name}`)
      })
    teach(verb, { examples: [[`konor app ${action} ${example}`, summary]], next: 'konor get apps.' })
    return verb
  }
  steer('rollback', 'go back to a release that was healthy, and stay there', 'vps0/web').option(
    '--to <commit>',
    'the release before unless given',
  )
  steer('unpin', 'follow the repository again', 'vps0/web')
  steer('retry', 'try content again that did not become healthy', 'vps0/web')
}
