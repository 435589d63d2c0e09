import type { Command } from 'commander'
import { openBrowser, signInLink } from '../open-inspector.ts'
import { openSession } from '../session.ts'
import { addExamples } from '../command-help.ts'

export function declareUi(program: Command): void {
  const subcommand = program
    .command('ui')
    .summary('open the inspector (web UI) in a browser')
    .description(
      'Print a link that signs a browser in to the inspector with your API key. The link works once and expires after ten minutes. ' +
        'On a terminal with a desktop, the command also opens the link.',
    )
    .option('--no-open', 'only print the link')
    .action(async ({ open }: { readonly open: boolean }, command: Command) => {
      const session = await openSession(command)
      const link = await signInLink(session.client())
      await session.print({ data: link, names: [link.url], text: () => `${link.url}\n` })
      const isOpen = open && session.io.watched && session.format === 'table' && (await openBrowser(link.url))
      session.io.note(isOpen ? 'opened in your browser' : 'the link works once and expires in ten minutes')
    })
  addExamples(subcommand, {
    examples: [
      ['konor ui', 'Open the inspector'],
      ['konor ui --no-open --context prod', 'Print a link for a browser on another machine'],
    ],
    next: 'run konor ui again to sign in another browser.',
  })
}
