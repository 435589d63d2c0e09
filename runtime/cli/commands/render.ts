import type { CliCommand } from '../cli-command.ts'

interface RenderOptions {
  readonly group: string
  readonly template: string
  readonly socket?: string
}

export function declareRender(program: CliCommand): void {
  program
    .command('render')
    .summary("print a template with a group's configuration")
    .description(
      'Render a Liquid template with the values that the local agent serves, and print the result. This command writes no file and does not contact central. It prints a placeholder for each secret reference.',
    )
    .requiredOption('--group <name>', 'group to read')
    .requiredOption('--template <source>', 'local file, or key:NAME for an entry')
    .option('--socket <path>', 'agent socket (KONOR_SOCKET)')
    .example('konor render --group web --template upstreams.conf.liquid', 'Try a template on this node')
    .example('konor render --group web --template key:upstreams', 'Render a template that is an entry')
    .next('konor run --group GROUP --template SOURCE=DEST keeps the file up to date.')
    .run(async ({ io }, options: RenderOptions) => {
      const { renderServed } = await import('../../../agent/run/render-served.ts')
      io.out(await renderServed(options, message => io.note(`warning: ${message}`)))
    })
}
