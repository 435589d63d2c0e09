import type { Command } from 'commander'
import { addExamples } from '../command-help.ts'
import { openSession } from '../session.ts'

interface RenderOptions {
  readonly group: string
  readonly template: string
  readonly socket?: string
}

export function declareRender(program: Command): void {
  const subcommand = program
    .command('render')
    .summary("print a template with a group's configuration")
    .description(
      'Render a Liquid template with the values that the local agent serves, and print the result. This command writes no file and does not contact central. It prints a placeholder for each secret reference.',
    )
    .requiredOption('--group <name>', 'group to read')
    .requiredOption('--template <source>', 'local file, or key:NAME for an entry')
    .option('--socket <path>', 'agent socket (KONOR_SOCKET)')
    .action(async (options: RenderOptions, command: Command) => {
      const { io } = await openSession(command)
      const { renderServed } = await import('../../../agent/run/render-served.ts')
      io.out(await renderServed(options, message => io.note(`warning: ${message}`)))
    })
  addExamples(subcommand, {
    examples: [
      ['konor render --group web --template upstreams.conf.liquid', 'Try a template on this node'],
      ['konor render --group web --template key:upstreams', 'Render a template that is an entry'],
    ],
    next: 'konor run --group GROUP --template SOURCE=DEST keeps the file up to date.',
  })
}
