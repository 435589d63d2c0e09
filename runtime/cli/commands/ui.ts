import { openBrowser, signInLink } from '../open-inspector.ts'
import type { CliCommand } from '../cli-command.ts'

export function declareUi(program: CliCommand): void {
  program
    .command('ui')
    .summary('open the web UI in a browser')
    .description(
      'Print a link that signs a browser in to the web UI with your API key. The link works once and expires after ten minutes. ' +
        'On a terminal with a desktop, the command also opens the link.',
    )
    .option('--no-open', 'only print the link')
    .example('konor ui', 'Open the web UI')
    .example('konor ui --no-open --context prod', 'Print a link for a browser on another machine')
    .next('run konor ui again to sign in another browser.')
    .run(async (session, { open }: { readonly open: boolean }) => {
      const link = await signInLink(session.client())
      await session.print({ data: link, names: [link.url], text: () => `${link.url}\n` })
      const isOpen = open && session.io.watched && session.format === 'table' && (await openBrowser(link.url))
      session.io.note(isOpen ? 'opened in your browser' : 'the link works once and expires in ten minutes')
    })
}
