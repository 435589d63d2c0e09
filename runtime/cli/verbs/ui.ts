import type { Command } from 'commander'
import { openBrowser, signInLink } from '../open-inspector.ts'
import { openSession } from '../session.ts'
import { teach } from '../verb.ts'

export function declareUi(program: Command): void {
  const verb = program
    .command('ui')
    .summary('open the inspector in a browser')
    .description(
      'Prints a link that signs a browser in with your API key: good once, and for ten minutes. Opens it where a person ' +
        'watches and there is a browser.',
    )
    .option('--no-open', 'only print the link')
    .action(async ({ open }: { readonly open: boolean }, command: Command) => {
      const session = await openSession(command)
      const link = await signInLink(session.client())
      await session.print({ data: link, names: [link.url], text: () => `${link.url}\n` })
      const isOpen = open && session.io.watched && session.format === 'table' && (await openBrowser(link.url))
      session.io.note(isOpen ? 'opened in your browser' : 'open it within ten minutes; it works once')
    })
  teach(verb, {
    examples: [
      ['konor ui', 'see groups, nodes and rollouts'],
      ['konor ui --no-open --context prod', 'a link for a browser on another machine'],
    ],
    next: 'konor ui again, for another browser.',
  })
}
