import process from 'node:process'
import { noDrawing } from '../output/print.ts'
import type { CliCommand } from '../cli-command.ts'

interface ReadOptions {
  readonly socket?: string
  readonly watch?: boolean
}

export function declareRead(program: CliCommand): void {
  program
    .command('read')
    .summary("print a group's configuration from the local agent")
    .description(
      "Print a group's configuration from the local agent's socket. This command does not contact central.",
    )
    .argument('<group>', 'group that this node subscribes to')
    .argument('[key]', 'print only the raw value of this key')
    .option('--socket <path>', 'agent socket (KONOR_SOCKET)')
    .option('--watch', 'print again after each change')
    .example('konor read payments-prod', 'Print all entries')
    .example('limit=$(konor read payments-prod rate-limit)', 'Read one value in a script')
    .next('konor run --group GROUP -- COMMAND passes all entries to a process.')
    .run(async ({ format, io }, group: string, key: string | undefined, options: ReadOptions) => {
      if (format === 'svg' || format === 'xstate') throw noDrawing(format)
      const { readGroup } = await import('../../../agent/run/read-group.ts')
      const stopped = new AbortController()
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort())
      process.exitCode = await readGroup({
        group,
        format,
        watch: options.watch === true,
        signal: stopped.signal,
        print: io.out,
        ...(key === undefined ? {} : { key }),
        ...(options.socket === undefined ? {} : { socket: options.socket }),
      })
    })
}
